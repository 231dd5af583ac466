/** Whole nodes, of which one is restored on a new machine. The backup has release 1, and the window is closed at the restore. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { AppDefinition } from '../../../src/apps/rules/index.ts';
import { digestPayload, formatTimestamp, utf8Bytes } from '../../../src/protocol/index.ts';
import { SimulatedFiles } from '../../../src/simulation/world/simulated-files.ts';
import {
  SimulatedSigners,
  signedFile,
  signedValue,
} from '../../../src/simulation/world/simulated-signers.ts';
import { heal } from '../../../src/store/healing/heal.ts';
import { isHealable } from '../../../src/store/healing/node-record.ts';
import {
  keepWhatRan,
  markAppsRestored,
  type NodeRecord,
  openStore,
  recordOf,
} from '../../../src/store/index.ts';
import { NodeClock, type NodeOptions, problemsOf, rollout, TestGrove, type TestNode } from '../test-grove.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const minute = 60_000;
const command = (word: string) => ({ command: [word], timeout_ms: minute, working_directory: null });
const anyTime = appOf('shop', {
  params: [paramOf('motto'), paramOf('release', { pattern: '[a-z0-9-]+' })],
  follow: { release: 'release', motto: 'motto' },
  render: [{ target: '/etc/shop', template: '{{release}}{{motto}}', template_file: null, mode: null }],
  check: command('check'),
  confirm: { command: command('health'), link: false, for_ms: 2_000, within_ms: 4_000 },
});
const shop = { ...anyTime, window: 'quiet-hours' };

let grove: TestGrove;
let leader: TestNode;
let site: TestNode;
let other: TestNode;
let options: NodeOptions;
let files: SimulatedFiles;
let backup: Uint8Array;
/** The values of each `on_change` since the restore. */
let runs: string[];
/** The `history` lines that the site and its peers have sent. */
let lines: { readonly [field: string]: unknown }[];

beforeEach(async () => {
  grove = new TestGrove();
  [runs, lines] = [[], []];
  files = new SimulatedFiles();
  const signers = new SimulatedSigners();
  signers.trust(['key']);
  const plain = signers.verifier(new NodeClock(grove.manual), () => undefined);
  const offer: typeof plain.offer = (text, done) =>
    plain.offer(text, (answer) => {
      if (!answer.ok) return done(answer);
      const params = [
        ...answer.value.params,
        paramOf('licence', { required: text.value.includes('licensed') }),
      ];
      done({ ok: true, value: { ...answer.value, params, window: 'quiet-hours' } });
    });
  options = {
    verifier: { ...plain, offer },
    prepare: (hooks) => {
      hooks.files = files;
      hooks.manner = ({
        command: words,
        environment: { OPERATION, PARAM_RELEASE = '', PARAM_MOTTO = '' },
      }) => {
        if (OPERATION === 'on_change') runs.push(PARAM_RELEASE + PARAM_MOTTO);
        const fatal = { confirm: 'wrong', check: 'refused', prepare: 'unpackaged' }[OPERATION ?? ''];
        return { exitCode: fatal !== undefined && `${words} ${PARAM_RELEASE}`.includes(fatal) ? 1 : 0 };
      };
    },
  };
  const nodes = await grove.formed(3, (number) => (number === 2 ? options : {}));
  [leader, site, other] = nodes as [TestNode, TestNode, TestNode];
  for (const node of nodes) overhear(node);
  await set('motto', '');
  await set('release', '1');
  await set('quiet-hours', 'always');
});
afterEach(() => grove.close());

function overhear({ transport }: TestNode): void {
  transport.onSend = (line) => {
    const message = JSON.parse(new TextDecoder().decode(line));
    if (message.type === 'history') lines.push(message);
  };
}

async function publish(...change: Parameters<TestNode['change']>): Promise<void> {
  expect(await leader.change(change[0], { ...change[1], force: true })).toMatchObject({ ok: true });
  grove.advance(15_000);
}

const set = (name: string, value: string) =>
  publish({ kind: 'settings', set: [{ name, kind: 'text', value }] });

const assign = (title: string) =>
  publish({
    kind: 'settings',
    set: [{ name: 'app-site', kind: 'app', value: signedValue(title), on: site.fingerprint }],
  });

const tryOut = (value: { name: string; kind: 'text' | 'app'; value: string; on?: string }) =>
  publish({
    kind: 'settings',
    set: [value],
    tryOn: { members: [site.fingerprint], bakeSeconds: 3_600, promotes: true },
  });

