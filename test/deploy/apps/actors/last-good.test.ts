/** Whole nodes whose apps find back to a state that worked, also when a second thing goes wrong. */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { actorOfApp } from '../../../../src/deploy/apps/machine/apps-machine.ts';
import { type AppAsk, type AppDefinition, afterRestore } from '../../../../src/deploy/apps/rules/index.ts';
import { showApp } from '../../../../src/deploy/operate/local/app-views.ts';
import { StoreError } from '../../../../src/node/store/index.ts';
import type { SimulatedHooks } from '../../../../src/simulation/world/simulated-hooks.ts';
import { problemsOf, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { storedApps } from '../../../support/stored-apps.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const target = '/etc/web.conf';
const commandOf = (name: string) => ({ command: [name], timeout_ms: 600_000, working_directory: null });
const confirm = { command: commandOf('health'), link: false, for_ms: 0, within_ms: 5_000 };
const fileOf = (template: string) => [{ target, template, template_file: null, mode: null }];
const web = (change: Partial<AppDefinition> = {}) =>
  appOf('web', {
    params: [paramOf('release')],
    follow: { release: 'release' },
    render: fileOf('{{release}}'),
    on_change: commandOf('reload'),
    confirm,
    ...change,
  });

let grove: TestGrove;
let leader: TestNode;
let member: TestNode;
let directory: string;
/** The programs that fail now. A value that names a program makes it fail too. */
let failing: Set<string>;

function behave(hooks: SimulatedHooks): void {
  hooks.manner = ({ command: [program = ''], environment: { PARAM_RELEASE = '' } }) => ({
    exitCode: Number(failing.has(program) || PARAM_RELEASE.includes(program)),
    output: `${program} saw ${PARAM_RELEASE}`,
    ms: program === 'apt' ? 2_000 : 1,
  });
}

beforeEach(async () => {
  grove = new TestGrove();
  directory = grove.directory();
  failing = new Set(['misspelt']);
  const nodes = await grove.formed(2, (number) => (number === 2 ? { directory, prepare: behave } : {}));
  [leader, member] = nodes as [TestNode, TestNode];
  await publish('good');
});
afterEach(() => grove.close());

async function publish(value: string, thenMs = 1_000): Promise<void> {
  await leader.set('release', value);
  grove.advance(thenMs);
}

async function ask(wanted: AppAsk, thenMs = 1_000): Promise<void> {
  expect(await member.askApp('web', wanted)).toMatchObject({ ok: true });
  grove.advance(thenMs);
}

const apply = (change: Partial<AppDefinition> = {}, thenMs = 1_000) =>
  ask({ what: 'apply', definition: web(change) }, thenMs);

async function restart({ isNewMachine = false } = {}): Promise<void> {
  const { files } = member.hooks;
  await member.crash();
  member = grove.node(2, {
    directory,
    prepare: (hooks) => {
      if (isNewMachine) hooks.files.write(target, 'factory');
      else hooks.files = files;
      behave(hooks);
    },
  });
}

async function restoreOnNewMachine(): Promise<void> {
  for (const row of member.store.apps.apps()) member.store.apps.changeSafety('web', afterRestore(row));
  member.store.apps.setPendingRun('web', 'run');
  await restart({ isNewMachine: true });
}

/** Returns the function that ends the trial. */
async function tryRelease(value: string) {
  const tryOn = { members: [member.fingerprint], bakeSeconds: 3_600, promotes: false };
  const set = [{ name: 'release', kind: 'text', value }] as const;
  expect(await leader.change({ kind: 'settings', set, tryOn })).toMatchObject({ ok: true });
  const id = leader.seq;
  grove.advance(1_000);
  return async (step: 'abort' | 'promote', thenMs = 200) => {
    expect(await leader.change({ kind: 'trial', id, step })).toMatchObject({ ok: true });
    grove.advance(thenMs);
  };
}

function shown() {
  const view = showApp({ ...member, ownFingerprint: member.fingerprint }, 'web');
  if (!view.ok) throw new Error(view.reason.message);
  return view.value;
}

const state = () => [member.hooks.files.text(target), shown().state];
/** The commands but checks, with the release that each received. */
const ran = () =>
  member.hooks.runs.flatMap(({ command: [program], environment: { PARAM_RELEASE = '-' } }) =>
    program === 'health' || program === 'lint' ? [] : [`${program} ${PARAM_RELEASE}`],
  );

function editFile(thenMs = 1_000): void {
  member.hooks.files.write(target, 'by hand');
  member.hooks.wrote(target);
  grove.advance(thenMs);
}

// g[verify change.undo-retried]
describe('an undo that fails', () => {
  beforeEach(async () => {
    await apply();
    failing.add('reload');
    await publish('other', 40_000);
  });

  it('is tried again with growing pauses, also after a start, until it succeeds', async () => {
    expect(ran()).toEqual(['reload good', 'reload other', ...Array(5).fill('reload good')]);
    expect(problemsOf(member)).toMatchObject([
      { code: 'app-failing', message: expect.stringContaining('and the undo failed') },
    ]);
    await restart();
    grove.advance(1_000);
    failing.clear();
    grove.advance(70_000);
    expect([ran(), state()]).toEqual([
      ['reload good', 'reload good'],
      ['good', 'rolled-back'],
    ]);
  });

  it('gives way to a newer value', async () => {
    failing.clear();
    await publish('better');
    expect(state()).toEqual(['better', 'idle']);
  });

  it.each<AppAsk>([{ what: 'cancel' }, { what: 'hold', lastGood: false, forMs: null }])(
    'rests after $what until it is resumed',
    async (brake) => {
      failing.clear();
      await ask(brake, 100_000);
      expect([ran().length, state()[1]]).toEqual([7, 'held']);
      await ask({ what: 'resume' });
      expect([ran().at(-1), state()]).toEqual(['reload good', ['good', 'rolled-back']]);
    },
  );
});

// g[verify change.last-good]
describe('a bad definition', () => {
  const bad = { on_change: commandOf('misspelt'), render: fileOf('bad {{release}}') };

  it('is undone with the last good one, which also repairs the files afterwards', async () => {
    await apply();
    await apply(bad);
    await restart();
    grove.advance(1_000);
    editFile();
    expect([ran(), state()]).toEqual([['reload good'], ['good', 'rolled-back']]);
    await ask({ what: 'run' });
    expect([ran().slice(1), state()]).toEqual([
      ['misspelt good', 'reload good'],
      ['good', 'rolled-back'],
    ]);
  });

  it('loses no secret that it drops', async () => {
    const params = [paramOf('release'), paramOf('token', { secret: true })];
    const lastToken = () => member.hooks.runs.at(-1)?.environment.PARAM_TOKEN;
    await apply({ params });
    await ask({ what: 'set', name: 'token', value: 'Kereru' });
    await apply(bad);
    expect([state()[1], lastToken()]).toEqual(['rolled-back', 'Kereru']);
    expect(JSON.stringify([member.store.apps.app('web'), shown()])).not.toContain('Kereru');
    await apply({ params });
    expect([state()[1], lastToken()]).toEqual(['idle', 'Kereru']);
  });
});

describe('a definition that ran nothing when it was applied', () => {
  // g[verify change.undo-retried]
  it('takes over an undo that fails at a check which is gone', async () => {
    await apply({ check: commandOf('old-lint') });
    await apply({ check: commandOf('lint') });
    failing.add('old-lint');
    await publish('bad health', 30_000);
    expect([ran().at(-1), state()]).toEqual(['reload good', ['good', 'rolled-back']]);
  });

  // g[verify change.last-good]
  it('does not keep an aborted value in force with its wrong check', async () => {
    await apply();
    const end = await tryRelease('tried');
    await apply({ check: commandOf('misspelt') });
    await end('abort', 10_000);
    expect([ran().findLast((run) => run.startsWith('reload')), state()[0]]).toEqual(['reload good', 'good']);
  });
});

// g[verify change.tried]
it.each([
  ['during', 3_000],
  ['after', 0],
])(
  'a first value whose trial is aborted %s its probation is undone, and can be tried again',
  async (_when, for_ms) => {
    await leader.change({ kind: 'params', set: [], unset: ['release'] });
    grove.advance(1_000);
    const params = [paramOf('release', { required: true })];
    await apply({ params, confirm: { ...confirm, for_ms }, on_first_undo: commandOf('flush') }, 30_000);
    await (await tryRelease('tried'))('abort', 600_000);
    expect([ran(), state()]).toEqual([
      ['reload tried', 'flush -'],
      [null, 'rolled-back'],
    ]);
    await publish('tried', 10_000);
    expect([state(), problemsOf(member)]).toEqual([['tried', 'idle'], []]);
  },
);

// g[verify change.repair]
describe('confirmed values', () => {
  it.each([
    ['an edit', 'health', editFile],
    ['an edit', 'reload', editFile],
    ['a restore', 'health', restoreOnNewMachine],
  ])('are retried after %s while %s fails', async (_what, program, disturb) => {
    await apply();
    failing.add(program);
    await disturb();
    grove.advance(20_000);
    expect([state()[0], problemsOf(member)[0]?.code]).toEqual(['good', 'app-failing']);
    failing.clear();
    grove.advance(20_000);
    expect([state(), member.eventsOfType('AppRolledBack'), problemsOf(member)]).toEqual([
      ['good', 'idle'],
      [],
      [],
    ]);
  });

  it('get the time that a service needs which recovers slowly after each reload', async () => {
    await apply();
    let readyAt = 0;
    member.hooks.manner = ({ command: [program] }) => {
      if (program === 'reload') readyAt = grove.manual.now() + 15_000;
      return { exitCode: Number(program === 'health' && grove.manual.now() < readyAt) };
    };
    editFile(60_000);
    expect(state()).toEqual(['good', 'idle']);
  });

  it.each(['fails health', 'fails lint'])(
    'run on a restored machine whose wanted value %s',
    async (value) => {
      await apply({ prepare: commandOf('mkdir'), check: commandOf('lint') });
      await publish(value, 10_000);
      failing.add('mkdir').add('reload');
      await restoreOnNewMachine();
      grove.advance(10_000);
      failing.clear();
      grove.advance(300_000);
      expect([ran()[0], ran().at(-1), state()[0]]).toEqual(['mkdir -', 'reload good', 'good']);
      expect(shown().last_error).toMatch(/check/);
    },
  );
});

// g[verify change.tried]
describe('a tried value', () => {
  beforeEach(() => apply({ params: [paramOf('release', { required: true })] }));

  it.each([
    ['', () => {}],
    // g[verify change.upgrade]
    [
      ', also when version 0.2.0 had confirmed it',
      () =>
        member.store.apps.changeSafety('web', { phase: { is: 'settled' }, triedParams: [], lastGood: null }),
    ],
  ])('does not come back when the service recovers slowly from its abort%s', async (_how, forget) => {
    const end = await tryRelease('tried');
    forget();
    await restart();
    grove.advance(5_000);
    failing.add('health');
    await end('abort', 20_000);
    failing.clear();
    grove.advance(20_000);
    expect([new Set(ran()), state()]).toEqual([new Set(['reload good']), ['good', 'idle']]);
  });

  it('is the last good one from its promotion on', async () => {
    await (await tryRelease('tried'))('promote');
    await publish('fails reload');
    expect(ran()).toEqual(['reload good', 'reload tried', 'reload fails reload', 'reload tried']);
    expect(state()).toEqual(['tried', 'rolled-back']);
  });

  it('gives way to the last good one when the abort leaves no value that fits', async () => {
    await leader.change({ kind: 'params', set: [], unset: ['release'] });
    await (await tryRelease('tried'))('abort');
    expect([ran(), state()]).toEqual([
      ['reload good', 'reload tried', 'reload good'],
      ['good', 'idle'],
    ]);
  });

  // g[verify change.tried-undone]
  it('is undone at its third failed check while the leader is off, and the member says so', async () => {
    await tryRelease('tried');
    await leader.crash();
    let checks = 0;
    member.hooks.manner = ({ command: [program], environment }) => ({
      exitCode: program === 'health' && environment.PARAM_RELEASE === 'tried' ? ++checks % 2 : 0,
    });
    grove.advance(30_000);
    expect([checks, ran().at(-1), state()]).toEqual([5, 'reload good', ['good', 'rolled-back']]);
    expect(problemsOf(member)).toContainEqual(
      expect.objectContaining({
        code: 'app-rolled-back',
        message: expect.stringContaining('3 times during the trial'),
      }),
    );
    expect(member.store.apps.safety()).toMatchObject([{ undone: { params: ['release'] } }]);
  });

  // g[verify report.undone]
  it('that has failed does not count as followed while the command of its undo runs', async () => {
    await tryRelease('tried');
    await leader.crash();
    member.hooks.manner = ({ command: [program] }) =>
      program === 'health' ? { exitCode: 1 } : { exitCode: 0, ms: 300_000 };
    grove.advance(30_000);
    expect(state()[1]).toBe('undoing');
    expect(storedApps(member.store).apps).toEqual({ followed: 0, waiting: 1, failing: 0 });
  });
});

// g[verify change.spread]
describe('no spread delays', () => {
  const spread = { spread_ms: 7 * 86_400_000 };

  it('an abort', async () => {
    await apply();
    const end = await tryRelease('tried');
    await apply({ ...spread, rest_ms: 3_600_000 });
    await end('abort');
    expect(state()[0]).toBe('good');
  });

  it.each([
    ['a change that the leader takes back', 1_000, 'good'],
    ['a return to the earlier value, unless it comes after twice the spread', 1_300_000, 'bad'],
  ])('%s', async (_what, inForceMs, expected) => {
    await apply();
    await publish('bad', inForceMs);
    await apply({ spread_ms: 600_000 });
    await publish('good');
    expect(state()[0]).toBe(expected);
  });

  it('a restored machine for which a newer value waits', async () => {
    await apply(spread);
    await publish('better');
    expect(state()[0]).toBe('good');
    await restoreOnNewMachine();
    grove.advance(1_000);
    expect(state()[0]).toBe('better');
  });

  it('the first values of a machine whose app ran before it joined', async () => {
    member = grove.node(3, { prepare: behave });
    await apply(spread);
    await ask({ what: 'run' });
    await leader.change({ kind: 'invite', member: member.member });
    await member.join(leader);
    grove.advance(1_000);
    await publish('better', 10_000);
    expect(ran()).toEqual(['reload -', 'reload good']);
  });
});

// g[verify apps.prepare]
describe('prepare', () => {
  const prepare = commandOf('apt');

  it('runs first and without values, and again only when it has changed', async () => {
    await apply({ prepare, check: commandOf('lint') });
    expect([member.hooks.runs.length, member.hooks.rendered]).toEqual([1, []]);
    expect(member.store.apps.safety()).toMatchObject([{ takesMs: 605_000 }]);
    grove.advance(2_000);
    await publish('better');
    await apply({ prepare: commandOf('mkdir') });
    expect(ran()).toEqual(['apt -', 'reload good', 'reload better', 'mkdir -', 'reload better']);
    await restart();
    grove.advance(10_000);
    expect([ran(), state()]).toEqual([[], ['better', 'idle']]);
    expect(member.store.apps.safety()).toMatchObject([{ takesMs: 5_000 }]);
  });

  it('changes nothing while it fails, and is retried', async () => {
    await apply();
    await apply({ prepare: commandOf('misspelt'), render: fileOf('new {{release}}') });
    await publish('better', 10_000);
    expect([state(), problemsOf(member)[0]?.message]).toEqual([
      ['good', 'retrying'],
      expect.stringContaining('prepare exited with 1'),
    ]);
    failing.clear();
    grove.advance(30_000);
    expect([state(), problemsOf(member)]).toEqual([['new better', 'idle'], []]);
  });

  it('runs for one app at a time, also before an installation', async () => {
    await apply({ prepare }, 0);
    await create(member, appOf('www', { prepare, install: commandOf('install') }));
    grove.advance(1_000);
    expect(ran()).toEqual(['apt -']);
    grove.advance(10_000);
    expect([ran().sort(), member.store.apps.app('www')?.installed]).toEqual([
      ['apt -', 'apt -', 'reload good'],
      false,
    ]);
  });
});

it('an undone app shows the value that it runs with, and each check with its own output', async () => {
  await apply({ check: commandOf('lint') });
  expect(shown().params[0]).not.toHaveProperty('runs_with');
  await publish('bad health', 10_000);
  expect(shown().params).toMatchObject([{ value: 'bad health', runs_with: 'good' }]);
  expect(shown().operations.slice(0, 2)).toMatchObject([
    {
      reason: 'undo',
      output: 'health saw bad healthlint saw goodreload saw good',
      own_output: 'reload saw good',
      checks: [
        { name: 'check', output: 'lint saw good' },
        { name: 'health check', output: 'health saw good' },
      ],
    },
    {
      output: 'lint saw bad healthreload saw bad health',
      own_output: 'reload saw bad health',
      checks: [
        { name: 'check', state: 'passed', output: 'lint saw bad health' },
        { name: 'health check', state: 'failed', exit_code: 1, output: 'health saw bad health' },
      ],
    },
  ]);
});

// g[verify apps.phase]
describe('the phase of an app', () => {
  const checked = { check: commandOf('lint') };
  const phase = () => actorOfApp(member.system.supervisor.system, 'web')?.getSnapshot().value;
  const fillDisk = () =>
    vi.spyOn(member.store.apps, 'changeSafety').mockImplementation(() => {
      throw new StoreError('disk_full', 'the disk is full');
    });
  const hang = () => {
    member.hooks.manner = () => ({ ms: 60_000 });
  };
  const fail = () => failing.add('reload');
  const refuse = () => publish('lint');
  const promote = async () => {
    const end = await tryRelease('new');
    fillDisk();
    await end('promote');
  };

  beforeEach(() => apply(checked));

  it.each<[string, (() => unknown)[], string, string]>([
    ['changing', [hang, () => publish('new')], 'new', 'settled'],
    ['repairing', [fail, editFile], 'good', 'settled'],
    ['probation', [() => publish('health')], 'good', 'undone'],
    ['baking', [() => tryRelease('new')], 'new', 'baking'],
    ['promoted', [promote], 'new', 'settled'],
    ['undoing', [fail, () => publish('new')], 'good', 'undone'],
    ['undone', [() => publish('reload')], 'good', 'undone'],
    ['mending', [refuse, hang, editFile], 'good', 'settled'],
    ['stopped', [refuse, () => ask({ what: 'cancel' })], 'good', 'stopped'],
  ])('goes on after a start in %s', async (before, steps, text, after) => {
    for (const step of steps) {
      await step();
      grove.advance(100);
    }
    expect(phase()).toBe(before);
    failing.clear();
    await restart();
    grove.advance(20_000);
    expect([state()[0], phase()]).toEqual([text, after]);
  });

  it('is that of a trial also without a probation, so that an abort brings the last good value back', async () => {
    await ask({ what: 'remove' });
    const { confirm: _confirm, ...definition } = web();
    await ask({ what: 'apply', definition });
    const end = await tryRelease('new');
    expect([phase(), state()[0]]).toEqual(['baking', 'new']);
    await end('abort');
    expect(state()).toEqual(['good', 'idle']);
  });

  it('stays while the disk refuses the next one', async () => {
    await publish('health');
    const full = fillDisk();
    grove.advance(30_000);
    expect([phase(), state()[0]]).toEqual(['probation', 'health']);
    full.mockRestore();
    grove.advance(15_000);
    expect([phase(), state()[0]]).toEqual(['undone', 'good']);
  });

  it('is not stored without an arrow: the actor is replaced, and begins in the stored phase', async () => {
    member.store.apps.changeSafety('web', { phase: { is: 'promoted' } });
    await publish('new');
    expect([state()[0], member.warnings.splice(0), member.failedActors]).toEqual([
      'good',
      ['a step of an app has no arrow in its chart', 'an actor failed'],
      [
        {
          actor: 'app.web',
          error: 'Error',
          stack: expect.arrayContaining([expect.stringContaining('checkedArrows')]),
        },
      ],
    ]);
    grove.advance(10_000);
    expect(state()).toEqual(['new', 'idle']);
  });

  it('is settled again when an edited file is repaired while a value is refused', async () => {
    await publish('lint', 20_000);
    editFile();
    expect([phase(), state()]).toEqual(['settled', ['good', 'retrying']]);
  });

  it('leaves a repair that lacks its prepare for a new definition', async () => {
    await apply({ prepare: commandOf('fetch') });
    await publish('reload');
    failing.add('fetch');
    await restoreOnNewMachine();
    grove.advance(100_000);
    await apply({ prepare: commandOf('unpack'), on_change: commandOf('start') });
    expect(state()).toEqual(['reload', 'idle']);
  });

  it('leads to an undo when an unconfirmed change lacks a required value', async () => {
    await publish('health');
    await apply({
      prepare: commandOf('apt'),
      params: [paramOf('release'), paramOf('zone', { required: true })],
    });
    await publish('newer', 3_000);
    expect([phase(), state()[0]]).toEqual(['undone', 'good']);
  });

  // g[verify change.remembered]
  it('gives an undone change another try when a template file has changed', async () => {
    await publish('reload');
    const app = actorOfApp(member.system.supervisor.system, 'web');
    app?.send({ type: 'templates.seen', templates: 'edited' });
    grove.advance(1_000);
    expect(ran().filter((run) => run === 'reload reload')).toHaveLength(2);
  });

  it('waits anew for the retry of a first change after a hold', async () => {
    await ask({ what: 'remove' });
    failing.add('health');
    await apply({}, 6_000);
    await ask({ what: 'hold', lastGood: false, forMs: 60_000 });
    failing.clear();
    grove.advance(80_000);
    expect(state()).toEqual(['good', 'idle']);
  });
});
