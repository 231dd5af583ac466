/**
 * Whole nodes with a service that has a database. Release N has the schema N, and its tool refuses a newer
 * database, as Knex does.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { AppDefinition } from '../../../../src/deploy/apps/rules/index.ts';
import { keepWhatRan, markAppsRestored } from '../../../../src/deploy/apps/store/restored-apps.ts';
import { deployStoreExtension, openDeployStore } from '../../../../src/deploy/store/index.ts';
import { formatTimestamp } from '../../../../src/node/protocol/index.ts';
import { heal } from '../../../../src/node/store/healing/heal.ts';
import { isHealable } from '../../../../src/node/store/healing/recovery-state.ts';
import { recoveryStateOf } from '../../../../src/node/store/index.ts';
import { SimulatedFiles } from '../../../../src/simulation/world/simulated-files.ts';
import type { HookBehaviour } from '../../../../src/simulation/world/simulated-hooks.ts';
import {
  SimulatedSigners,
  signedValue,
  titleOf,
} from '../../../../src/simulation/world/simulated-signers.ts';
import { NodeClock, type NodeOptions, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { appOf, paramOf } from './app-fixture.ts';

const target = '/srv/code';
const command = (...words: string[]) => ({ command: words, timeout_ms: 60_000, working_directory: null });

let grove: TestGrove;
let leader: TestNode;
let site: TestNode;
let options: NodeOptions;
let schema: number;
/** The release that the service has read at its last restart. */
let running: string | null;
let steps: string[];
let faults: { [program: string]: HookBehaviour };
let adapt: (definition: AppDefinition, release: string) => AppDefinition;

function definitionOf(release: string): AppDefinition {
  const definition = appOf('site', {
    params: [paramOf('motto')],
    follow: { motto: 'motto' },
    render: [{ target, template: release, template_file: null, mode: null }],
    migrate: command('migrate', release),
    on_change: command('changed', release),
    restart: { unit: 'shop.service', action: 'restart', timeout_ms: 60_000 },
    confirm: { command: command('health'), link: false, for_ms: 0, within_ms: 4_000 },
    rest_ms: 0,
  });
  return adapt(definition, release);
}

function behaviourOf([program = '', release = '']: readonly string[]): HookBehaviour {
  if (program === 'health') return { exitCode: Number(schema === 0 || running?.includes('bad')) };
  steps.push(`${program} ${release}`);
  if (program in faults || program !== 'migrate') return faults[program] ?? {};
  const wanted = Number.parseInt(release, 10);
  schema = Math.max(schema, wanted);
  return { exitCode: Number(schema > wanted) };
}

beforeEach(async () => {
  [grove, schema, running, steps, faults] = [new TestGrove(), 0, null, [], {}];
  adapt = (definition) => definition;
  const files = new SimulatedFiles();
  const signers = new SimulatedSigners();
  signers.trust(['ana', 'ben']);
  const plain = signers.verifier(new NodeClock(grove.manual), () => undefined);
  const offer: typeof plain.offer = (text, done) =>
    plain.offer(text, (answer) => {
      const signed = (answer.ok && answer.value.signed) || expect.unreachable();
      done({ ok: true, value: { ...definitionOf(titleOf(text.value).slice(4)), user: 'root', signed } });
    });
  options = {
    verifier: { ...plain, offer },
    prepare: (hooks) => {
      const restartUnit = hooks.restartUnit.bind(hooks);
      hooks.files = files;
      hooks.manner = (run) => behaviourOf(run.command);
      hooks.restartUnit = (...asked) => {
        running = files.text(target) ?? null;
        steps.push(`restart ${running}`);
        return restartUnit(...asked);
      };
    },
  };
  [leader, site] = (await grove.formed(2, (number) => (number === 2 ? options : {}))) as [TestNode, TestNode];
  await leader.set('motto', 'first');
  grove.advance(1_000);
});
afterEach(() => grove.close());

/** The steps since the last call. */
function stepsWithin(ms = 30_000): readonly string[] {
  grove.advance(ms);
  return steps.splice(0);
}

async function publish(change: Parameters<TestNode['change']>[0], ms?: number) {
  expect(await leader.change(change, { force: true })).toMatchObject({ ok: true });
  return stepsWithin(ms);
}

function deploy(release: string, { key = 'ana', isTried = false, ms = 30_000 } = {}) {
  const set = [
    { name: 'app-site', kind: 'app', value: signedValue(`${key} ${release}`), on: site.fingerprint },
  ] as const;
  const tryOn = { members: [site.fingerprint], bakeSeconds: 3_600, promotes: false };
  return publish({ kind: 'settings', set, ...(isTried && { tryOn }) }, ms);
}

