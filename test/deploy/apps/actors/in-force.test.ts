/**
 * Whole nodes that configure a small machine: a package, a file, and a service that keeps what it read at its
 * restart.
 */

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { storedApp } from '../../../../src/deploy/apps/actors/app-values.ts';
import type { HealthRecords } from '../../../../src/deploy/apps/actors/health-records.ts';
import { appsName } from '../../../../src/deploy/apps/machine/app-events.ts';
import { actorOfApp } from '../../../../src/deploy/apps/machine/apps-machine.ts';
import { type AppAsk, type AppDefinition, afterRestore } from '../../../../src/deploy/apps/rules/index.ts';
import { showApp } from '../../../../src/deploy/operate/local/app-views.ts';
import { formatTimestamp } from '../../../../src/node/protocol/index.ts';
import type { SimulatedHooks } from '../../../../src/simulation/world/simulated-hooks.ts';
import { problemsOf, rollout, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const minuteMs = 60_000;
const target = '/etc/web.conf';
const commandOf = (...command: string[]) => ({ command, timeout_ms: 60 * minuteMs, working_directory: null });
const confirm = { command: commandOf('health'), link: false, for_ms: 0, within_ms: 5_000 };
const restart = { unit: 'web', action: 'restart', timeout_ms: 1_000 } as const;
const web = (change: Partial<AppDefinition> = {}) =>
  appOf('web', {
    params: [paramOf('release')],
    follow: { release: 'release' },
    render: [{ target, template: '{{release}}', template_file: null, mode: null }],
    prepare: commandOf('apt', 'one'),
    on_change: commandOf('restart'),
    confirm,
    ...change,
  });

let grove: TestGrove;
let leader: TestNode;
let member: TestNode;
let directory: string;
let machine: {
  installed: string;
  /** The program and the release of the service. */
  runs: string;
  /** The commands that have run, but health checks. */
  ran: string[];
  /** Decides each health check, beside the word `bad` in what runs. */
  isUp: () => boolean;
  /** How a command ends, by its text, where that is not at once and well. */
  manners: { [command: string]: ReturnType<SimulatedHooks['manner']> };
};

function behave(hooks: SimulatedHooks): void {
  hooks.manner = ({ command, environment: { PARAM_RELEASE } }) => {
    const behaviour = machine.manners[command.join(' ')];
    if (command[0] === 'health')
      return behaviour ?? { exitCode: Number(!machine.isUp() || machine.runs.includes('bad')) };
    if (command[0] === 'apt') machine.installed = command[1] ?? '';
    if (command[0] === 'restart') machine.runs = `${machine.installed} ${PARAM_RELEASE}`;
    machine.ran.push(command[0] === 'restart' ? machine.runs : command.join(' '));
    return behaviour ?? { exitCode: Number(command[0] === 'restart' && machine.installed === 'crashing') };
  };
}

beforeEach(async () => {
  machine = { installed: '', runs: '', ran: [], isUp: () => true, manners: {} };
  grove = new TestGrove();
  directory = grove.directory();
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
  const answer = member.askApp('web', wanted);
  grove.advance(thenMs);
  expect(await answer).toMatchObject({ ok: true });
}

const apply = (change: Partial<AppDefinition> = {}, thenMs = 1_000) =>
  ask({ what: 'apply', definition: web(change) }, thenMs);

/** The app works, and nothing of that is in `machine.ran`. */
async function begin(change: Partial<AppDefinition> = {}): Promise<void> {
  await apply(change, 5_000);
  machine.ran = [];
}

async function retryFromLeader(thenMs = 5_000): Promise<void> {
  await leader.change({ kind: 'retry', scope: {} });
  grove.advance(thenMs);
}

async function reboot(): Promise<void> {
  const { files } = member.hooks;
  await member.crash();
  const prepare = (hooks: SimulatedHooks) => {
    hooks.files = files;
    behave(hooks);
  };
  member = grove.node(2, { directory, prepare });
}

const stateOfMember = () => rollout(leader).members.find(({ is_self }) => !is_self)?.state;
const problems = () => problemsOf(member).map(({ code }) => code);
const health = () => member.system.healthRecords.healthOf('web');
const phase = () =>
  member.system.supervisor.system.get(appsName).getSnapshot().children['app.web'].getSnapshot().value;

// g[verify change.undo-judged]
describe('an undo', () => {
  it('that leaves the service dead is failing, also with the good value published again, until it passes', async () => {
    await begin();
    machine.isUp = () => false;
    await publish('converts the data', 10_500);
    expect([phase(), problems(), member.eventsOfType('AppRolledBack')]).toEqual([
      'undoing',
      ['app-failing'],
      [],
    ]);
    grove.advance(minuteMs);
    expect(machine.ran.slice(0, 4)).toEqual(['one converts the data', 'one good', 'one good', 'one good']);
    await publish('good', 2 * minuteMs);
    expect(stateOfMember()).toBe('failing');
    machine.isUp = () => true;
    grove.advance(6 * minuteMs);
    expect([phase(), stateOfMember()]).toEqual(['settled', 'up-to-date']);
  });

  it('is checked also when a required value of the last good state is unknown', async () => {
    await begin({ user: 'www' });
    await leader.set('zone', 'north');
    machine.isUp = () => false;
    const params = [paramOf('release'), paramOf('zone', { required: true })];
    await apply({ user: 'web', params, follow: { release: 'release', zone: 'zone' } }, minuteMs);
    expect([problems(), member.eventsOfType('AppRolledBack')]).toEqual([['app-failing'], []]);
    machine.isUp = () => true;
    grove.advance(6 * minuteMs);
    expect(phase()).toBe('undone');
  });

  it('is reported before its probation ends, and the good value waits for that without a restart', async () => {
    await apply({ confirm: { ...confirm, for_ms: 20_000, within_ms: 30_000 } }, 25_000);
    await publish('bad', 35_000);
    expect([phase(), stateOfMember()]).toEqual(['undoing', 'failing']);
    machine.ran = [];
    await publish('good', 5_000);
    expect(stateOfMember()).not.toBe('up-to-date');
    grove.advance(20_000);
    expect([machine.ran, stateOfMember(), member.eventsOfType('AppRolledBack').length]).toEqual([
      [],
      'up-to-date',
      1,
    ]);
  });
});

// g[verify change.repair]
it('a repair that has only files to write is failing until a health check passes', async () => {
  await begin({ on_change: null });
  machine.isUp = () => false;
  member.hooks.files.write(target, 'by hand');
  member.hooks.wrote(target);
  grove.advance(minuteMs);
  expect([member.hooks.files.text(target), stateOfMember()]).toEqual(['good', 'failing']);
  machine.isUp = () => true;
  grove.advance(minuteMs);
  expect(stateOfMember()).toBe('up-to-date');
});

// g[verify change.undo-prepare]
describe('the last good prepare', () => {
  beforeEach(() => begin());

  it.each(['bad', 'crashing'])(
    'takes the place of a %s program, after the files are back',
    async (program) => {
      await apply({ prepare: commandOf('apt', program) }, 10 * minuteMs);
      const withIt = `${program} good`;
      expect(machine.ran).toEqual([`apt ${program}`, withIt, withIt, 'apt one', 'one good']);
      expect([phase(), problems()]).toEqual(['undone', ['app-rolled-back']]);
      await reboot();
      grove.advance(10 * minuteMs);
      expect(machine.ran).toHaveLength(5);
    },
  );

  it('runs again when a check refuses the new program', async () => {
    machine.manners.lint = { exitCode: 1 };
    await apply({ prepare: commandOf('apt', 'two'), check: commandOf('lint') }, 10 * minuteMs);
    expect(machine.ran).toEqual(['apt two', 'lint', 'two good', 'apt one', 'one good']);
  });

  it('is retried while it fails, without a restart each time', async () => {
    machine.manners['apt one'] = { exitCode: 100 };
    await apply({ prepare: commandOf('apt', 'bad') }, 2 * minuteMs);
    expect([new Set(machine.ran.slice(3)), stateOfMember(), problems()]).toEqual([
      new Set(['apt one']),
      'failing',
      ['app-failing'],
    ]);
    machine.manners = {};
    grove.advance(6 * minuteMs);
    expect([machine.runs, phase()]).toEqual(['one good', 'undone']);
  });

  it('does not restart the service at each try when the grove has gone back and it still fails', async () => {
    machine.manners['apt one'] = { exitCode: 100 };
    await apply({ prepare: commandOf('apt', 'bad') }, minuteMs);
    await apply({}, 10 * minuteMs);
    expect([new Set(machine.ran.slice(3)), phase(), stateOfMember()]).toEqual([
      new Set(['apt one']),
      'settled',
      'failing',
    ]);
  });

  it('runs when the definition goes back after a prepare that failed halfway', async () => {
    machine.manners['apt half'] = { exitCode: 1 };
    await apply({ prepare: commandOf('apt', 'half') });
    await apply();
    expect([machine.runs, machine.installed, problems()]).toEqual(['one good', 'one', []]);
  });

  it('is the one that a restored machine gets while a change is undone', async () => {
    await apply({ prepare: commandOf('apt', 'bad') }, minuteMs);
    for (const row of member.store.apps.apps()) member.store.apps.changeSafety('web', afterRestore(row));
    machine.ran = [];
    await reboot();
    grove.advance(minuteMs);
    expect([machine.ran, phase()]).toEqual([['apt one', 'one good'], 'undone']);
  });
});

// g[verify change.beside-prepare]
describe('while a newer prepare fails', () => {
  const others = () => machine.ran.filter((command) => command !== 'fetch');
  beforeEach(async () => {
    await begin({ confirm: { ...confirm, every_ms: minuteMs } });
    machine.manners.fetch = { exitCode: 100 };
    await apply({ prepare: commandOf('fetch'), on_change: commandOf('restart', 'new') }, 3 * minuteMs);
  });

  it('the last good state is repaired without any prepare, and the newer definition is applied later', () => {
    expect(others()).toEqual([]);
    member.hooks.files.write(target, 'by hand');
    grove.advance(2 * minuteMs);
    expect([machine.ran.at(-1), phase(), problems()]).toEqual(['one good', 'settled', ['app-failing']]);
    machine.manners = {};
    grove.advance(6 * minuteMs);
    expect([others(), problems()]).toEqual([['one good', 'one good'], []]);
  });

  it('a failing repair does not block the newer definition', () => {
    machine.manners.restart = { exitCode: 1 };
    member.hooks.files.write(target, 'by hand');
    grove.advance(30 * minuteMs);
    expect(others()).toEqual(['one good', 'one good', 'one good']);
    machine.manners.fetch = { exitCode: 0 };
    grove.advance(6 * minuteMs);
    expect(problems()).toEqual([]);
  });

  it('the health check goes on', () => {
    machine.isUp = () => false;
    grove.advance(10 * minuteMs);
    expect(health()).toBe('unhealthy');
  });
});

// g[verify apps.prepare] g[verify retry.unhealthy]
describe.each([
  ['the leader', () => retryFromLeader()],
  ['an operator on site', () => ask({ what: 'retry' }, 5_000)],
])('a retry by %s', (_who, retry) => {
  it('runs prepare again for an app that fails, and not for one that works', async () => {
    await begin();
    await retry();
    await publish('bad', minuteMs);
    await retry();
    expect(machine.ran.slice(0, 4)).toEqual(['one bad', 'one good', 'apt one', 'one bad']);
  });

  it('runs prepare again for an app that is unhealthy', async () => {
    await begin({ confirm: { ...confirm, every_ms: 1_000 } });
    machine.isUp = () => machine.ran.length > 0;
    grove.advance(5_000);
    await retry();
    expect([machine.ran, health()]).toEqual([['apt one', 'one good'], 'healthy']);
  });

  // g[verify apps.prepare-superseded]
  it('ends a prepare that hangs', async () => {
    machine.manners['apt one'] = { ms: 50 * minuteMs };
    await apply();
    machine.manners = {};
    await retry();
    expect([machine.ran, problems()]).toEqual([['apt one', 'apt one', 'one good'], []]);
  });
});

// g[verify apps.prepare-superseded]
it('a prepare that hangs is ended by another definition only, and the next app then gets its turn', async () => {
  const prepare = commandOf('apt', 'hangs');
  machine.manners['apt hangs'] = { ms: 50 * minuteMs };
  await apply({ prepare });
  await create(member, appOf('db', { prepare: commandOf('mkdir') }));
  await publish('better');
  const same = await member.askApp('web', { what: 'apply', definition: web({ prepare }) });
  expect([same, machine.ran]).toMatchObject([{ reason: { code: 'operation_in_progress' } }, ['apt hangs']]);
  await apply({}, 5_000);
  expect([machine.ran, problems()]).toEqual([['apt hangs', 'mkdir', 'apt one', 'one better'], []]);
});

// g[verify change.first-retried]
describe('an app that has never worked', () => {
  const tries = () => machine.ran.filter((run) => run === 'one good').length;

  beforeEach(() => {
    machine.isUp = () => false;
  });

  it('is tried again with growing pauses, over a reboot too, and is failing until it works', async () => {
    await apply({}, 10_000);
    for (let look = 0; look < 100; look += 1) {
      expect(stateOfMember()).toBe('failing');
      grove.advance(3_000);
    }
    expect(tries()).toBe(7);
    await reboot();
    machine.isUp = () => true;
    grove.advance(6 * minuteMs);
    expect([member.hooks.files.text(target), stateOfMember()]).toEqual(['good', 'up-to-date']);
  });

  it.each(['on_change', 'prepare'])('begins its back-off anew with another %s', async (field) => {
    await apply({}, 4 * minuteMs);
    machine.ran.length = 0;
    await apply({ [field]: commandOf(field === 'prepare' ? 'mkdir' : 'restart', 'now') }, 10_000);
    expect(tries()).toBe(2);
  });

  it('is tried again after exit code 79 if it carries no files, and claims no last good values', async () => {
    const { hooks } = member;
    const { manner: behaviour } = hooks;
    hooks.manner = (run) => ({
      ...behaviour(run),
      ...(hooks.files.text(target) === 'good' && { exitCode: 79 }),
    });
    await apply({}, 10_000);
    expect([tries(), phase()]).toEqual([2, 'undone']);
    expect(JSON.stringify(problemsOf(member))).toContain(
      'It has never worked here, and tries again by itself',
    );
  });

  it('is tried again although its undo fails, because its command needs the file', async () => {
    const { hooks } = member;
    const { manner: behaviour } = hooks;
    hooks.manner = (run) =>
      run.command[0] === 'restart' && hooks.files.text(target) === null ? { exitCode: 1 } : behaviour(run);
    await apply({}, 10_000);
    expect([tries(), phase(), stateOfMember()]).toEqual([2, 'probation', 'failing']);
    machine.isUp = () => true;
    grove.advance(minuteMs);
    expect([hooks.files.text(target), stateOfMember()]).toEqual(['good', 'up-to-date']);
  });

  it('is tried again after a restore, although its undo would fail', async () => {
    await apply({}, 7_000);
    const { apps } = member.store;
    apps.changeSafety('web', afterRestore(storedApp(member, 'web')));
    await reboot();
    const { hooks } = member;
    const { manner: behaviour } = hooks;
    hooks.manner = (run) =>
      run.command[0] === 'restart' && hooks.files.text(target) === null ? { exitCode: 1 } : behaviour(run);
    machine.isUp = () => true;
    grove.advance(minuteMs);
    expect([phase(), stateOfMember()]).toEqual(['settled', 'up-to-date']);
  });

  it('is tried three more times when it may cut the machine off', async () => {
    await apply({ confirm: { ...confirm, link: true } }, 60 * minuteMs);
    expect([tries(), phase()]).toEqual([4, 'undone']);
  });

  it('is not tried again after an operator has cancelled it', async () => {
    await apply();
    await ask({ what: 'cancel' }, 60 * minuteMs);
    expect(tries()).toBe(1);
  });
});

// g[verify actuation.held]
describe('a command that reboots the machine', () => {
  /** Reboots shortly after each run of `restart`, and returns how often. */
  async function boots(): Promise<number> {
    let count = 0;
    for (let seconds = 0; seconds < 600 && count < 10; seconds += 1) {
      grove.advance(1_000);
      if (machine.ran.splice(0).every((run) => run.startsWith('apt'))) continue;
      await reboot();
      count += 1;
    }
    return count;
  }

  it.each([
    ['is still running', { ms: 10 * minuteMs }, 5],
    ['is ended by the shutdown', { exitCode: 143 }, 5],
    ['fails before the shutdown', { exitCode: 1 }, 3],
    ['ends well before the shutdown', {}, 4],
  ])('and %s stops the app, also in its undo, until a retry', async (_how, behaviour, count) => {
    await begin();
    machine.manners.restart = behaviour;
    machine.isUp = () => false;
    await publish('reboots', 0);
    expect([await boots(), phase(), stateOfMember()]).toEqual([count, 'stopped', 'failing']);
    expect(problemsOf(member)).toMatchObject([
      { code: 'app-held', message: expect.stringContaining('3 times while the undo (restart) ran') },
    ]);
    machine.manners = {};
    machine.isUp = () => true;
    await retryFromLeader(minuteMs);
    expect([machine.runs, stateOfMember()]).toEqual(['one reboots', 'up-to-date']);
  });

  it('stays stopped when its definition is applied again, as at every start of a node with `apps_dir`', async () => {
    await begin();
    machine.manners.restart = { ms: 10 * minuteMs };
    await ask({ what: 'run' }, 0);
    await boots();
    await apply({}, minuteMs);
    expect([machine.ran, phase()]).toEqual([[], 'stopped']);
  });

  const { confirm: _confirm, ...unjudged } = web();

  it.each([
    ['is not judged', unjudged],
    ['is undone by its own command', web()],
    ['is undone by another command', web({ on_first_undo: commandOf('apt', 'none') })],
  ])('and then fails stops a new app that %s', async (_how, definition) => {
    machine.manners.restart = { exitCode: 1 };
    await ask({ what: 'apply', definition }, 0);
    expect([(await boots()) <= 4, problems()]).toEqual([true, ['app-held']]);
  });

  it('stops a repair too', async () => {
    await begin();
    machine.manners.restart = { ms: 10 * minuteMs };
    await ask({ what: 'run' }, 0);
    expect([await boots(), problems()]).toEqual([3, ['app-held']]);
  });

  it('does not stop an undo whose tries are only met by a reboot now and then', async () => {
    await begin();
    machine.manners.health = { ms: minuteMs, exitCode: 1 };
    await publish('other');
    for (let night = 0; night < 4; night += 1) {
      grove.advance(45 * minuteMs);
      await reboot();
    }
    machine.manners = {};
    grove.advance(6 * minuteMs);
    expect(phase()).toBe('undone');
  });
});

// g[verify change.try-later]
describe('a command that exits with 75', () => {
  const failDownload = () => {
    behave(member.hooks);
    const { manner: behaviour } = member.hooks;
    member.hooks.manner = (run) => ({
      ...behaviour(run),
      ...(run.environment.PARAM_RELEASE === 'new' && { exitCode: 75 }),
    });
  };
  const tries = () => machine.ran.filter((run) => run === 'one new').length;

  it('is tried again with growing pauses, also with a link probe and over a reboot, while the last good state runs', async () => {
    await begin({ confirm: { ...confirm, link: true } });
    failDownload();
    await publish('new', 5 * minuteMs);
    expect([tries(), machine.runs, member.hooks.files.text(target), stateOfMember()]).toEqual([
      7,
      'one good',
      'good',
      'failing',
    ]);
    await reboot();
    grove.advance(6 * minuteMs);
    expect([machine.runs, stateOfMember()]).toEqual(['one new', 'up-to-date']);
  });

  it('restarts the unit for its undo only when that has started with the new files', async () => {
    let starts = 0;
    member.hooks.invocation = () => `${starts}`;
    await begin({ restart });
    failDownload();
    await publish('new', 2 * minuteMs);
    expect([tries(), member.hooks.restarted.length]).toEqual([5, 1]);
    member.hooks.invocation = () => `${starts++}`;
    grove.advance(minuteMs);
    expect([tries(), member.hooks.restarted.length]).toEqual([6, 2]);
  });

  it('is no reason to publish another value', async () => {
    await begin();
    failDownload();
    await publish('new', 100_000);
    for (const words of [problemsOf(member), rollout(leader)].map((answer) => JSON.stringify(answer))) {
      expect(words).toContain('tries again by itself');
      expect(words).not.toContain('another value');
    }
  });

  it('is not retried after the grove returns to the good value', async () => {
    await begin();
    failDownload();
    await publish('new');
    await publish('good', 10 * minuteMs);
    expect([tries(), stateOfMember()]).toEqual([1, 'up-to-date']);
  });

  it('stops the app when it also reboots the machine each time', async () => {
    await begin();
    failDownload();
    await publish('new', 0);
    for (let seconds = 0, boots = 0; seconds < 300; seconds += 1) {
      grove.advance(1_000);
      if (tries() === boots) continue;
      boots += 1;
      await reboot();
      failDownload();
    }
    expect([tries(), machine.runs, problems()]).toEqual([3, 'one good', ['app-held']]);
  });

  it('makes the change bad when it is the health check', async () => {
    await begin();
    machine.manners.health = { exitCode: 75 };
    await publish('new', 6_000);
    machine.manners = {};
    grove.advance(10 * minuteMs);
    expect([tries(), machine.runs]).toEqual([1, 'one good']);
  });
});

// g[verify actuation.exited]
describe('a stop during the flush after a command', () => {
  const user = 'root';
  const slowDisk = () => vi.spyOn(member.hooks, 'flushDisks').mockReturnValue(() => {});
  const start = async () => {
    await reboot();
    grove.advance(minuteMs);
  };

  it.each([
    ['new', ['one new'], 'up-to-date'],
    ['bad', ['one bad', 'one good'], 'failing'],
  ])(
    'does not repeat the change to a %s value, whose probation follows the start',
    async (value, ran, state) => {
      await begin({ user });
      slowDisk();
      await publish(value);
      await start();
      expect([machine.ran, stateOfMember()]).toEqual([ran, state]);
    },
  );

  it('does not repeat an undo', async () => {
    await begin({ user });
    await publish('bad');
    slowDisk();
    grove.advance(10_000);
    await start();
    expect([machine.ran, phase()]).toEqual([['one bad', 'one good'], 'undone']);
  });

  it('does not repeat prepare, also when the shutdown has ended the flush first', async () => {
    await begin();
    slowDisk().mockImplementation((_request, done) => {
      done({ ok: false, failure: { kind: 'file', message: 'sync was ended by SIGTERM' } });
      return () => {};
    });
    await apply({ prepare: commandOf('apt', 'two') });
    await start();
    expect([machine.ran, stateOfMember()]).toEqual([['apt two', 'two good'], 'up-to-date']);
  });

  it.each([
    [1_000, ['one new'], 'up-to-date'],
    [6_000, ['one new', 'one good'], 'failing'],
  ])(
    'makes up for a restart that was refused %i ms before, if that is within five seconds',
    async (ms, ran, state) => {
      await begin({ user, restart });
      vi.spyOn(member.hooks, 'restartUnit').mockImplementationOnce((_request, done) => {
        done({ ok: false, failure: { kind: 'exit', message: 'the transaction is destructive' } });
        return () => {};
      });
      await publish('new', ms);
      const { restarted } = member.hooks;
      await start();
      const restarts = restarted.length + member.hooks.restarted.length;
      expect([machine.ran, restarts, stateOfMember()]).toEqual([ran, 2, state]);
    },
  );

  it.each([
    [0, ['one new']],
    [1, ['one new', 'one new']],
  ])('waits for a command that exits a moment later with %i, and undoes nothing', async (exitCode, ran) => {
    await begin();
    machine.manners.restart = { exitCode, ms: 1_200 };
    await publish('new');
    let hasWaited = false;
    void member.system.awaitCommands().then(() => {
      hasWaited = true;
    });
    for (let steps = 0; steps < 10 && !(await Promise.resolve().then(() => hasWaited)); steps += 1)
      grove.advance(100);
    machine.manners = {};
    await start();
    expect([machine.ran, stateOfMember()]).toEqual([ran, 'up-to-date']);
  });

  it('still restarts the unit, and runs the command for the next value', async () => {
    await begin({ user, restart });
    slowDisk();
    await publish('new');
    await reboot();
    const restarts = vi.spyOn(member.hooks, 'restartUnit');
    grove.advance(minuteMs);
    expect([machine.ran, restarts.mock.calls.length, stateOfMember()]).toEqual([
      ['one new'],
      1,
      'up-to-date',
    ]);
    await publish('newer');
    expect(machine.runs).toBe('one newer');
  });
});

it('`apps show` says since when the state and the health last', async () => {
  const now = () => formatTimestamp(member.clock.now());
  const shown = () => {
    const view = showApp({ ...member, ownFingerprint: member.fingerprint }, 'web');
    return view.ok ? view.value : null;
  };
  await begin({ confirm: { ...confirm, every_ms: 1_000 } });
  const healthySince = shown()?.health_since;
  grove.advance(10 * minuteMs);
  expect([healthySince, shown()?.health_since === now()]).toEqual([shown()?.health_since, false]);
  machine.manners.restart = { exitCode: 1 };
  const failedAt = now();
  await ask({ what: 'run' }, 10 * minuteMs);
  expect(shown()).toMatchObject({ state: 'retrying', since: failedAt, health_since: expect.any(String) });
  const heldAt = now();
  await ask({ what: 'hold', lastGood: false, forMs: null }, minuteMs);
  expect(shown()).toMatchObject({ state: 'held', since: heldAt });
});

// g[verify report.health]
describe('the health of an app', () => {
  const watched = (every_ms: number) => ({ confirm: { ...confirm, within_ms: minuteMs, every_ms } });

  it('is unhealthy for good when two of three checks fail', async () => {
    await begin(watched(1_000));
    let checks = 0;
    machine.isUp = () => ++checks % 3 === 0;
    grove.advance(minuteMs);
    expect([health(), member.eventsOfType('AppUnhealthy').length, member.eventsOfType('AppHealthy')]).toEqual(
      ['unhealthy', 1, []],
    );
  });

  it('is unknown after a reboot, and known within the time of a probation however rare the checks are', async () => {
    await begin(watched(60 * minuteMs));
    await reboot();
    grove.advance(3_000);
    expect(health()).toBe('healthy');
    machine.isUp = () => false;
    await reboot();
    grove.advance(minuteMs - 1_000);
    expect(health()).toBe('unchecked');
    grove.advance(2_000);
    expect(health()).toBe('unhealthy');
  });

  it('is not judged while a long change runs, and is in its chart for the inspector', async () => {
    await begin(watched(1_000));
    machine.manners.restart = { ms: minuteMs };
    await publish('new', 2 * minuteMs);
    const { checks } = actorOfApp(member.system.supervisor.system, 'web')?.getSnapshot().context ?? {};
    expect([member.eventsOfType('AppUnhealthy'), checks]).toEqual([
      [],
      { health: 'healthy', recentFailures: 0 },
    ]);
  });

  // g[verify actuation.isolated]
  it('is checked again after a mistake in its actor, and nothing else runs', async () => {
    await begin(watched(1_000));
    vi.spyOn(member.system.healthRecords as HealthRecords, 'post').mockImplementationOnce(() => {
      throw new TypeError('a mistake');
    });
    grove.advance(1_000);
    expect([health(), member.failedActors]).toEqual([
      'unchecked',
      [{ actor: 'app.web.health', error: 'TypeError', stack: expect.any(Array) }],
    ]);
    grove.advance(5_000);
    expect([health(), machine.ran, member.failures]).toEqual(['healthy', [], []]);
  });

  it('lapses while a hold keeps the checks from running', async () => {
    await begin(watched(1_000));
    await ask({ what: 'hold', forMs: null, lastGood: false }, 2 * minuteMs);
    expect(health()).toBe('unchecked');
    await ask({ what: 'resume' }, 3_000);
    expect(health()).toBe('healthy');
  });

  // g[verify report.check-bounded]
  it('is unhealthy after a few intervals when its check hangs, and healthy when the check is only slow', async () => {
    await begin(watched(1_000));
    machine.manners.health = { ms: 50 * minuteMs };
    grove.advance(13_000);
    expect(problemsOf(member)).toMatchObject([
      { code: 'app-unhealthy', message: expect.stringContaining('longer than 3 s') },
    ]);
    expect(member.store.apps.operations('web', 1)[0]?.checks?.at(-1)).toMatchObject({ passed: false });
    machine.manners.health = { ms: 20_000 };
    grove.advance(10 * minuteMs);
    expect([health(), member.eventsOfType('AppUnhealthy').length]).toEqual(['healthy', 1]);
  });
});
