/** Maintenance windows on whole nodes. Their clocks begin on a Thursday at noon. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { actorOfApp } from '../../../../src/deploy/apps/machine/apps-machine.ts';
import { restoreNote } from '../../../../src/deploy/apps/ports/app-notes.ts';
import type { AppDefinition } from '../../../../src/deploy/apps/rules/index.ts';
import { markAppsCopied, markAppsRestored } from '../../../../src/deploy/apps/store/restored-apps.ts';
import type { DefinitionVerifier } from '../../../../src/deploy/ports.ts';
import { neverOpens } from '../../../../src/deploy/rules.ts';
import { openDeployStore } from '../../../../src/deploy/store/index.ts';
import { formatTimestamp } from '../../../../src/node/protocol/index.ts';
import { SimulatedFiles } from '../../../../src/simulation/world/simulated-files.ts';
import type { HookBehaviour } from '../../../../src/simulation/world/simulated-hooks.ts';
import { SimulatedSigners, signedValue } from '../../../../src/simulation/world/simulated-signers.ts';
import {
  type NodeOptions,
  problemsOf,
  rollout,
  TestGrove,
  type TestNode,
} from '../../../actors/test-grove.ts';
import { appOf, create, paramOf } from '../../apps/actors/app-fixture.ts';

const minute = 60_000;
const day = 24 * 60 * minute;
const command = (word: string) => ({ command: [word], timeout_ms: 30 * minute, working_directory: null });
const confirm = { command: command('health'), link: false, for_ms: 1_000, within_ms: 5_000 };
const unguarded = appOf('shop', {
  params: [paramOf('motto'), paramOf('own'), paramOf('release')],
  follow: { release: 'release', motto: 'motto' },
  render: [{ target: '/etc/shop', template: '{{release}}{{motto}}', template_file: null, mode: null }],
  window: 'quiet-hours',
});
const shop = { ...unguarded, confirm };

let grove: TestGrove;
let leader: TestNode;
let site: TestNode;
let options: NodeOptions;
/** The values of each `on_change` since the first, across restarts. */
let runs: string[];
/** By a command and its release, such as `confirm 2`. */
let manners: { [run: string]: HookBehaviour };

beforeEach(async () => {
  grove = new TestGrove();
  [runs, manners] = [[], {}];
  const files = new SimulatedFiles();
  options = {
    directory: grove.directory(),
    prepare: (hooks) => {
      hooks.files = files;
      hooks.manner = ({ environment: { OPERATION, PARAM_RELEASE = '', PARAM_MOTTO = '' } }) => {
        if (OPERATION === 'on_change') runs.push(PARAM_RELEASE + PARAM_MOTTO);
        return manners[`${OPERATION} ${PARAM_RELEASE}`.trim()] ?? {};
      };
    },
  };
  [leader, site] = (await grove.formed(2, (number) => (number === 2 ? options : {}))) as [TestNode, TestNode];
  await leader.set('motto', '');
  await leader.set('release', '1');
  await set('quiet-hours', 'Mon-Fri 12:30-12:40');
});
afterEach(() => grove.close());

async function install(definition: AppDefinition = shop): Promise<void> {
  await create(site, definition);
  grove.advance(10_000);
  expect(runs.splice(0)).toEqual(['1']);
}

async function set(name: string, value: string): Promise<void> {
  expect(await leader.set(name, value)).toMatchObject({ ok: true });
  grove.advance(10_000);
}

function waitUntil(time: string): void {
  grove.advance(Date.parse(`2026-05-07T${time}Z`) - leader.clock.now());
}

function setClock(byMs: number): void {
  site.clock.wallOffsetMs += byMs;
  grove.advance(minute + 10_000);
}

async function reboot(): Promise<void> {
  await site.crash();
  site = grove.node(2, options);
  grove.advance(minute);
}