/** Installs the app, makes the backup, publishes these releases, and closes the window. */
async function live(releases: readonly string[], definition: AppDefinition = shop): Promise<void> {
  await create(site, definition);
  grove.advance(10_000);
  backup = site.store.image();
  for (const release of releases) await set('release', release);
  await set('quiet-hours', 'Sun');
}

async function startFrom(image: Uint8Array): Promise<void> {
  await site.stop();
  const directory = grove.directory();
  writeFileSync(join(directory, 'grove.db'), image);
  site = grove.node(site.number, { ...options, directory });
  overhear(site);
}

async function restore({
  forMs = minute,
  record,
}: {
  forMs?: number;
  record?: NodeRecord;
} = {}): Promise<void> {
  const store = openStore({ directory: ':memory:', image: backup });
  markAppsRestored(store, formatTimestamp(leader.clock.now()));
  if (record === undefined) files = new SimulatedFiles();
  else keepWhatRan(store, record);
  runs = [];
  await startFrom(store.image());
  store.close();
  grove.advance(forMs);
}

function advanceUntil(isReached: () => boolean): void {
  for (let step = 0; step < 1_000 && !isReached(); step += 1) grove.advance(50);
  expect(isReached()).toBe(true);
}

/** From now on, the site's links deliver each `history` line of these peers as `edit` returns it, or not at all for null. */
function editAnswers(peers: readonly TestNode[], edit: (line: string) => string | null): void {
  advanceUntil(() => peers.every((peer) => linkOf(peer, site) !== undefined));
  for (const link of peers.flatMap((peer) => [...peer.transport.links])) {
    const send = link.send.bind(link);
    link.send = (line) => {
      const text = new TextDecoder().decode(line);
      const edited = text.startsWith('{"type":"history"') ? edit(text) : text;
      return edited === null || send(utf8Bytes(edited));
    };
  }
}

const linkOf = (from: TestNode, to: TestNode) =>
  [...from.transport.links].find((link) => link.fingerprint === to.fingerprint);
const running = () => site.hooks.files.text('/etc/shop');
const seen = () => rollout(leader).members.find(({ label }) => label === 'node-2');