async function apply(release: string, ms?: number) {
  expect(await site.askApp('site', { what: 'apply', definition: definitionOf(release) })).toMatchObject({
    ok: true,
  });
  return stepsWithin(ms);
}

function repair() {
  site.hooks.files.write(target, 'edited');
  site.hooks.wrote(target);
  return stepsWithin();
}

async function startFrom(image: Uint8Array) {
  await site.stop();
  const directory = grove.directory();
  writeFileSync(join(directory, 'grove.db'), image);
  options = { ...options, directory };
  site = grove.node(site.number, options);
  return stepsWithin(60_000);
}

function restore(backup = site.store.image(), { isInPlace = false } = {}) {
  const store = openDeployStore({ directory: ':memory:', image: backup });
  markAppsRestored(store, formatTimestamp(leader.clock.now()));
  if (isInPlace) keepWhatRan(store, recoveryStateOf(site.store));
  const image = store.image();
  store.close();
  return startFrom(image);
}

const retry = () => publish({ kind: 'retry', scope: {} });
const row = () => site.store.apps.app('site');
const plainly = (release: string) => [`changed ${release}`, `restart ${release}`];
const migrating = (release: string) => [`migrate ${release}`, ...plainly(release)];
const withoutConfirm = ({ confirm: _confirm, ...definition }: AppDefinition) => definition;

// g[verify apps.migrate]
describe('migrate', () => {
  it.each([
    ['signed', deploy, true],
    ['signed', deploy, false],
    ['local', apply, true],
    ['local', apply, false],
  ])('of a %s app runs for new definitions only (case %#)', async (_kind, release, confirms) => {
    if (!confirms) adapt = withoutConfirm;
    for (const name of ['1', '2', '3']) expect(await release(name)).toEqual(migrating(name));
    expect(site.hooks.runs[0]?.environment).toMatchObject({ OPERATION: 'migrate', PARAM_MOTTO: 'first' });
    expect(await release('1')).toEqual(plainly('1'));
    expect(repair()).toEqual(plainly('1'));
    await leader.set('motto', 'second');
    expect(stepsWithin()).toEqual(plainly('1'));
  });

  it('runs in each try of a bad release and in no undo, whoever signs the way back', async () => {
    await deploy('1');
    expect(await deploy('2-bad')).toEqual([...migrating('2-bad'), ...plainly('1')]);
    expect(await retry()).toEqual([...migrating('2-bad'), ...plainly('1')]);
    expect(repair()).toEqual(plainly('1'));
    await deploy('3');
    expect(await deploy('1', { key: 'ben' })).toEqual(plainly('1'));
  });

  it('is left out for the last 64 confirmed definitions', async () => {
    for (let release = 1; release <= 65; release += 1) await apply(`${release}`, 500);
    expect(await apply('2')).toEqual(plainly('2'));
    expect(await apply('1')).toEqual(['migrate 1', ...plainly('2')]);
    expect(row()).toMatchObject({ failedStep: 'migrate', lastError: 'migrate exited with 1' });
  });

  it('runs once in a trial, and again for a definition whose trial was aborted', async () => {
    await deploy('1');
    expect(await deploy('2', { isTried: true })).toEqual(migrating('2'));
    expect(repair()).toEqual(plainly('2'));
    expect(await publish({ kind: 'trial', id: leader.seq, step: 'abort' })).toEqual(plainly('1'));
    expect(await deploy('2')).toEqual(migrating('2'));
  });

  it('asks for a later try with exit code 75', async () => {
    await deploy('1');
    faults = { migrate: { exitCode: 75 } };
    expect(await deploy('2')).not.toContain('changed 2');
    faults = {};
    expect(stepsWithin(120_000)).toEqual(migrating('2'));
  });

  it('follows install', async () => {
    adapt = (definition) => ({ ...definition, install: command('install', '1') });
    await apply('1');
    await site.askApp('site', { what: 'install' });
    expect(stepsWithin()).toEqual(['install 1', 'migrate 1']);
  });

  it.each(['migrate', 'changed'])(
    'and on_change both run again when the node stops during %s',
    async (slow) => {
      await startFrom(site.store.image());
      await deploy('1');
      faults = { [slow]: { ms: 50_000 } };
      await deploy('2');
      await site.stop();
      faults = {};
      site = grove.node(site.number, options);
      expect(stepsWithin()).toEqual(migrating('2'));
    },
  );

  it.each([true, false])('only remarks on its failure after a restore (confirm: %s)', async (confirms) => {
    if (!confirms) adapt = withoutConfirm;
    for (const release of ['1', '2', '1']) await deploy(release);
    expect(await restore()).toEqual(migrating('1'));
    expect(site.store.apps.operations('site', 1)).toMatchObject([
      { state: 'succeeded', detail: 'migrate exited with 1' },
    ]);
    expect(repair()).toEqual(plainly('1'));
  });

  it('makes the database on a restored machine whose newest release is undone', async () => {
    for (const release of ['1', '2-bad']) await deploy(release);
    schema = 0;
    expect(await restore()).toEqual(migrating('1'));
    expect(repair()).toEqual(plainly('1'));
  });

  it('mends a confirmed release at retry', async () => {
    await deploy('1');
    schema = 0;
    expect(repair()).not.toContain('migrate 1');
    expect(await retry()).toContain('migrate 1');
    expect(row()?.lastError).toBeNull();
    await leader.set('motto', 'second');
    expect(stepsWithin()).toEqual(plainly('1'));
  });

  it('remembers the confirmed definitions through a restore in place and a healing', async () => {
    await deploy('1');
    const backup = site.store.image();
    for (const release of ['2', '3']) await deploy(release);
    expect(await restore(backup, { isInPlace: true })).toEqual(migrating('3'));
    const recoveryState = recoveryStateOf(site.store);
    const incident = { damaged: null, serial: 1, at: formatTimestamp(site.clock.now()), salt: '' };
    const healed = isHealable(recoveryState)
      ? heal({ extension: deployStoreExtension, ...incident, recoveryState })
      : null;
    expect(await startFrom(healed ?? expect.unreachable())).toEqual(plainly('3'));
    expect(await deploy('2')).toEqual(plainly('2'));
  });
});