function editFile(): void {
  site.hooks.files.write('/etc/shop', 'edited');
  site.hooks.wrote('/etc/shop');
  grove.advance(10_000);
}

const seen = () => rollout(leader).members.find(({ label }) => label === 'node-2');
const problems = () => problemsOf(site).flatMap(({ code }) => (code.startsWith('window') ? [code] : []));

// g[verify window.reported]
it('a member reports no wait for a version whose definition it has not judged yet', async () => {
  const signers = new SimulatedSigners();
  signers.trust(['key']);
  let answer = (_definition: AppDefinition) => {};
  const offer: DefinitionVerifier['offer'] = ({ value }, done) => {
    answer = (definition) =>
      done({
        ok: true,
        value: {
          ...definition,
          signed: { value, digest: String(leader.seq).padStart(64, '0'), signer: 'key' },
        },
      });
    return () => {};
  };
  options = { ...options, verifier: { ...signers.verifier(leader.clock, () => undefined), offer } };
  await reboot();
  const times = [];
  for (const word of ['first', 'second', 'third']) {
    await leader.change({
      kind: 'settings',
      set: [{ name: 'app-shop', kind: 'app', value: signedValue(`key ${word}`) }],
    });
    grove.advance(10_000);
    expect(seen()?.outcome).toEqual({ is: 'busy' });
    answer({ ...shop, render: shop.render.map((file) => ({ ...file, template: word })) });
    grove.advance(minute);
    times.push(seen()?.window_opens_at?.slice(11, 16));
  }
  expect(times).toEqual([undefined, '12:30', '12:30']);
});

// g[verify restart.wait]
it('an app with unreadable hours is busy for as long as its restart runs', async () => {
  await install({ ...shop, confirm: { ...confirm, for_ms: minute, within_ms: 2 * minute } });
  grove.advance(2 * minute);
  await set('quiet-hours', 'nights');
  manners['on_change 1'] = { ms: minute };
  await leader.change({ kind: 'retry', scope: { app: 'shop', on: site.fingerprint, restart: true } });
  const outcomes = [10_000, 80_000, 2 * minute].map((ms) => {
    grove.advance(ms);
    return seen()?.outcome?.is;
  });
  expect(outcomes).toEqual(['busy', 'busy', 'stuck']);
});

