/**
 * Signed apps that wait for their files, on whole nodes. The leader gets the objects of a source only when a
 * test uploads them.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type AppDefinition, debianArchitecture } from '../../../../src/deploy/apps/rules/index.ts';
import { markAppsRestored } from '../../../../src/deploy/apps/store/restored-apps.ts';
import { nodeBytes } from '../../../../src/deploy/files/actors/block-room.ts';
import { readFleet } from '../../../../src/deploy/operate/fleet/read-fleet.ts';
import { stillFetching } from '../../../../src/deploy/operate/words/still-fetching.ts';
import type { AppActions, DefinitionVerifier } from '../../../../src/deploy/ports.ts';
import { pinOfSource, prospectOf } from '../../../../src/deploy/rules.ts';
import { openDeployStore } from '../../../../src/deploy/store/index.ts';
import { formatTimestamp } from '../../../../src/node/protocol/index.ts';
import { type MadeSource, madeSource, noise } from '../../../../src/simulation/world/made-source.ts';
import { refOf, SimulatedBlocks } from '../../../../src/simulation/world/simulated-blocks.ts';
import { SimulatedFiles } from '../../../../src/simulation/world/simulated-files.ts';
import { SimulatedSigners, signedValue } from '../../../../src/simulation/world/simulated-signers.ts';
import {
  adviceOf,
  NodeClock,
  type NodeOptions,
  problemsOf,
  rollout,
  TestGrove,
  type TestNode,
} from '../../../actors/test-grove.ts';
import { givingUp } from '../../rollouts/giving-up.ts';

const minute = 60_000;
const made = (seed: string, further = {}) =>
  madeSource({
    ...Object.fromEntries([...'abcd'].map((name) => [name, noise(seed + name, 5_000)])),
    ...further,
  });
const [first, second, third, foreign] = [made('1'), made('2'), made('3'), made('foreign')];
const extended = made('1', { e: noise('icon', 100), f: noise('icon', 100) });
const releases = [first, second, third, extended];
const command = { command: ['health'], timeout_ms: 5_000, working_directory: null };
const confirm = { command, link: false, for_ms: 3_000, within_ms: 8_000 };

let grove: TestGrove;
let leader: TestNode;
let site: TestNode;
let options: NodeOptions;
let blocks: SimulatedBlocks;
let more: Partial<AppDefinition>;
let probeHttp: AppActions['probeHttp'];

/** Adds the source that a text pins to the simulation's signed app. */
function carrying({ confirm: _confirm, ...definition }: AppDefinition): AppDefinition {
  const index = releases.findIndex(({ ref }) => definition.signed?.value.includes(ref.sha256));
  const file = { template: null, template_file: null, mode: null };
  return {
    ...definition,
    render: [
      { ...file, target: '/etc/site', template: `${index + 1} {{motd}}` },
      {
        ...file,
        target: '/srv/www/',
        source: { other: 'other/', [debianArchitecture(process.arch)]: 'own/' },
      },
    ],
    sources: { 'own/': (releases[index] ?? first).ref, 'other/': foreign.ref },
    ...more,
  };
}

beforeEach(async () => {
  grove = new TestGrove();
  [blocks, more] = [new SimulatedBlocks(), { confirm }];
  const [files, signers] = [new SimulatedFiles(), new SimulatedSigners()];
  signers.trust(['key']);
  const plain = signers.verifier(new NodeClock(grove.manual), () => undefined);
  const offer: DefinitionVerifier['offer'] = (text, done) =>
    plain.offer(text, (answer) => done(answer.ok ? { ok: true, value: carrying(answer.value) } : answer));
  options = {
    directory: grove.directory(),
    blocks,
    verifier: { ...plain, offer },
    prepare: (hooks) => {
      Object.assign(hooks, {
        files,
        probeHttp: (...asked: Parameters<typeof probeHttp>) => probeHttp(...asked),
      });
    },
  };
  [leader, site] = (await grove.formed(2, (number) =>
    number === 2 ? options : { blocks: new SimulatedBlocks() },
  )) as [TestNode, TestNode];
  await leader.set('motd', 'hello');
});
afterEach(() => grove.close());

