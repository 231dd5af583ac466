/** Apps with changed definitions and changed files on whole nodes, and the operator commands for them. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { FileComparison, HookRun } from '../../../../src/deploy/ports.ts';
import { TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { appEventTypes, appOf, create, map, paramOf, paramValue, runsOf } from './app-fixture.ts';

let grove: TestGrove;
let leader: TestNode;
let member: TestNode;
beforeEach(async () => {
  grove = new TestGrove();
  [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
  await leader.set('hail', 'kia ora');
  grove.advance(1_000);
});
afterEach(() => grove.close());

const target = '/etc/site.conf';
const file = { template: 'x', template_file: null, target, mode: null };
const withFile = appOf('web', { render: [file] });
const differs: FileComparison = {
  state: 'differs',
  how: 'has another content',
  byOthers: true,
  found: 'mine\n',
  wanted: 'theirs\n',
};
const apply = (definition: ReturnType<typeof appOf>) =>
  member.askApp(definition.name, { what: 'apply', definition });

describe('a definition that is applied', () => {
  // g[verify apps.apply]
  it('creates the app with its mappings, whether the grove has the param already or not', async () => {
    const follow = { greeting: 'hail', motto: 'mood' };
    expect(await apply(appOf('web', { follow }))).toMatchObject({ ok: true, value: { created: true } });
    grove.advance(1_000);
    expect(runsOf(member)).toEqual([['changed', { greeting: 'kia ora' }]]);
    await leader.set('mood', 'glad');
    grove.advance(1_000);
    expect(runsOf(member).at(-1)).toEqual(['changed', { motto: 'glad' }]);
  });

  // g[verify apps.apply]
  it('changes the app in place: values, secrets and mappings stay, and its command runs when it is another', async () => {
    const key = paramOf('key', { kind: 'password', secret: true });
    const params = [paramOf('greeting'), key, paramOf('motto')];
    await create(member, appOf('web', { params }));
    await member.askApp('web', { what: 'set', name: 'key', value: 'pohutukawa' });
    grove.advance(100);
    await map(member, 'web', 'greeting', 'hail');
    const before = member.hooks.runs.length;
    const on_change = { command: ['/bin/other'], timeout_ms: 60_000, working_directory: null };
    expect(await apply(appOf('web', { params, on_change }))).toMatchObject({
      ok: true,
      value: { created: false, changed: ['on_change'], schedule: 'accepted' },
    });
    grove.advance(1_000);
    const [run, ...more] = member.hooks.runs.slice(before);
    expect([run?.command, run?.input.reason, more]).toEqual([['/bin/other'], 'definition', []]);
    expect(run?.input.params).toEqual({ greeting: 'kia ora', key: 'pohutukawa', motto: null });
    expect(member.store.apps.mappings()).toHaveLength(1);
    expect(appEventTypes(member)).toContain('AppChanged');
    expect(await apply(appOf('web', { params, on_change }))).toMatchObject({
      value: { changed: [], schedule: 'not_scheduled' },
    });
  });

  it('a new definition removes the mappings that it lacks, except those that an operator made', async () => {
    await apply(appOf('web', { follow: { greeting: 'hail' } }));
    grove.advance(1_000);
    await map(member, 'web', 'motto', 'hail');
    await apply(appOf('web'));
    expect(member.store.apps.mappings()).toMatchObject([{ appParam: 'motto' }]);
    await apply(appOf('web', { params: [paramOf('greeting')] }));
    expect(member.store.apps.mappings()).toEqual([]);
    expect([paramValue(member, 'web', 'greeting'), paramValue(member, 'web', 'motto')]).toEqual([
      'kia ora',
      null,
    ]);
  });

  // g[verify apps.secret-stays]
  it('keeps the file of a secret param while the param has a value', async () => {
    const token = paramOf('token', { kind: 'password', secret: true });
    await apply(appOf('web', { params: [token] }));
    await member.askApp('web', { what: 'set', name: 'token', value: 'pohutukawa' });
    grove.advance(1_000);
    const readable = appOf('web', { params: [paramOf('token')] });
    expect(await apply(readable)).toMatchObject({
      ok: false,
      reason: { message: expect.stringMatching(/^token is a secret now, .*apps param unset web token/) },
    });
    await member.askApp('web', { what: 'unset', name: 'token' });
    grove.advance(1_000);
    expect(await apply(readable)).toMatchObject({ ok: true, value: { changed: ['params'] } });
  });

  // g[verify apps.one-owner]
  it('cannot write a file that another app writes', async () => {
    await create(member, withFile);
    const refusal = { reason: { message: expect.stringContaining('written by the app web already') } };
    expect(await apply({ ...withFile, name: 'other' })).toMatchObject(refusal);
    expect(
      await member.askApp('other', { what: 'create', definition: { ...withFile, name: 'other' } }),
    ).toMatchObject(refusal);
    await apply(appOf('other'));
    expect(await apply({ ...withFile, name: 'other' })).toMatchObject(refusal);
  });
});

describe('a unit that was stopped', () => {
  const restart = { unit: 'web', action: 'restart', timeout_ms: 60_000 } as const;
  const isStopped = ({ wasRunning }: { readonly wasRunning: boolean }) =>
    wasRunning ? 'stopped' : 'unknown';
  beforeEach(async () => {
    member.hooks.unitStanding = () => 'runs';
    await create(member, { ...withFile, restart });
    await map(member, 'web', 'greeting', 'hail');
    member.hooks.unitStanding = isStopped;
  });

  // g[verify apps.unit]
  it("a stopped unit is started again at the next comparison, without running the app's command", () => {
    const [runs, restarts] = [member.hooks.runs.length, member.hooks.restarted.length];
    grove.advance(301_000);
    expect(member.store.apps.operations('web', 1)).toMatchObject([{ reason: 'drift', state: 'succeeded' }]);
    expect([member.hooks.runs.length, member.hooks.restarted.length]).toEqual([runs, restarts + 1]);
  });

  // g[verify apps.unit]
  it("a stopped unit is only reported when the app's definition says so", async () => {
    await apply({ ...withFile, restart, on_drift: 'report' });
    member.hooks.unitStanding = () => 'runs';
    grove.advance(301_000);
    member.hooks.unitStanding = isStopped;
    const restarts = member.hooks.restarted.length;
    grove.advance(301_000);
    expect(member.hooks.restarted).toHaveLength(restarts);
    expect(member.store.apps.app('web')).toMatchObject({
      filesState: 'differs',
      difference: 'web.service does not run',
    });
  });
});

describe('a file that differs', () => {
  beforeEach(async () => {
    await create(member, withFile);
    await map(member, 'web', 'greeting', 'hail');
    member.hooks.standing = () => differs;
  });

  // g[verify apps.compared]
  it("a file is repaired when the system reports a write to it, and the app's command runs", () => {
    member.hooks.wrote(target);
    grove.advance(1_000);
    // The operation has the reason `drift`. The file had the right content, so the command had no changed
    // file to report.
    expect(member.store.apps.operations('web', 1)).toMatchObject([{ reason: 'drift', state: 'succeeded' }]);
    expect(member.store.apps.app('web')).toMatchObject({ filesState: 'same', pendingRun: null });
  });

  // g[verify apps.compared]
  it('a file that another program writes again and again is repaired at most once a minute', () => {
    const runs = () =>
      member.store.apps.operations('web', 64).filter(({ reason }) => reason === 'drift').length;
    for (let second = 0; second < 50; second += 1) {
      member.hooks.wrote(target);
      grove.advance(1_000);
    }
    expect(runs()).toBe(1);
    // What is not repaired yet is not called in sync either.
    expect(member.store.apps.app('web')).toMatchObject({ filesState: 'differs' });
    grove.advance(300_000);
    expect(runs()).toBe(2);
  });

  // g[verify apps.compared]
  it('changes of other apps do not put off the comparison that finds an unreported write', async () => {
    for (let minute = 0; minute < 6; minute += 1) {
      await apply({ ...withFile, name: `other-${minute}`, render: [] });
      grove.advance(60_000);
    }
    expect(member.store.apps.operations('web', 1)).toMatchObject([{ reason: 'drift' }]);
  });

  it("a changed file is only reported when the app's definition says so", async () => {
    member.hooks.standing = ({ stamp }) => ({
      state: 'same',
      file: { target, seal: 'again', madeFrom: stamp },
    });
    await apply({ ...withFile, on_drift: 'report' });
    grove.advance(1_000);
    const before = member.store.apps.operations('web', 64).length;
    member.hooks.standing = () => differs;
    member.hooks.wrote(target);
    grove.advance(400_000);
    expect(member.store.apps.operations('web', 64)).toHaveLength(before);
    expect(member.store.apps.app('web')).toMatchObject({ difference: `${target} has another content` });
  });
});

describe("a file that is edited while the app's command runs", () => {
  const commandOf = (name: string) => ({ command: [name], timeout_ms: 120_000, working_directory: null });
  const slow = { ...withFile, on_change: commandOf('slow') };
  const takesLong = ({ command }: HookRun) => ({ ms: command[0] === 'slow' ? 70_000 : 1 });
  const edit = () => {
    member.hooks.files.write(target, 'edited');
    member.hooks.wrote(target);
  };

  // g[verify apps.compared]
  it.each([
    ['a change', { ...slow, follow: { greeting: 'hail' } }],
    ['an installation', { ...withFile, install: commandOf('slow') }],
  ])('is repaired when %s has ended', async (_what, definition) => {
    member.hooks.manner = takesLong;
    await apply(definition);
    if (definition.install !== null) await member.askApp('web', { what: 'install' });
    grove.advance(2_000);
    edit();
    grove.advance(71_000);
    expect(member.hooks.files.text(target)).toBe('x');
  });

  // g[verify apps.compared]
  it('is compared again if the operation began during a comparison', async () => {
    await create(member, slow);
    await map(member, 'web', 'greeting', 'hail');
    member.hooks.manner = takesLong;
    const { compareFile } = member.hooks;
    const compared = vi.spyOn(member.hooks, 'standing');
    member.hooks.compareFile = (request, done) =>
      compareFile(request, (outcome) => void member.clock.setTimeout(() => done(outcome), 5_000));
    member.hooks.wrote(target);
    grove.advance(1_000);
    await member.askApp('web', { what: 'run' });
    grove.advance(80_000);
    expect(compared).toHaveBeenCalledTimes(2);
  });

  /** Edits the file once, and again whenever the command runs. Returns how often the command has run. */
  function runsWhileEditing(): number {
    const slowRuns = () => member.hooks.runs.filter(({ command }) => command[0] === 'slow');
    const before = slowRuns().length;
    member.hooks.manner = takesLong;
    edit();
    for (let second = 0; second < 250; second += 1) {
      grove.advance(1_000);
      if (slowRuns().at(-1)?.state === 'running') edit();
    }
    return slowRuns().length - before;
  }

  // g[verify apps.compared]
  it('is repaired only once if the command itself edits it at every run', async () => {
    await create(member, slow);
    await map(member, 'web', 'greeting', 'hail');
    expect(runsWhileEditing()).toBe(1);
    expect(member.store.apps.app('web')).toMatchObject({ filesState: 'differs' });
  });

  // g[verify apps.compared]
  it('is repaired only once if the app runs with its last good values after an undo', async () => {
    const confirm = { command: commandOf('health'), link: false, for_ms: 0, within_ms: 5_000 };
    member.hooks.manner = ({ command, environment }) => ({
      exitCode: Number(command[0] === 'health' && environment.PARAM_GREETING === 'bad'),
    });
    await apply({ ...slow, confirm, follow: { greeting: 'hail' } });
    grove.advance(2_000);
    await leader.set('hail', 'bad');
    grove.advance(10_000);
    expect(member.store.apps.app('web')).toMatchObject({ phase: { is: 'undone' } });
    expect(runsWhileEditing()).toBe(1);
  });
});