describe('a change outside the window', () => {
  // g[verify window.waits] g[verify window.reported]
  it('waits, says until when, and then runs the newest value once', async () => {
    await install();
    await set('release', '2');
    await set('release', '3');
    waitUntil('12:29:59');
    expect([runs, seen()]).toMatchObject([
      [],
      { state: 'applying', window_opens_at: '2026-05-07T12:30:00+00:00' },
    ]);
    const { worker } = actorOfApp(site.system.supervisor.system, 'shop')?.getSnapshot().children ?? {};
    expect(worker.getSnapshot().value).toEqual({ free: 'awaitingWindow' });
    expect(site.eventsOfType('grove.param-deferred')).toHaveLength(1);
    waitUntil('12:30:10');
    expect([runs, seen()?.state]).toEqual([['3'], 'up-to-date']);
  });

  it('runs no command when it is reverted or the window moves, and runs immediately when the window becomes "always"', async () => {
    await install();
    await set('release', '2');
    await set('release', '1');
    expect(seen()?.state).toBe('up-to-date');
    for (const hours of ['always', 'Sun']) await set('quiet-hours', hours);
    await set('release', '3');
    expect(runs).toEqual([]);
    await set('quiet-hours', 'always');
    expect(runs).toEqual(['3']);
  });

  // g[verify window.never-waits]
  it('is left out of a repair, a reboot, a hold and changes on site, and taken by `apps run`', async () => {
    await install();
    await set('release', '2');
    editFile();
    await reboot();
    for (const ask of [
      { what: 'apply', definition: shop },
      { what: 'hold', lastGood: false, forMs: 5_000 },
      { what: 'set', name: 'own', value: 'x' },
    ] as const) {
      expect(await site.askApp('shop', ask)).toMatchObject({ ok: true });
      grove.advance(10_000);
    }
    expect([runs, site.hooks.files.text('/etc/shop'), seen()?.state]).toEqual([['1', '1'], '1', 'applying']);
    await site.askApp('shop', { what: 'run' });
    grove.advance(10_000);
    expect([runs.at(-1), seen()?.state]).toEqual(['2', 'up-to-date']);
  });

  it('hides no failure of the running service, and is taken by the leader’s retry', async () => {
    await install();
    await set('release', '2');
    manners['confirm 1'] = { exitCode: 1 };
    editFile();
    expect(seen()).toMatchObject({ state: 'failing', problems: ['app-failing'] });
    await leader.change({ kind: 'retry', scope: {} });
    grove.advance(20_000);
    expect([runs.at(-1), seen()?.state]).toEqual(['2', 'up-to-date']);
  });

  it('is taken without its spread by a retry that names its app and its member', async () => {
    await install({ ...shop, spread_ms: day });
    await set('release', '2');
    await leader.change({ kind: 'retry', scope: { app: 'shop', on: site.fingerprint } });
    grove.advance(10_000);
    await set('release', '3');
    expect([runs, seen()?.state]).toEqual([['2'], 'applying']);
  });

  it('waits with a new secret too', async () => {
    const setSecret = async (value: string) => {
      const secrets = [{ name: 'token', kind: 'password' as const }];
      expect(
        await leader.change({ kind: 'settings', secrets }, { secretValues: [value], force: true }),
      ).toMatchObject({ ok: true });
      grove.advance(20_000);
    };
    await setSecret('the first long token');
    await install({
      ...shop,
      params: [...shop.params, paramOf('token', { secret: true })],
      follow: { ...shop.follow, token: 'token' },
    });
    await setSecret('the second long token');
    editFile();
    expect(site.hooks.runs.at(-1)?.environment.PARAM_TOKEN).toBe('the first long token');
    waitUntil('12:31');
    expect(site.hooks.runs.at(-1)?.environment.PARAM_TOKEN).toBe('the second long token');
  });

  it('is not blamed when the member goes offline, and stops waiting when its app is removed', async () => {
    await install();
    await set('release', '2');
    await site.stop();
    grove.advance(2 * minute);
    expect(seen()).toMatchObject({ state: 'off', lost: false, cause_seq: null });
    await reboot();
    await site.askApp('shop', { what: 'remove' });
    grove.advance(10_000);
    expect(seen()?.state).toBe('up-to-date');
  });

  // g[verify window.spread]
  it('has its spread cut to the window', async () => {
    await install({ ...shop, spread_ms: day });
    await set('release', '2');
    waitUntil('12:30:01');
    expect(runs).toEqual([]);
    waitUntil('12:39:01');
    expect(runs).toEqual(['2']);
  });

  // g[verify window.unreadable]
  it.each(['at night', null])('waits with a problem while the window is %s', async (hours) => {
    await install();
    await (hours === null
      ? leader.change({ kind: 'params', set: [], unset: ['quiet-hours'] })
      : set('quiet-hours', hours));
    await set('release', '2');
    waitUntil('12:35');
    expect([runs, problems(), seen()?.state]).toEqual([[], ['window-unreadable'], 'failing']);
    await set('quiet-hours', 'always');
    expect([runs, problems(), seen()?.state]).toEqual([['2'], [], 'up-to-date']);
  });
});

describe('the hours', () => {
  it('go by the zone that they name', async () => {
    await install();
    await set('quiet-hours', '2:10pm-3pm Europe/Berlin');
    await set('release', '2');
    expect([runs, seen()?.window_opens_at]).toEqual([[], '2026-05-07T14:10:00+02:00']);
  });

  // g[verify window.frozen]
  it('"never" are no problem, however long they last, nor is the wait after them', async () => {
    await install();
    await set('quiet-hours', 'never');
    await set('release', '2');
    setClock(21 * day);
    expect([runs, problems(), seen()?.window_opens_at]).toEqual([[], [], neverOpens]);
    await set('quiet-hours', 'Sun');
    expect([runs, problems(), seen()?.state]).toEqual([[], [], 'applying']);
  });
});