function assignment({ ref }: MadeSource, key = 'key') {
  const value = signedValue(`${key} good ${pinOfSource(ref)}`);
  return { name: 'app-site', kind: 'app' as const, value, on: site.fingerprint };
}

async function publish(change: Parameters<TestNode['change']>[0]): Promise<void> {
  expect(await leader.change(change, { force: true })).toMatchObject({ ok: true });
  grove.advance(10_000);
}

const assign = (source: MadeSource, key?: string) =>
  publish({ kind: 'settings', set: [assignment(source, key)] });

function tryOut(source: MadeSource, bakeSeconds: number): Promise<void> {
  const tryOn = { members: [site.fingerprint], bakeSeconds, promotes: true };
  return publish({ kind: 'settings', set: [assignment(source)], tryOn });
}

/** A fetch that has found no holder rests for up to five minutes. */
function upload({ ref, objects }: MadeSource, count = objects.length): void {
  leader.system.sources.beginUpload(ref);
  for (const bytes of objects.slice(0, count)) leader.system.sources.put(refOf(bytes).sha256, bytes);
  const hasAll = () => objects.slice(0, count).every((bytes) => blocks.has(refOf(bytes)));
  for (let step = 0; step < 32 && !hasAll(); step += 1) grove.advance(10_000);
  grove.advance(10_000);
}

async function install(): Promise<void> {
  await assign(first);
  upload(first);
  expect(running()).toBe('1 hello');
}

const seen = () => rollout(leader).members.filter(({ label }) => label === 'node-2');
const codes = (node: TestNode) => problemsOf(node).map(({ code }) => code);
const trialSteps = () => leader.events.flatMap(({ type }) => /^grove\.trial-(.*)/.exec(type)?.[1] ?? []);
const running = () => site.hooks.files.text('/etc/site');
const wanted = () =>
  [...releases, foreign].flatMap(({ ref }, index) =>
    site.system.sources.wanted().has(ref.sha256) ? [index + 1] : [],
  );

// g[verify fetch.wanted] g[verify fetch.first]
it('a new app runs nothing until the files of its newest verified definition have come, across a restart', async () => {
  await assign(third, 'stranger');
  expect(wanted()).toEqual([]);
  await assign(first);
  expect(wanted()).toEqual([1]);
  await assign(second);
  expect([wanted(), site.hooks.runs]).toEqual([[2], []]);
  await site.crash();
  site = grove.node(2, options);
  upload(second, 3);
  expect([wanted(), site.hooks.runs]).toEqual([[2], []]);
  upload(second);
  expect(running()).toBe('2 hello');
  await publish({ kind: 'settings', unset: [{ name: 'app-site', on: site.fingerprint }] });
  expect(wanted()).toEqual([]);
});

// g[verify blocks.collected]
it('after the fix of a failed release, a small disk keeps the last good release and not the failed one', async () => {
  blocks.diskBytes = 2 ** 30;
  await install();
  site.hooks.manner = () => ({ exitCode: Number(running() === '2 hello') });
  for (const source of [second, third]) {
    await assign(source);
    upload(source);
  }
  expect([running(), site.eventsOfType('AppRolledBack').length]).toEqual(['3 hello', 1]);
  expect([first, second, third].map(({ ref }) => blocks.has(ref))).toEqual([true, false, true]);
});

// g[verify fetch.first]
it('the running definition is repaired during a fetch, and new values wait with the new one', async () => {
  await install();
  await assign(second);
  await leader.set('motd', 'later');
  site.hooks.files.write('/etc/site', 'edited');
  site.hooks.wrote('/etc/site');
  grove.advance(minute);
  expect(running()).toBe('1 hello');
  upload(second);
  expect(running()).toBe('2 later');
});