describe('an operator', () => {
  beforeEach(async () => {
    await create(member, appOf('web'));
    await map(member, 'web', 'greeting', 'hail');
  });

  // g[verify apps.run]
  it('an operator can run everything for an unchanged app, and learns when no operation waits for a retry', async () => {
    expect(await member.askApp('web', { what: 'retry' })).toMatchObject({
      value: { schedule: 'not_scheduled' },
    });
    expect(await member.askApp('web', { what: 'run' })).toMatchObject({ value: { schedule: 'accepted' } });
    grove.advance(100);
    expect(runsOf(member).slice(1)).toEqual([['run', {}]]);
  });

  // g[verify apps.cancel]
  it('an operator can cancel an operation, which is not retried until a newer value arrives', async () => {
    member.hooks.manner = () => ({ ms: 50_000 });
    await leader.set('hail', 'second');
    grove.advance(1_000);
    expect(await member.askApp('web', { what: 'cancel' })).toMatchObject({ ok: true });
    grove.advance(400_000);
    expect(member.hooks.running).toBe(0);
    expect(member.store.apps.app('web')).toMatchObject({
      phase: { is: 'stopped', why: 'cancelled by an operator' },
    });
    expect(runsOf(member)).toHaveLength(2);
    member.hooks.manner = () => ({});
    await leader.set('hail', 'third');
    grove.advance(1_000);
    expect(runsOf(member).at(-1)).toEqual(['changed', { greeting: 'third' }]);
    expect(member.store.apps.app('web')).toMatchObject({
      phase: { is: expect.not.stringMatching('stopped') },
    });
    expect(await member.askApp('web', { what: 'cancel' })).toMatchObject({ ok: false });
  });
});