// g[verify catch-up.detour] g[verify catch-up.lagging]
describe('a restored app that cannot take the newest version', () => {
  it.each([
    ['fails its probation', ['2', 'wrong-3'], ['wrong-3', '1', '2', 'wrong-3', '2'], 'app-rolled-back'],
    [
      'follows another bad one',
      ['2', 'wrong-3', 'wrong-4'],
      ['wrong-4', '1', 'wrong-3', '1', '2', 'wrong-4', '2'],
      'app-rolled-back',
    ],
    ['does not fit', ['old', '2', 'UNFIT'], ['1', '2'], 'mapping-incompatible'],
  ])(
    'gets the release that it ran if the newest %s, and reports the failure',
    async (_title, releases, expected, problem) => {
      await live(releases);
      await restore();
      expect([running(), runs, seen()?.problems]).toEqual(['2', expected, [problem]]);
    },
  );

  it.each([
    ['a window', shop],
    ['no window', anyTime],
    ['no probation', { ...shop, confirm: undefined }],
    ['a spread', { ...shop, spread_ms: 8_000 }],
  ])('gets that release after a check has refused the newest, with %s', async (_title, definition) => {
    await live(['2', 'refused-3'], JSON.parse(JSON.stringify(definition)));
    await restore();
    expect([running(), seen()?.problems]).toEqual(['2', ['app-failing']]);
  });

  it('keeps the newest values that fit, and finds an earlier one only for the other param', async () => {
    await live(['2', 'UNFIT']);
    await set('motto', '!');
    await restore();
    expect(runs).toEqual(['1!', '2!']);
  });

  it('keeps the newest value of a param that already works', async () => {
    await live(['wrong-2', 'UNFIT']);
    await set('motto', '!');
    await restore();
    expect(runs).toEqual(['1!', 'wrong-2!', '1!']);
  });

  it('gets the release that it ran while another value waits for the window', async () => {
    await live(['2', 'wrong-3']);
    await other.stop();
    await restore({ forMs: 0 });
    advanceUntil(() => runs.includes('wrong-3'));
    await set('motto', '!');
    grove.advance(minute);
    expect(running()).toBe('2');
  });

  it('leaves its detour when an operator sets the value on the machine', async () => {
    await live(['2', 'wrong-3']);
    await set('motto', '!');
    await restore({ forMs: 0 });
    advanceUntil(() => runs.includes('2'));
    await site.askApp('shop', { what: 'unmap', appParam: 'release' });
    await site.askApp('shop', { what: 'set', name: 'release', value: 'mine' });
    grove.advance(minute);
    expect([running(), seen()?.state]).toEqual(['mine!', 'up-to-date']);
  });

  it('gets a secret of the earlier version', async () => {
    const setSecret = (value: string) =>
      publish(
        { kind: 'settings', secrets: [{ name: 'token', kind: 'password' }] },
        { secretValues: [value] },
      );
    await setSecret('the first long token');
    const params = [...shop.params, paramOf('token', { kind: 'password', secret: true })];
    const render = shop.render.map((file) => ({ ...file, template: '{{release}} {{token}}' }));
    await live([], { ...shop, params, render, follow: { ...shop.follow, token: 'token' } });
    await setSecret('the second long token');
    await set('release', 'wrong-3');
    await restore();
    expect(running()).toBe('1 the second long token');
  });

  it.each([
    ['fails its probation', 'key wrong 3', true],
    ['fails in prepare', 'key unpackaged 3', true],
    ['needs a value that nobody has set', 'key licensed 3', true],
    ['is refused', 'stranger good 3', true],
    ['fails, and the backup lacks the app', 'key wrong 3', false],
  ])('gets the signed definition that it ran if the newest %s', async (_title, newest, isInBackup) => {
    if (isInBackup) await assign('key good 1');
    backup = site.store.image();
    await assign('key good 2');
    await set('motd', 'hello');
    await assign(newest);
    await set('quiet-hours', 'Sun');
    const problems = seen()?.problems;
    await restore();
    expect([site.hooks.files.text(signedFile), seen()?.problems]).toEqual(['key good 2: hello', problems]);
    await assign('key good 4');
    expect(site.hooks.files.text(signedFile), 'a fix waits for the window').toBe('key good 2: hello');
  });

  it.each(['on_change', 'check'])('retries a detour whose %s exits with 75', async (step) => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 0 });
    const [plain, exitCodes] = [site.hooks.manner, [75]];
    site.hooks.manner = (run) =>
      run.environment.OPERATION === step && run.environment.PARAM_RELEASE === '2'
        ? { exitCode: exitCodes.pop() ?? 0 }
        : plain(run);
    grove.advance(2 * minute);
    expect([exitCodes, running()]).toEqual([[], '2']);
  });

  it('gets the release that it ran during the trial of another param', async () => {
    await live(['2', 'UNFIT'], anyTime);
    await tryOut({ name: 'motto', kind: 'text', value: '!' });
    await restore();
    expect(running()).toBe('2!');
  });

  it('gets that release on a restored leader too', async () => {
    await site.stop();
    site = leader;
    await startFrom(leader.store.image());
    leader = site;
    grove.advance(minute);
    await live(['2', 'wrong-3']);
    await restore();
    expect(running()).toBe('2');
    expect(problemsOf(site).map(({ code }) => code)).toContain('app-rolled-back');
  });

  it('gets a release that a former leader has published', async () => {
    await publish({ kind: 'standby', add: true, fp: other.fingerprint });
    await live(['2', 'wrong-3']);
    await leader.stop();
    leader = other;
    await publish({ kind: 'take-over' });
    await restore();
    expect(running()).toBe('2');
  });

  it('skips the values of an aborted trial', async () => {
    await live(['2']);
    await tryOut({ name: 'release', kind: 'text', value: 'tried' });
    await publish({ kind: 'trial', id: leader.seq, step: 'abort' });
    await set('release', 'wrong-3');
    await restore();
    expect([running(), runs.includes('tried')]).toEqual(['2', false]);
  });

  it('is never reported as up to date on its detour', async () => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 3_000 });
    const states = new Set<string | undefined>();
    advanceUntil(() => states.add(seen()?.state) && runs.length === 5);
    expect(states).not.toContain('up-to-date');
  });

  it('leaves its detour for a fix that is published meanwhile', async () => {
    await live(['2', 'wrong-3', 'wrong-4']);
    await restore({ forMs: 0 });
    advanceUntil(() => runs.includes('wrong-3'));
    await set('release', '5');
    expect([runs.slice(2), seen()?.state]).toEqual([['wrong-3', '1', '5'], 'up-to-date']);
  });

  it.each([
    ['a detour', ['2', 'wrong-3'], '2'],
    ['finding that the backup has the release that it ran', ['wrong-3'], '1'],
  ])('lets the next release wait for the window after %s', async (_title, releases, expected) => {
    await live(releases);
    await restore();
    runs = [];
    await set('release', '4');
    expect([running(), runs]).toEqual([expected, []]);
  });
});

