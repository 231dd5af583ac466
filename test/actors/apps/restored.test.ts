/** Whole nodes, of which one is restored on a new machine. The backup has release 1, and the window is closed at the restore. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { AppDefinition } from '../../../src/apps/rules/index.ts';
import { formatTimestamp, utf8Bytes } from '../../../src/protocol/index.ts';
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
import { NodeClock, type NodeOptions, rollout, TestGrove, type TestNode } from '../test-grove.ts';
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
let options: NodeOptions;
let files: SimulatedFiles;
let backup: Uint8Array;
/** The values of each `on_change` since the restore. */
let runs: string[];

beforeEach(async () => {
  grove = new TestGrove();
  runs = [];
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
  const nodes = await grove.formed(2, (number) => (number === 2 ? options : {}));
  [leader, site] = nodes as [TestNode, TestNode];
  await set('motto', '');
  await set('release', '1');
  await set('quiet-hours', 'always');
});
afterEach(() => grove.close());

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

const linkOf = (from: TestNode, to: TestNode) =>
  [...from.transport.links].find((link) => link.fingerprint === to.fingerprint);
const running = () => site.hooks.files.text('/etc/shop');
const seen = () => rollout(leader).members.find(({ label }) => label === 'node-2');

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

// g[verify window.restored]
it('a restored app runs only the newest version, and undoes a later one to it', async () => {
  await live(['2', '3']);
  await restore();
  await set('release', 'wrong-4');
  await set('quiet-hours', 'always');
  grove.advance(minute);
  expect([runs, running()]).toEqual([['3', 'wrong-4', '3'], '3']);
});

// g[verify message.history] g[verify history.served]
it('a peer with 0.6.0 gets earlier versions, as patches of a known base, but none from before it was a member', () => {
  const known = { seq: leader.seq, hash: leader.store.payloadAt(leader.seq)?.version.hash };
  const seq = leader.seq - 1;
  const answers: unknown[] = [];
  leader.transport.onSend = (line) => {
    const message = JSON.parse(new TextDecoder().decode(line));
    if (message.type === 'history') answers.push(message);
  };
  for (const question of [
    { step: 'list' },
    { step: 'get', seq, base: known },
    { step: 'get', seq, base: { ...known, hash: '0'.repeat(64) } },
    { step: 'get', seq: 1, base: known },
  ]) {
    linkOf(site, leader)?.send(utf8Bytes(JSON.stringify({ type: 'history', ...question })));
    grove.advance(1_000);
  }
  expect(answers).toMatchObject([
    { step: 'listed', seqs: expect.arrayContaining([1, seq]) },
    { step: 'version', seq, patch: expect.any(Array) },
    { step: 'version', payload: { seq } },
    { step: 'missing', seq: 1 },
  ]);
});