// g[verify fetch.wait]
it('a slow placing counts as progress, for the first release and for a later one', async () => {
  const check = { ...command, command: ['slow'], timeout_ms: 10 * minute };
  more = { confirm, check };
  site.hooks.manner = (run) => ({ ms: run.command[0] === 'slow' ? 5 * minute : 0 });
  for (const source of [first, second]) {
    await assign(source);
    upload(source);
    grove.advance(2 * minute);
    expect(seen()).toMatchObject([
      { outcome: { is: 'busy', is_fetching: true }, fetch: { is_placing: true } },
    ]);
    grove.advance(4 * minute);
    expect(seen()).toMatchObject([{ state: 'up-to-date' }]);
  }
});

it('files come while the window is closed, and the change waits for it', async () => {
  more = { window: 'hours' };
  await leader.set('hours', 'Mon-Fri 12:10-12:40');
  await install();
  await assign(second);
  upload(second);
  expect([site.system.sources.stateOf(second.ref).isWhole, running()]).toEqual([true, '1 hello']);
  grove.advance(10 * minute);
  expect(running()).toBe('2 hello');
});

// g[verify change.stale-code]
describe('an http check without `for`', () => {
  type Answer = 'passes' | 'fails' | 'hangs';

  /** Returns the times of the requests to the service while it has `text`, counted from the first. */
  function answerWith(text: string, answerAt: (ms: number) => Answer) {
    const [clock, asked] = [new NodeClock(grove.manual), [] as number[]];
    let firstMs: number | undefined;
    probeHttp = (_request, done) => {
      let answer: Answer = 'passes';
      if (running() === text) {
        firstMs ??= clock.now();
        asked.push(clock.now() - firstMs);
        answer = answerAt(clock.now() - firstMs);
      }
      if (answer === 'passes') done({ ok: true, result: 200 });
      if (answer === 'fails') done({ ok: false, failure: { kind: 'file', message: 'status 500' } });
      return () => {};
    };
    return asked;
  }

  /** Deploys the first release and then the second. */
  async function serve(times: object, ...answers: Parameters<typeof answerWith>) {
    const asked = answerWith(...answers);
    more = {
      confirm: { command: null, http: 'http://shop/', link: false, for_ms: 0, within_ms: 12_000, ...times },
    };
    await install();
    await assign(second);
    upload(second);
    grove.advance(minute);
    return asked;
  }

  it.each([
    ['undoes a release that fails once the old code is gone', 2_000, 'passes', 'fails', 0, '1 hello'],
    ['undoes a release that hangs once the old code is gone', 2_000, 'passes', 'hangs', 0, '1 hello'],
    ['confirms a release that passes when the time ends', 11_000, 'fails', 'passes', 0, '2 hello'],
    [
      'differs from a written `for`, which has to be met in full',
      11_000,
      'fails',
      'passes',
      4_000,
      '1 hello',
    ],
  ] as const)('%s', async (_title, turnMs, before, after, for_ms, left) => {
    await serve({ for_ms }, '2 hello', (ms) => (ms < turnMs ? before : after));
    expect(running()).toBe(left);
  });

  it.each([
    [60_000, 4_000],
    [3_000, 1_000],
  ])('has to pass within %i ms for %i ms', async (within_ms, forMs) => {
    expect((await serve({ within_ms }, '2 hello', () => 'passes')).at(-1)).toBe(forMs);
  });

  it('has to pass when a new definition brings the last good files back over unconfirmed ones', async () => {
    await serve({ within_ms: 60 * minute }, '2 hello', () => 'fails');
    expect(running()).toBe('2 hello');
    const asked = answerWith('1 hello', () => 'passes');
    more = { ...more, on_drift: 'report' };
    const value = signedValue(`key good ${pinOfSource(first.ref)} again`);
    await publish({ kind: 'settings', set: [{ ...assignment(first), value }] });
    grove.advance(minute);
    expect(asked.at(-1)).toBe(4_000);
  });

  it('passes at once when only a value has changed', async () => {
    const asked = await serve({}, '2 later', () => 'passes');
    await leader.set('motd', 'later');
    grove.advance(minute);
    expect(asked).toEqual([0]);
  });
});

