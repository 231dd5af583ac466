/**
 * Whole nodes, of which one is restored on a new machine. The backup has release 1, and the window is closed
 * at the restore.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { restoreNote } from '../../../../src/deploy/apps/ports/app-notes.ts';
import {
  type AppDefinition,
  type AppFacts,
  afterRun,
  afterWaitForRetry,
  decide,
} from '../../../../src/deploy/apps/rules/index.ts';
import { keepWhatRan, markAppsRestored } from '../../../../src/deploy/apps/store/restored-apps.ts';
import { deployStoreExtension, openDeployStore } from '../../../../src/deploy/store/index.ts';
import { formatTimestamp } from '../../../../src/node/protocol/index.ts';
import { heal } from '../../../../src/node/store/healing/heal.ts';
import { isHealable } from '../../../../src/node/store/healing/recovery-state.ts';
import { type RecoveryState, recoveryStateOf } from '../../../../src/node/store/index.ts';
import { migrationsDirectory } from '../../../../src/node/store/migrate.ts';
import { SimulatedFiles } from '../../../../src/simulation/world/simulated-files.ts';
import {
  SimulatedSigners,
  signedFile,
  signedValue,
} from '../../../../src/simulation/world/simulated-signers.ts';
import {
  NodeClock,
  type NodeOptions,
  problemsOf,
  rollout,
  TestGrove,
  type TestNode,
} from '../../../actors/test-grove.ts';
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
        if (OPERATION === 'on_first_undo') runs.push('undo');
        const fatal = { confirm: 'wrong', check: 'refused', prepare: 'unpackaged', on_first_undo: 'false' }[
          OPERATION ?? ''
        ];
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
  recoveryState,
  keepsFiles = recoveryState !== undefined,
}: {
  keepsFiles?: boolean;
  forMs?: number;
  recoveryState?: RecoveryState;
} = {}): Promise<void> {
  const store = openDeployStore({ directory: ':memory:', image: backup });
  markAppsRestored(store, formatTimestamp(leader.clock.now()));
  if (!keepsFiles) files = new SimulatedFiles();
  if (recoveryState !== undefined) keepWhatRan(store, recoveryState);
  runs = [];
  await startFrom(store.image());
  store.close();
  grove.advance(forMs);
}

function advanceUntil(isReached: () => boolean): void {
  for (let step = 0; step < 1_000 && !isReached(); step += 1) grove.advance(50);
  expect(isReached()).toBe(true);
}
const running = () => site.hooks.files.text('/etc/shop');
const seen = () => rollout(leader).members.find(({ label }) => label === 'node-2');

const interruptions = {
  'a restart': () => startFrom(site.store.image()),
  'a second restore': () => restore({ forMs: 0, recoveryState: recoveryStateOf(site.store) }),
  'a healing': () => {
    const recoveryState = recoveryStateOf(site.store);
    const incident = { at: formatTimestamp(site.clock.now()), salt: '' };
    const healed = isHealable(recoveryState)
      ? heal({ extension: deployStoreExtension, damaged: null, recoveryState, serial: 1, ...incident })
      : null;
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

// g[verify restore.outdated]
it('a restored app runs only the newest version, and undoes a later one to it', async () => {
  await live(['2', '3']);
  await restore();
  await set('release', 'wrong-4');
  await set('quiet-hours', 'always');
  grove.advance(minute);
  expect([runs, running()]).toEqual([['3', 'wrong-4', '3'], '3']);
});

const fourTimes = (...tried: string[]) => [...tried, ...tried, ...tried, ...tried];

// g[verify restore.outdated] g[verify restore.failed]
describe('an app whose backup is outdated', () => {
  it.each([
    ['a window', shop, ['wrong-3']],
    ['no window', anyTime, ['wrong-3']],
    ['on_first_undo', { ...shop, on_first_undo: command('stop') }, ['wrong-3', 'undo']],
  ])(
    'tries a bad release four times and puts the found file back, with %s',
    async (_title, definition, tried) => {
      await live(['2', 'wrong-3'], definition);
      await restore({ keepsFiles: true, forMs: 2 * minute });
      expect([runs.splice(0), running(), seen()?.problems]).toEqual([
        fourTimes(...tried),
        '2',
        ['app-rolled-back'],
      ]);
      await set('release', '4');
      expect([runs, seen()?.state]).toEqual([['4'], 'up-to-date']);
    },
  );

  it('gets those tries although its undo fails, and more at a retry', async () => {
    await live(['wrong-3'], { ...shop, on_first_undo: command('false') });
    await restore({ forMs: 10 * minute });
    expect(runs.splice(0).filter((run) => run !== 'undo')).toEqual(fourTimes('wrong-3'));
    await publish({ kind: 'retry', scope: { app: 'shop' } });
    expect(runs).toContain('wrong-3');
  });

  it.each([
    ['refused-3', 'app-failing'],
    ['UNFIT', 'mapping-incompatible'],
  ])('runs nothing for the release %s, until the grove goes back', async (newest, problem) => {
    await live(['2', newest]);
    await restore();
    await publish({ kind: 'retry', scope: { app: 'shop', restart: true } });
    await set('motto', '!');
    expect([runs, seen()?.problems]).toEqual([[], [problem]]);
    await set('release', '1');
    expect([runs, seen()?.state]).toEqual([['1!'], 'up-to-date']);
  });

  it.each(['key wrong 3', 'key unpackaged 3', 'key licensed 3', 'stranger good 3'])(
    'does not run its definition in place of "%s", until the grove goes back',
    async (newest) => {
      await assign('key good 1');
      backup = site.store.image();
      await assign(newest);
      const problems = seen()?.problems;
      await restore({ forMs: 2 * minute });
      expect([files.text(signedFile), seen()?.problems]).toEqual([null, problems]);
      await assign('key good 1');
      expect([files.text(signedFile), seen()?.state]).toEqual(['key good 1: none', 'up-to-date']);
    },
  );

  it('restarts its unit in each undo, also without files', async () => {
    const restart = { unit: 'shop', action: 'restart', timeout_ms: minute } as const;
    await live(['wrong-3'], { ...anyTime, render: [], restart });
    await restore({ forMs: 2 * minute });
    expect(runs).toEqual(fourTimes('wrong-3'));
    expect(site.hooks.restarted).toHaveLength(2 * runs.length);
  });

  it('may be a signed app that the backup lacks, but not one that is assigned after the restore', async () => {
    backup = site.store.image();
    await restore();
    await assign('key wrong 2');
    grove.advance(minute);
    expect(runs.length).toBeGreaterThan(8);
    await restore({ forMs: 2 * minute });
    expect([runs.length, seen()?.problems]).toEqual([4, ['app-rolled-back']]);
    await assign('key good 3');
    expect([files.text(signedFile), seen()?.state]).toEqual(['key good 3: none', 'up-to-date']);
  });

  it.each(['succeeds', 'fails'])('installs a broken package four times if the undo %s', async (undo) => {
    await live([]);
    let app: AppFacts = {
      ...(site.store.apps.app('shop') as AppFacts),
      definition: { ...shop, packages: ['agent'] },
      hasGoodValues: false,
      restored: { seq: 1, isOutdated: true },
    };
    const plan = {
      map: null,
      values: [],
      generation: app.generation,
      isApplied: false,
      progress: [],
      run: null,
    };
    const plain = { installAgain: false, isLastGood: false, isNewMachine: false, isTakenBack: false };
    const broken = { step: 'prepare', message: 'postinst failed', exitCode: 100 } as const;
    const ending = { attempt: 1, isTouched: true, isCancelled: false, isPackageBroken: true };
    let installs = 0;
    for (let turn = 0; turn < 20; turn += 1) {
      if (app.phase.is === 'undone' && app.phase.retry !== 'never')
        app = { ...app, phase: afterWaitForRetry(app).phase };
      const { run, phase } = decide(app, { ...plain, ask: null, plan, triedParams: [] });
      if (run === null) break;
      if (run === 'prepare') installs += 1;
      const failure = run === 'prepare' || undo === 'fails' ? broken : null;
      app = { ...app, phase: afterRun({ ...app, phase }, { ...ending, run, failure }).phase };
    }
    expect(installs).toBe(4);
  });

  it('takes the values that an abort brings back', async () => {
    await live([], anyTime);
    await tryOut({ name: 'release', kind: 'text', value: '2' });
    const id = leader.seq;
    await restore();
    await publish({ kind: 'trial', id, step: 'abort' });
    expect([runs, seen()?.state]).toEqual([['2', '1'], 'up-to-date']);
  });

  it('does not repair the last good values of a backup with an undone change', async () => {
    await live(['wrong-2'], anyTime);
    backup = site.store.image();
    await set('release', '3');
    await restore();
    expect(runs).toEqual(['3']);
  });

  it.each(Object.entries(interruptions))('stays away from the backup after %s', async (_name, interrupt) => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 0 });
    advanceUntil(() => runs.length > 0);
    await interrupt();
    grove.advance(2 * minute);
    expect([...new Set(runs)]).toEqual(['wrong-3']);
    expect(seen()?.problems).toContain('app-rolled-back');
  });

  it('stays away from the backup in a store that 0.6.0 left while it looked for earlier versions', async () => {
    await live(['2', 'wrong-3']);
    await restore({ forMs: 0 });
    const { at, seq = 0 } = site.store.note(restoreNote) ?? {};
    const greeting = { seq: leader.seq, isLeader: true, atMs: site.clock.now() };
    const catchUp = { seq: leader.seq, lagging: [{ app: 'shop', afterSeq: seq, detours: 0 }] };
    const path = join(grove.directory(), 'grove.db');
    writeFileSync(path, site.store.image());
    const database = new SqliteDatabase(path);
    database
      .prepare("UPDATE grove_notes SET json = ? WHERE name = 'restore'")
      .run(JSON.stringify({ at, seq, greeting, catchUp }));
    database.exec('ALTER TABLE apps DROP COLUMN restored_json');
    database.exec(readFileSync(join(migrationsDirectory(), '0031-restored-apps.sql'), 'utf8'));
    database.close();
    await startFrom(readFileSync(path));
    grove.advance(2 * minute);
    expect(runs).toEqual(fourTimes('wrong-3'));
  });

  it('falls back to the backup if it has confirm.link', async () => {
    const confirm = { command: command('health'), link: true, for_ms: 2_000, within_ms: 4_000 };
    await live(['2', 'wrong-3'], { ...shop, confirm });
    await restore();
    expect([runs, running()]).toEqual([['wrong-3', '1'], '1']);
  });
});

it.each([
  ['was at rest', []],
  ['had undone a change', ['wrong-2']],
])('an app that %s keeps its last good values if only other params are newer', async (_title, releases) => {
  await live(releases, anyTime);
  backup = site.store.image();
  await set('other', 'newer');
  await restore();
  await set('release', 'wrong-3');
  expect(runs).toEqual(['1', 'wrong-3', '1']);
});

// g[verify restore.waits]
describe('the first run of a restored app', () => {
  beforeEach(async () => {
    await live(['2'], anyTime);
    await leader.stop();
    await restore({ forMs: 0 });
  });

  it('waits for a peer, also after a restart or another request, and `status` names the way to start it', async () => {
    grove.advance(60 * minute);
    await interruptions['a restart']();
    await site.askApp('shop', { what: 'apply', definition: anyTime });
    await site.askApp('shop', { what: 'unmap', appParam: 'motto' });
    await site.askApp('shop', { what: 'set', name: 'motto', value: '!' });
    grove.advance(minute);
    expect(runs).toEqual([]);
    const problem = () => problemsOf(site).find(({ code }) => code === 'app-awaits-peer');
    expect(problem()?.message).toContain('apps run shop');
    await site.askApp('shop', { what: 'run' });
    expect(problem()).toBeUndefined();
    grove.advance(minute);
    expect([runs, site.store.apps.app('shop')?.restored]).toEqual([['1!'], undefined]);
  });

  it('waits five minutes for the version of that greeting', () => {
    const { at = '', seq = 0 } = site.store.note(restoreNote) ?? {};
    site.store.keepNotes(
      restoreNote.of({ at, seq, greeting: { seq: seq + 1, isLeader: true, atMs: site.clock.now() } }),
    );
    grove.advance(5 * minute - 1_000);
    expect(runs).toEqual([]);
    grove.advance(3_000);
    expect(runs).toEqual(['1']);
  });
});

// g[verify restore.waits]
it('a restored app with `confirm.link` waits only ten seconds, because the machine may need it to reach a peer', async () => {
  await live(['2'], { ...anyTime, confirm: { command: null, link: true, for_ms: 2_000, within_ms: 4_000 } });
  await leader.stop();
  await restore({ forMs: 9_000 });
  expect(runs).toEqual([]);
  grove.advance(2_000);
  expect(runs).toEqual(['1']);
});