describe('a restart', () => {
  async function restart(): Promise<void> {
    await leader.change({ kind: 'retry', scope: { app: 'shop', on: site.fingerprint, restart: true } });
    grove.advance(10_000);
  }

  // g[verify restart.watched]
  it.each([{ every_ms: 10_000 }, {}])(
    'repeats failed steps, and only watches a failed check, with %o',
    async (more) => {
      await install({ ...shop, confirm: { ...confirm, ...more } });
      manners = { 'on_change 1': { exitCode: 1 } };
      await restart();
      [runs, manners] = [[], { 'confirm 1': { exitCode: 1 } }];
      grove.advance(3 * minute);
      expect([runs, seen()?.problems]).toEqual([['1'], ['app-unhealthy']]);
      manners = {};
      grove.advance(minute);
      expect([runs, seen()?.state]).toEqual([['1'], 'up-to-date']);
    },
  );

  // g[verify restart.late]
  it('waits for the window if the member was off, also through a reboot, unless it is asked again', async () => {
    await install();
    await site.stop();
    await restart();
    await reboot();
    await reboot();
    expect([runs, seen()?.window_opens_at]).toEqual([[], '2026-05-07T12:30:00+00:00']);
    setClock(30 * minute);
    expect([runs, seen()?.state]).toEqual([['1'], 'up-to-date']);
    await site.stop();
    await restart();
    await reboot();
    await restart();
    expect([runs, seen()?.state]).toEqual([['1', '1'], 'up-to-date']);
  });

  // g[verify restart.late]
  it('waits for the window also if a member that has missed it too greets first', async () => {
    await install();
    const neighbour = grove.node(3);
    await leader.change({ kind: 'invite', member: neighbour.member });
    await neighbour.join(leader);
    grove.advance(minute);
    await site.stop();
    grove.network.cut(leader.transport, neighbour.transport);
    await restart();
    site = grove.node(2, options);
    grove.network.cut(leader.transport, site.transport);
    grove.advance(500);
    expect(site.eventsOfType('grove.peer-connected')).toMatchObject([{ fp: neighbour.fingerprint }]);
    grove.network.heal(leader.transport, site.transport);
    await site.join(leader);
    grove.advance(minute);
    expect([runs, seen()?.window_opens_at]).toEqual([[], '2026-05-07T12:30:00+00:00']);
  });
});

// g[verify window.told]
describe('a command that reads its window', () => {
  const told = () =>
    site.hooks.runs.flatMap(({ environment: { OPERATION, REASON, WINDOW } }) =>
      OPERATION === 'on_change' && REASON !== 'undo' ? [WINDOW] : [],
    );

  it('puts off a change that a power cut broke off, until a retry names its app and member', async () => {
    await install();
    manners['on_change 2'] = { ms: minute };
    setClock(30 * minute);
    await set('release', '2');
    expect(told()).toEqual(['closed', 'open']);
    manners['on_change 2'] = { exitCode: 75 };
    await reboot();
    await leader.change({ kind: 'retry', scope: {} });
    grove.advance(minute);
    expect([told(), seen()?.state, problemsOf(site)]).toEqual([['closed'], 'applying', []]);
    manners = {};
    await leader.change({ kind: 'retry', scope: { app: 'shop', on: site.fingerprint } });
    grove.advance(10_000);
    expect([told(), seen()?.state]).toEqual([['closed', 'skipped'], 'up-to-date']);
  });

  it('knows when the window ends, and puts off the rest of a change that outlasts it', async () => {
    await install();
    manners['on_change 2'] = { ms: 30_000, exitCode: 75 };
    waitUntil('12:39:50');
    await set('release', '2');
    expect(site.hooks.runs.at(-1)?.environment.WINDOW_END).toBe(`${Date.parse('2026-05-07T12:40Z') / 1_000}`);
    waitUntil('12:42');
    expect([seen()?.state, problemsOf(site)]).toEqual(['applying', []]);
  });

  it('puts off a first change', async () => {
    manners['on_change 1'] = { exitCode: 75 };
    await create(site, { ...shop, on_change: command('test $WINDOW') });
    grove.advance(2 * minute);
    expect([told(), seen()?.window_opens_at]).toEqual([['closed'], '2026-05-07T12:30:00+00:00']);
    manners = {};
    setClock(30 * minute);
    expect([told(), seen()?.state]).toEqual([['closed', 'open'], 'up-to-date']);
  });
});