async function restoreOnNewDisk(image: Uint8Array): Promise<void> {
  const store = openDeployStore({ directory: ':memory:', image });
  await site.stop();
  markAppsRestored(store, formatTimestamp(leader.clock.now()));
  const directory = grove.directory();
  writeFileSync(join(directory, 'grove.db'), store.image());
  store.close();
  blocks.objects.clear();
  site = grove.node(2, { ...options, directory, prepare: () => {} });
}

// g[verify restore.outdated]
it('a restored app runs nothing while the files of a newer definition are fetched', async () => {
  await install();
  const backup = site.store.image();
  await assign(second);
  await restoreOnNewDisk(backup);
  grove.advance(6 * minute);
  expect(site.hooks.runs).toEqual([]);
  upload(second);
  grove.advance(minute);
  expect(running()).toBe('2 hello');
});

it('an app that is restored on a new disk runs only after its files have come again', async () => {
  await install();
  blocks.diskBytes = 0;
  await restoreOnNewDisk(site.store.image());
  grove.advance(minute);
  expect([site.hooks.runs, codes(site)]).toEqual([[], ['fetch-no-room']]);
  blocks.diskBytes = 2 ** 36;
  grove.advance(minute);
  expect(running()).toBe('1 hello');
});

it('the definition of an aborted trial does not stay in force during the next fetch', async () => {
  await install();
  await tryOut(second, 3_600);
  const id = leader.seq;
  upload(second);
  expect(running()).toBe('2 hello');
  await site.stop();
  await publish({ kind: 'trial', id, step: 'abort' });
  await assign(third);
  site = grove.node(2, options);
  grove.advance(minute);
  expect([running(), seen()[0]?.state]).toEqual(['1 hello', 'applying']);
  site.hooks.files.write('/etc/site', 'edited');
  site.hooks.wrote('/etc/site');
  grove.advance(10_000);
  expect(running()).toBe('1 hello');
  upload(third);
  expect(running()).toBe('3 hello');
});

// g[verify fetch.reported] g[verify fetch.problems] g[verify fetch.wait]
it('a wait goes on while files may come, and an hour without any is a problem with its cause', async () => {
  const patience = givingUp();
  const isOver = (givesUp: typeof patience, minutes: number) =>
    givesUp(seen(), prospectOf(seen().flatMap(({ outcome }) => outcome ?? [])), minutes * minute);
  await assign(first);
  expect([isOver(patience, 90), isOver(givingUp(60), 1)]).toEqual([false, true]);
  upload(first, 3);
  grove.advance(2 * minute);
  expect(seen()).toMatchObject([{ state: 'applying', outcome: { is: 'busy' } }]);
  expect([isOver(patience, 90.9), isOver(patience, 91)]).toEqual([false, true]);
  expect(stillFetching(seen()).sentence).toBe(
    ' Still fetching files: node-2 (20% of 20 KiB; no reachable member sends them).',
  );
  expect([codes(site), codes(leader)]).toEqual([[], ['source-lacking']]);
  grove.advance(60 * minute);
  expect(codes(site)).toEqual(['fetch-stalled']);
  expect(seen()).toMatchObject([{ outcome: { is: 'stuck' }, next: expect.stringContaining('apps upload') }]);
  upload(first);
  expect([codes(site), codes(leader), seen()[0]?.state]).toEqual([[], [], 'up-to-date']);
});