describe('an on_change that refuses the newer database', () => {
  const asOnChange = ({ migrate, ...definition }: AppDefinition) => ({
    ...definition,
    on_change: migrate ?? null,
  });
  const butCommand = (all: readonly string[]) => all.filter((step) => !step.startsWith('migrate'));
  beforeEach(() => {
    adapt = asOnChange;
  });

  it('fails the undo, which restarts the service once for each bad release', async () => {
    await deploy('1');
    for (const release of ['2-bad', '3-bad']) {
      expect(butCommand(await deploy(release, { ms: 120_000 }))).toEqual([`restart ${release}`, 'restart 1']);
      expect(row()).toMatchObject({ phase: { is: 'undoing' }, failedStep: 'undo' });
    }
    expect(new Set(await deploy('1'))).toEqual(new Set(['migrate 1']));
  });

  it('does not leave the release of an aborted trial running', async () => {
    await deploy('1');
    await deploy('2', { isTried: true });
    expect(butCommand(await publish({ kind: 'trial', id: leader.seq, step: 'abort' }))).toEqual([
      'restart 1',
    ]);
    expect(row()?.lastError).toContain('on_change exited with 1');
  });

  it('does not keep the service from the program that the last good prepare brings back', async () => {
    adapt = (definition, release) => ({ ...asOnChange(definition), prepare: command('prepare', release) });
    await deploy('1');
    expect(butCommand(await deploy('2-bad')).slice(2)).toEqual(['restart 1', 'prepare 1', 'restart 1']);
  });

  it('lets the undo restart the service only after the check has passed', async () => {
    adapt = (definition, release) => ({ ...asOnChange(definition), check: command(`check-${release}`) });
    await deploy('1');
    faults = { 'check-1': { exitCode: 1 } };
    expect(await deploy('2-bad')).not.toContain('restart 1');
    faults = {};
    expect(stepsWithin(120_000)).toContain('restart 1');
  });
});