// g[verify change.second-try]
it('an undone app tries a value once more, in its own window, when another app has put it in force', async () => {
  await set('own-hours', 'always');
  await set('late-hours', 'Sun');
  await install({ ...shop, window: 'own-hours' });
  await install({ ...unguarded, name: 'database', render: [] });
  await install({ ...unguarded, name: 'late', render: [], window: 'late-hours' });
  manners['confirm 2'] = { exitCode: 1 };
  await set('release', '2');
  await set('own-hours', 'Sun');
  await set('quiet-hours', 'always');
  await reboot();
  expect(runs.splice(0)).toEqual(['2', '1', '2']);
  await set('own-hours', 'always');
  expect(runs.splice(0)).toEqual(['2', '1']);
  await set('late-hours', 'always');
  expect(runs).toEqual(['2']);
});

// g[verify window.restored]
describe('a restore without a record', () => {
  async function restore(image: Uint8Array, isCopy = false): Promise<void> {
    await site.stop();
    const directory = grove.directory();
    const store = openDeployStore({ directory: ':memory:', image });
    const at = formatTimestamp(leader.clock.now());
    if (isCopy) markAppsCopied(store, at, store.inForce()?.payload.seq ?? 0);
    else markAppsRestored(store, at);
    writeFileSync(join(directory, 'grove.db'), store.image());
    store.close();
    site = grove.node(2, { ...options, directory });
    grove.advance(minute);
  }

  it('catches up with the values from before it, and later ones wait again', async () => {
    await install();
    const backup = site.store.image();
    await set('quiet-hours', 'always');
    await set('release', '2');
    await set('quiet-hours', 'Sun');
    await restore(backup);
    await set('release', '3');
    expect([site.hooks.files.text('/etc/shop'), seen()?.state]).toEqual(['2', 'applying']);
  });

  it.each([
    ['goes straight to the newest values if a peer answers', true, ['2']],
    ['runs nothing while no peer answers', false, []],
  ])('%s', async (_title, isLeaderOn, expected) => {
    await install();
    const backup = site.store.image();
    await set('quiet-hours', 'always');
    await set('release', '2');
    await set('quiet-hours', 'Sun');
    if (!isLeaderOn) await leader.stop();
    const before = runs.length;
    await restore(backup);
    expect(runs.slice(before)).toEqual(expected);
  });

  // g[verify restore.copied]
  it.each([
    ['has moved keeps its window', false, []],
    ['was copied back catches up', true, ['2']],
  ])('a node that %s', async (_title, isOutdated, expected) => {
    await install();
    const copy = site.store.image();
    if (isOutdated) await set('quiet-hours', 'always');
    await set('release', '2');
    await set('quiet-hours', 'Sun');
    const before = runs.length;
    await restore(copy, true);
    expect([runs.slice(before), site.hooks.files.text('/etc/shop')]).toEqual([expected, expected[0] ?? '1']);
  });

  it('delays no run days later for a version that the first peer named and never sent', async () => {
    await install();
    await site.stop();
    const store = openDeployStore({ directory: options.directory ?? '' });
    const atMs = site.clock.now() - 2 * day;
    const greeting = { seq: 900, isLeader: false, atMs };
    markAppsRestored(store, formatTimestamp(atMs));
    store.keepNotes(restoreNote.of({ at: formatTimestamp(atMs), seq: 1, greeting }));
    store.close();
    await reboot();
    expect(runs).toEqual(['1']);
  });

  it('takes a change that waits in the backup only if its window has opened since', async () => {
    await install();
    await set('quiet-hours', '12:03-12:04');
    await set('release', '2');
    const backup = site.store.image();
    await restore(backup);
    expect(runs).toEqual(['1']);
    waitUntil('12:05');
    await restore(backup);
    expect(runs).toEqual(['1', '2', '2']);
  });
});