// g[verify fetch.problems] g[verify fetch.copies]
it('the leader says how much room a member lacks, and that it has the only copy', async () => {
  blocks.diskBytes = 150 * 1_048_576;
  await assign(first);
  upload(first);
  expect(seen()[0]?.reason).toBe(
    'site has no room for its files (0% of 20 KiB; 51.0 MiB of disk space is missing)',
  );
  expect(adviceOf(leader).join()).toMatch(/only the leader holds/);
  blocks.diskBytes += 51 * 1_048_576;
  grove.advance(minute);
  expect(running()).toBe('1 hello');
  expect(adviceOf(leader).join()).not.toMatch(/only the leader holds/);
});

// g[verify blocks.room]
it('a resumed fetch asks for the room to place the blocks that it has already', async () => {
  await assign(first);
  upload(first, 4);
  await site.crash();
  blocks.diskBytes = nodeBytes + first.totalBytes;
  site = grove.node(2, options);
  grove.advance(10_000);
  expect(site.system.sources.stateOf(first.ref).obstacle).toEqual({
    kind: 'no-room',
    missingBytes: 2 * 20_000,
  });
});

// g[verify blocks.room]
it('a new release needs room for each file that differs, and none for those in place', async () => {
  await install();
  blocks.diskBytes = nodeBytes + first.totalBytes + extended.ref.size;
  await assign(extended);
  upload(extended, 1);
  // One new block in both stores, and at two targets.
  expect(site.system.sources.stateOf(extended.ref).obstacle).toEqual({
    kind: 'no-room',
    missingBytes: 4 * 100,
  });
});

// g[verify change.first-retried]
it.each(['on_change', 'migrate'])(
  'an app that carries files is not tried again after exit code 79 of %s, over a reboot too',
  async (step) => {
    more = { confirm, [step]: { ...command, command: ['upgrade'] } };
    site.hooks.manner = ({ command: [program] }) => ({
      exitCode: program === 'upgrade' && running() !== null ? 79 : 0,
    });
    await assign(first);
    upload(first);
    await site.crash();
    site = grove.node(2, options);
    grove.advance(6 * minute);
    expect([site.hooks.runs, running()]).toEqual([[], null]);
    expect(JSON.stringify(problemsOf(site))).toContain('It has never worked here: deploy a fix');
  },
);

// g[verify fetch.trial]
it('a trial waits for a long fetch with restarts, without a pause or a setback', async () => {
  more = {};
  await install();
  more = { confirm };
  await tryOut(second, 10);
  for (let count = 1; count <= 4; count += 1) {
    await site.crash();
    site = grove.node(2, options);
    upload(second, count);
  }
  grove.advance(17 * minute);
  expect(trialSteps()).toEqual(['started']);
  upload(second);
  grove.advance(minute);
  expect([running(), trialSteps()]).toEqual(['2 hello', ['started', 'passed', 'promoted']]);
});

it('the fleet counts the release that runs, and names it and the waiting one by their messages', async () => {
  const release = (source: MadeSource, message: string) =>
    publish({ kind: 'settings', set: [assignment(source)], message });
  const counted = async () => {
    const { system, store, clock, fingerprint: ownFingerprint } = leader;
    const fleet = await readFleet(
      { system, store, clock, ownFingerprint },
      { members_limit: 1, members_offset: 0 },
      false,
    );
    const { definitions = [], waiting_definitions = [] } = (fleet.ok && fleet.value.apps[0]) || {};
    return [definitions, waiting_definitions].map((some) => some.map(({ message }) => message).join());
  };
  await release(first, 'spring');
  expect([running(), await counted()]).toEqual([null, ['', 'spring']]);
  upload(first);
  await release(second, 'summer');
  expect([running(), await counted()]).toEqual(['1 hello', ['spring', 'summer']]);
  upload(second);
  expect([running(), await counted()]).toEqual(['2 hello', ['summer', '']]);
  await site.crash();
  await release(first, 'a revert');
  expect(await counted()).toEqual(['summer', 'spring']);
});