const interruptions = {
  'a restart': () => startFrom(site.store.image()),
  'a second restore': () => restore({ forMs: 0, record: recordOf(site.store) }),
  'a healing': () => {
    const record = recordOf(site.store);
    const incident = { at: formatTimestamp(site.clock.now()), salt: '' };
    const healed = isHealable(record) ? heal({ damaged: null, record, serial: 1, ...incident }) : null;
    return startFrom(healed ?? new Uint8Array());
  },
};

// g[verify window.healed]
it('a signed definition that is in force at a healing gets its verdict although the window has closed', async () => {
  await assign('key good 1');
  await leader.change(
    {
      kind: 'settings',
      set: [{ name: 'app-site', kind: 'app', value: signedValue('key good 2'), on: site.fingerprint }],
    },
    { force: true },
  );
  site.hooks.manner = ({ environment }) => (environment.OPERATION === 'on_change' ? { ms: 4_000 } : {});
  advanceUntil(() => site.hooks.files.text(signedFile) === 'key good 2: none');
  await leader.set('quiet-hours', 'Sun');
  await interruptions['a healing']();
  grove.advance(minute);
  expect(seen()?.state).toBe('up-to-date');
});

it('a healing does not run a bad definition again whose undo has put the files back', async () => {
  await assign('key good 1');
  site.hooks.manner = ({ environment }) => ({ exitCode: environment.OPERATION === 'confirm' ? 1 : 0 });
  await assign('key wrong 2');
  await set('quiet-hours', 'never');
  runs = [];
  await interruptions['a healing']();
  grove.advance(minute);
  expect(runs).toEqual([]);
});

it('a healing keeps the definition of a trial on a restored node', async () => {
  await assign('key good 1');
  backup = site.store.image();
  await tryOut({ name: 'app-site', kind: 'app', value: signedValue('key good 2'), on: site.fingerprint });
  await restore();
  await set('quiet-hours', 'never');
  await interruptions['a healing']();
  grove.advance(minute);
  expect(site.hooks.files.text(signedFile)).toBe('key good 2: none');
});

// g[verify catch-up.recorded]
describe.each(Object.entries(interruptions))('after %s', (_name, interrupt) => {
  it.each(['key wrong 3', 'key good 1', 'key good 2'])(
    'a signed app goes on catching up from "%s"',
    async (title) => {
      await assign('key good 1');
      backup = site.store.image();
      await assign('key good 2');
      await assign('key wrong 3');
      await set('quiet-hours', 'Sun');
      await restore({ forMs: 0 });
      for (const step of ['key wrong 3', title])
        advanceUntil(() => site.hooks.files.text(signedFile) === `${step}: none`);
      await interrupt();
      grove.advance(minute);
      expect([site.hooks.files.text(signedFile), seen()?.problems]).toEqual([
        'key good 2: none',
        ['app-rolled-back'],
      ]);
    },
  );

  it.each(['1', '2'])('a local app goes on catching up from release %s', async (lastRun) => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 0 });
    advanceUntil(() => runs.at(-1) === lastRun);
    await interrupt();
    grove.advance(2 * minute);
    expect([running(), seen()?.problems.includes('app-rolled-back')]).toEqual(['2', true]);
  });
});

// g[verify catch-up.bounded]
describe('the catch-up', () => {
  it('asks no peer and tries nothing else if the newest version works, also when a later one fails', async () => {
    await live(['2', '3']);
    await restore();
    await set('release', '4');
    await set('release', 'wrong-5');
    await set('quiet-hours', 'always');
    grove.advance(minute);
    expect([runs, lines]).toEqual([['3', 'wrong-5', '3'], []]);
  });

  it('runs no version from after the restore that the node has missed while it was off', async () => {
    await live(['2']);
    grove.network.cut(leader.transport, site.transport);
    await restore();
    expect(site.store.notes().restore?.greeting?.isLeader).toBe(false);
    const image = site.store.image();
    await site.stop();
    await set('release', '3');
    await set('release', 'UNFIT');
    await startFrom(image);
    grove.advance(2 * minute);
    expect([runs, site.seq]).toEqual([['2'], leader.seq]);
  });

  it('ends after a day, and then leaves the record', async () => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 3_000 });
    expect(recordOf(site.store)).toHaveProperty('restore');
    site.clock.wallOffsetMs += 25 * 60 * minute;
    grove.advance(minute);
    expect([runs, 'restore' in recordOf(site.store)]).toEqual([['wrong-3', '1'], false]);
  });

  it('ends after eight detours', async () => {
    await live(Array.from({ length: 12 }, (_, index) => `wrong-${index}`));
    await restore({ forMs: 5 * minute });
    expect([new Set(runs).size, running(), seen()?.problems]).toEqual([10, '1', ['app-rolled-back']]);
  });

  it('leaves an app alone while an operator holds it', async () => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 0 });
    advanceUntil(() => site.store.apps.app('shop')?.phase.is === 'undone');
    await site.askApp('shop', { what: 'hold', forMs: null, lastGood: false });
    grove.advance(minute);
    expect(runs).toEqual(['wrong-3', '1']);
    await site.askApp('shop', { what: 'resume' });
    grove.advance(minute);
    expect(running()).toBe('2');
  });
});