describe('a window that closes', () => {
  it('lets a running change finish and roll back', async () => {
    await install();
    manners['on_change 2'] = { ms: 30_000, exitCode: 1 };
    waitUntil('12:39:50');
    await set('release', '2');
    waitUntil('12:42');
    expect([runs, seen()?.problems]).toEqual([['2', '1'], ['app-rolled-back']]);
    await set('release', '1');
    expect([runs.length, seen()?.state]).toEqual([2, 'up-to-date']);
  });

  it('blocks an app that is still queued behind another app', async () => {
    const checked = { ...shop, on_change: command('slow'), check: command('check') };
    await install(checked);
    for (const name of ['till', 'web']) await install({ ...checked, name, render: [] });
    manners['on_change 2'] = { ms: 6 * minute };
    await set('release', '2');
    waitUntil('12:50');
    expect([runs, seen()?.window_opens_at]).toEqual([['2', '2'], '2026-05-08T12:30:00+00:00']);
  });

  it('lets the steps follow a prepare that has begun', async () => {
    await install();
    manners.prepare = { ms: 2 * minute };
    waitUntil('12:39');
    await site.askApp('shop', { what: 'apply', definition: { ...shop, prepare: command('apt') } });
    waitUntil('12:42');
    expect([runs, seen()?.state]).toEqual([['1'], 'up-to-date']);
  });

  it.each([
    ['on_change 2', 75],
    ['check 2', 1],
  ])('ends the tries after "%s" has exited with %i, but not the repairs', async (run, exitCode) => {
    await install({ ...shop, check: command('check') });
    manners[run] = { exitCode };
    waitUntil('12:39');
    await set('release', '2');
    waitUntil('12:40:10');
    [runs, manners] = [[], {}];
    waitUntil('12:55');
    editFile();
    await reboot();
    expect(runs).toEqual(['1']);
    await set('quiet-hours', 'always');
    expect([runs, seen()?.state]).toEqual([['1', '2'], 'up-to-date']);
  });

  it('does not stop the retries of a change that has no rollback', async () => {
    await install(unguarded);
    manners['on_change 2'] = { exitCode: 1 };
    await set('release', '2');
    waitUntil('12:41');
    manners = {};
    waitUntil('12:47');
    expect(seen()?.state).toBe('up-to-date');
  });
});