describe('an on_change that fails for an outside cause, also in the undo', () => {
  const told = () => site.hooks.restarted.length + site.hooks.signalled.length;

  it.each<Partial<AppDefinition>>([
    {},
    { restart: { unit: 'shop.service', action: 'reload', timeout_ms: 60_000 } },
    { restart: null, signal: { pid_file: '/run/shop.pid', process_name: null, signal: 'SIGHUP' } },
  ])(
    'leaves alone a service that never got the change, until the undo succeeds (case %#)',
    async (fields) => {
      adapt = (definition) => ({ ...definition, ...fields });
      site.hooks.invocation = () => 'first';
      running = '1';
      await deploy('1');
      faults = { changed: { exitCode: 1 } };
      for (const release of ['2', '3']) await deploy(release);
      await retry();
      expect([told(), row()?.failedStep]).toEqual([1, 'undo']);
      faults = {};
      stepsWithin(600_000);
      expect(told()).toBe(2);
    },
  );

  it.each([
    ['has started since', { invocation: () => `${steps.length}` }],
    ['has no known invocation', { invocation: () => null }],
    ['has crashed', { unitStanding: () => (steps.length > 0 ? 'stopped' : 'runs') }],
  ])('restarts a unit that %s', async (_what, unit) => {
    await deploy('1');
    Object.assign(site.hooks, { invocation: () => 'first' }, unit);
    faults = { changed: { exitCode: 1 } };
    expect(await deploy('2')).toContain('restart 1');
  });

  it('tells a service that got an earlier unconfirmed change', async () => {
    site.hooks.invocation = () => 'first';
    await deploy('1');
    await deploy('2-bad', { ms: 1_000 });
    faults = { changed: { exitCode: 1 } };
    expect(await deploy('3')).toContain('restart 1');
  });
});

// g[verify change.remembered]
describe('the abort of a trial that was to mend a bad release', () => {
  const abort = () =>
    publish({ kind: 'trial', id: leader.store.inForce()?.payload.trial?.id ?? 0, step: 'abort' });
  const undone = { phase: { is: 'undone' }, failedStep: 'confirm', triedParams: [] };

  it.each([
    ['has passed', '2-fix', 30_000],
    ['is on probation', '2-bad-too', 1_000],
  ])('brings back the last good release until a retry, when the fix %s', async (_what, fix, ms) => {
    for (const release of ['1', '2-bad']) await deploy(release);
    await deploy(fix, { isTried: true, ms });
    expect(await abort()).toEqual(plainly('1'));
    expect(row()).toMatchObject(undone);
    expect(await retry()).toEqual([...migrating('2-bad'), ...plainly('1')]);
  });

  it('runs nothing more after a fix that failed, and holds over a second trial and a reboot', async () => {
    for (const release of ['1', '2-bad']) await deploy(release);
    expect(await deploy('2-bad-too', { isTried: true })).toEqual([
      ...migrating('2-bad-too'),
      ...plainly('1'),
    ]);
    expect(row()).toMatchObject(undone);
    await deploy('2-fix', { isTried: true });
    await startFrom(site.store.image());
    expect(await abort()).toEqual(plainly('1'));
    await leader.set('motto', 'second');
    expect(stepsWithin()).toContain('restart 2-bad');
  });

  it('does not wait for a closed window, and runs nothing when that opens', async () => {
    adapt = (definition) => ({ ...definition, window: 'hours' });
    const openIn = (hours: number) => {
      const time = (later: number) => formatTimestamp(site.clock.now() + later * 3_600_000).slice(11, 16);
      return leader.set('hours', `${time(hours)}-${time(hours + 2)} UTC`);
    };
    await openIn(-1.95);
    for (const release of ['1', '2-bad']) await deploy(release);
    expect(await deploy('2-fix', { isTried: true, ms: 300_000 })).toEqual(migrating('2-fix'));
    expect(await abort()).toEqual(plainly('1'));
    await openIn(-1);
    expect(stepsWithin(120_000)).toEqual([]);
  });

  it.each([false, true])('does the same for a tried value of a held app (secret: %s)', async (secret) => {
    adapt = (definition) => ({ ...definition, params: [paramOf('motto', { secret })] });
    await deploy('1');
    site.hooks.manner = ({ command, environment }) =>
      environment.PARAM_MOTTO === 'bad' && command[0] === 'health' ? { exitCode: 1 } : behaviourOf(command);
    await leader.set('motto', 'bad');
    stepsWithin();
    const tryOn = { members: [site.fingerprint], bakeSeconds: 3_600, promotes: false };
    await publish({ kind: 'settings', set: [{ name: 'motto', kind: 'text', value: 'fix' }], tryOn });
    expect(/^[0-9a-f]+$/.test(row()?.lastGood?.undone?.digest ?? '')).toBe(!secret);
    await site.askApp('site', { what: 'hold', forMs: null, lastGood: false });
    expect(await abort()).toEqual([]);
    await site.askApp('site', { what: 'resume' });
    expect(stepsWithin()).toEqual(plainly('1'));
    expect(row()).toMatchObject(undone);
  });
});