// g[verify message.history] g[verify history.served] g[verify history.verified]
describe('the history of peers', () => {
  it('is fetched as patches, down to the first version that works', async () => {
    await live(['a', 'b', 'c', '2', 'wrong-3']);
    await restore();
    const versions = lines.filter(({ step }) => step === 'version');
    expect(versions.map((line) => [line.seq, 'patch' in line])).toEqual([
      [leader.seq - 1, true],
      [leader.seq - 2, true],
    ]);
  });

  it.each([
    ['never answers, like an older release', () => null],
    ['lists versions and sends none', (line: string) => (line.includes('"listed"') ? line : null)],
    ['changes a value', (line: string) => line.replace(/"2"\]/, '"7"]').replace('\\"2\\"', '\\"7\\"')],
    ['sends a malformed line', (line: string) => line.replace('"signature":"', '"signature":"x')],
  ])('is read from another peer if the leader %s', async (_title, edit) => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 0 });
    let isEdited = false;
    editAnswers([leader], (line) => {
      isEdited ||= edit(line) !== line;
      return edit(line);
    });
    grove.advance(5 * minute);
    expect([isEdited, running()]).toEqual([true, '2']);
  });

  it.each([
    ['wrong-3', ['wrong-3', '1', '4!']],
    ['UNFIT', ['1', '4!']],
  ])('may be lacking, and then only the release after %s skips the window', async (newest, expected) => {
    await live(['2', newest]);
    await other.stop();
    await restore({ forMs: 0 });
    editAnswers([leader], () => null);
    grove.advance(minute);
    await set('motto', '!');
    await set('release', '4');
    await set('release', '5');
    expect(runs).toEqual(expected);
    expect(site.warnings.filter((warning) => warning.includes('may run older values'))).toHaveLength(1);
  });

  it('is refused if a standby that never led has signed the version', async () => {
    await publish({ kind: 'standby', add: true, fp: other.fingerprint });
    await live(['2', 'wrong-3']);
    const seq = leader.seq - 2;
    const real = JSON.stringify(leader.store.payloadAt(seq)?.signed.payload);
    const {
      standby,
      issue = 1,
      after: _after,
      ...rest
    } = JSON.parse(real.replace('"value":"2"', '"value":"forged"'));
    await publish({ kind: 'standby', add: false, fp: other.fingerprint });
    const leader_key = other.signer.publicKey;
    const [{ rank, grant }] = standby;
    const term = { leader_key, issue, rank, grant, after: { seq: 9_999, hash: '0'.repeat(64) } };
    const payload = {
      ...rest,
      leader_fp: other.fingerprint,
      terms: [{ leader_key: leader.signer.publicKey }, term],
    };
    const signature = other.signer.sign(digestPayload(payload).signedBytes);
    const forged = { type: 'history', step: 'version', seq, signature, leader_key, payload };
    await leader.stop();
    await restore({ forMs: 0 });
    editAnswers([other], (line) => (JSON.parse(line).seq === seq ? JSON.stringify(forged) : line));
    grove.advance(2 * minute);
    expect([lines.at(-1), runs]).toEqual([forged, ['wrong-3', '1']]);
  });

  it('has no version from before the asker was a member, and a whole payload for an unknown base', async () => {
    for (const seq of [1, leader.seq - 1]) {
      const question = { type: 'history', step: 'get', seq, base: { seq: leader.seq, hash: '0'.repeat(64) } };
      linkOf(site, leader)?.send(utf8Bytes(JSON.stringify(question)));
      grove.advance(1_000);
    }
    expect(lines.filter(({ step }) => step !== 'get')).toMatchObject([
      { step: 'missing', seq: 1 },
      { step: 'version', payload: { seq: leader.seq - 1 } },
    ]);
  });
});