// g[verify window.clock] g[verify window.overdue]
describe('the clock', () => {
  it('decides within a minute of being set, back or forward', async () => {
    await install();
    await set('release', '2');
    setClock(-60 * minute);
    waitUntil('12:31');
    expect(runs).toEqual([]);
    setClock(60 * minute);
    expect(runs).toEqual(['2']);
  });

  it('opens no window while it is years behind after a boot, and makes no wait overdue when it is set', async () => {
    await install();
    await set('release', '2');
    await reboot();
    setClock(-7_000 * day);
    waitUntil('12:45');
    expect([runs, problems()]).toEqual([[], ['window-unreadable']]);
    setClock(7_000 * day);
    expect([runs, problems(), seen()?.window_opens_at]).toEqual([[], [], '2026-05-08T12:30:00+00:00']);
  });

  it('does not matter to "always"', async () => {
    await install();
    await set('quiet-hours', 'always');
    setClock(-7_000 * day);
    expect(problems()).toEqual([]);
  });

  it('makes a wait of eight days a problem, across restarts and newer values', async () => {
    await install();
    await set('release', '2');
    await reboot();
    setClock(8 * day - 3 * minute);
    await leader.change({ kind: 'retry', scope: { app: 'shop', on: site.fingerprint, restart: true } });
    await set('release', '3');
    expect(problems()).toEqual([]);
    grove.advance(2 * minute);
    expect([problems(), seen()?.problems]).toEqual([['window-overdue'], ['window-overdue']]);
    waitUntil('12:34');
    expect([runs, problems(), seen()?.state]).toEqual([['1', '3'], [], 'up-to-date']);
  });
});

// g[verify window.trial]
describe('a trial', () => {
  const steps = () => leader.events.flatMap(({ type }) => /^grove\.trial-(.*)/.exec(type)?.[1] ?? []);

  async function tryRelease(bakeSeconds: number): Promise<number> {
    const tryOn = { members: [site.fingerprint], bakeSeconds, promotes: true };
    await leader.change({ kind: 'settings', set: [{ name: 'release', kind: 'text', value: '2' }], tryOn });
    grove.advance(10_000);
    return leader.seq;
  }

  it('waits for the window without a pause or a setback, and bakes afterwards', async () => {
    await install();
    waitUntil('12:09');
    await tryRelease(120);
    for (let count = 0; count < 4; count += 1) await reboot();
    waitUntil('12:31:50');
    expect([runs, steps()]).toEqual([['2'], ['started']]);
    waitUntil('12:33');
    expect(steps()).toEqual(['started', 'passed', 'promoted']);
  });

  it.each([
    ['with', shop],
    ['without', unguarded],
  ])(
    'goes back to what ran before it, not to a value that still waited, %s confirm',
    async (_, definition) => {
      await install(definition);
      await set('release', 'untried');
      waitUntil('12:29:30');
      const id = await tryRelease(3_600);
      waitUntil('12:30:10');
      await set('quiet-hours', 'Sun');
      await leader.change({ kind: 'trial', id, step: 'abort' });
      grove.advance(20_000);
      await reboot();
      expect([runs, seen()?.state]).toEqual([['2', '1'], 'applying']);
      editFile();
      expect(site.hooks.files.text('/etc/shop')).toBe('1');
      await set('quiet-hours', 'always');
      expect([runs, seen()?.state]).toEqual([['2', '1', '1', 'untried'], 'up-to-date']);
    },
  );

  it.each([
    ['Sun', ['started', 'passed', 'promoted']],
    ['at night', ['started', 'paused']],
  ])('of the hours "%s" runs nothing, and has the steps %s', async (value, expected) => {
    await install();
    const tryOn = { members: [site.fingerprint], bakeSeconds: 10, promotes: true };
    await leader.change({ kind: 'settings', set: [{ name: 'quiet-hours', kind: 'text', value }], tryOn });
    grove.advance(3 * minute);
    expect([runs, steps()]).toEqual([[], expected]);
  });

  it.each([
    ['abort', ['2', '1']],
    ['promote', ['2']],
  ] as const)(
    'takes the step %s after the window, while other values go on waiting',
    async (step, expected) => {
      await install();
      waitUntil('12:39:30');
      const id = await tryRelease(3_600);
      waitUntil('12:40');
      await set('motto', 'x');
      expect(await leader.change({ kind: 'trial', id, step }, { force: true })).toMatchObject({ ok: true });
      grove.advance(20_000);
      expect(runs).toEqual(expected);
      await set('release', '3');
      expect([runs, seen()?.state]).toEqual([expected, 'applying']);
    },
  );
});
