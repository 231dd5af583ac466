/** Whole nodes that tell the leader which apps they run, whether these are healthy, and why they fail. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { noticesOf } from '../../../../actors/notice-board.ts';
import { type AppDefinition, spreadShareMs } from '../../../../src/deploy/apps/rules/index.ts';
import { failsApartFrom, listedAppsOf, listsName } from '../../../../src/node/protocol/index.ts';
import type { RetryScope } from '../../../../src/node/protocol/types.ts';
import type { SimulatedHooks } from '../../../../src/simulation/world/simulated-hooks.ts';
import { problemsOf, rollout, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const minuteMs = 60_000;
const command = { command: ['health'], timeout_ms: 600_000, working_directory: null };
const unwatched = { command, link: false, for_ms: 0, within_ms: 10_000 };
const confirm = { ...unwatched, every_ms: minuteMs };

let grove: TestGrove;
let leader: TestNode;
let member: TestNode;
let directory: string;
let isDead: boolean;
/** Runs of `on_change`, which starts a dead service. */
let starts: number;

/** A value that names a command makes that command fail. */
function prepare(hooks: SimulatedHooks): void {
  hooks.manner = ({ environment: { OPERATION = '', PARAM_GREETING = '' } }) => {
    if (OPERATION === 'on_change') [isDead, starts] = [false, starts + 1];
    if (OPERATION === 'confirm' && PARAM_GREETING === 'hangs') return { ms: minuteMs };
    const fails = PARAM_GREETING.includes(OPERATION) || (isDead && OPERATION === 'confirm');
    return { exitCode: Number(fails), output: `${OPERATION} got ${PARAM_GREETING}` };
  };
}

beforeEach(async () => {
  isDead = false;
  starts = 0;
  grove = new TestGrove();
  directory = grove.directory();
  const nodes = await grove.formed(2, (number) => (number === 2 ? { prepare, directory } : {}));
  [leader, member] = nodes as [TestNode, TestNode];
  await publish('good');
});
afterEach(() => grove.close());

async function publish(value: string): Promise<number | undefined> {
  await leader.set('hail', value);
  grove.advance(30_000);
  return leader.system.membership?.version.seq;
}

async function begin(change: Partial<AppDefinition>): Promise<void> {
  await create(
    member,
    appOf('web', { params: [paramOf('greeting')], follow: { greeting: 'hail' }, ...change }),
  );
  grove.advance(30_000);
}

function report() {
  const known = noticesOf(leader.system.supervisor.system).reports?.known.get(member.fingerprint);
  if (known === undefined) throw new Error('the member has not reported');
  return known.report;
}

function listed() {
  const [app] = listedAppsOf(report())?.apps ?? [];
  return app && { ...app, reason: leader.system.reporter.openReason(member.fingerprint, app) };
}

const stateOfMember = () => rollout(leader).members.find(({ is_self }) => !is_self)?.state;

// g[verify report.app-list] g[verify report.reason]
describe('the list of apps', () => {
  it('does not call an app healthy that nobody watches', async () => {
    await begin({ confirm: unwatched });
    const seq = await publish('better');
    expect(listed()).toMatchObject({ app: 'web', state: 'running', health: 'unwatched', seq });
    expect(listsName(listed()?.follows ?? '', 'hail')).toBe(true);
  });

  it.each(['confirm', 'on_change'])(
    'has the earlier version and the output after %s failed',
    async (step) => {
      await begin({ confirm, tell_leader: true });
      const seq = await publish('better');
      await publish(step);
      grove.advance(5 * minuteMs);
      expect(listed()).toMatchObject({
        state: 'undone',
        health: 'healthy',
        seq,
        reason: `${step} got ${step}`,
      });
    },
  );

  it('does not explain a failure with the output of an earlier one', async () => {
    await begin({ confirm, tell_leader: true });
    await publish('confirm');
    await publish('hangs');
    expect(listed()).toMatchObject({ state: 'undone', reason: expect.stringContaining('10') });
  });

  it('has a reason that the next leader can read', async () => {
    await begin({ confirm, tell_leader: true });
    await publish('confirm');
    const standby = grove.node(3);
    await leader.change({ kind: 'invite', member: standby.member });
    await standby.join(leader);
    await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
    await leader.change({ kind: 'standby', add: true, fp: standby.fingerprint });
    grove.advance(10_000);
    await standby.change({ kind: 'take-over' }, { force: true });
    grove.advance(10_000);
    leader = standby;
    expect(listed()?.reason).toBe('confirm got confirm');
  });

  it("has only Grove's own reason without tell_leader", async () => {
    await begin({ confirm });
    await publish('confirm');
    expect(listed()).toMatchObject({ state: 'undone', reason: null });
    const { text, next } = rollout(leader).members.find(({ is_self }) => !is_self) ?? {};
    expect(text).toMatch(/^undid hail: the health check failed: .*exited with 1, since /);
    expect(text).not.toContain('confirm got');
    // g[verify report.advice]
    expect(next).toMatch(/`seedling-ctl undo \d+`.*`tell_leader: true`/);
    expect(next).not.toContain('on it');
  });

  // g[verify report.refused-file]
  it('counts a refused file as a failing app that follows the params which it names', () => {
    member.system.reportRefusedFiles?.([{ app: 'till', words: ['folow', 'hail'], reason: 'no such field' }]);
    grove.advance(minuteMs);
    expect(listed()).toMatchObject({ app: 'till', state: 'refused', seq: null, reason: 'no such field' });
    expect(stateOfMember()).toBe('failing');
    expect(['hail', 'other'].map((name) => failsApartFrom(report(), [name]))).toEqual([false, true]);
  });
});

// g[verify report.health]
describe('an app with confirm.every', () => {
  beforeEach(() => begin({ confirm, tell_leader: true }));

  it('causes no report while its checks pass', () => {
    grove.advance(5 * minuteMs);
    const [{ count }, runsCount] = [report(), member.hooks.runs.length];
    grove.advance(20 * minuteMs);
    expect(report().count).toBe(count);
    expect(member.hooks.runs.length - runsCount).toBeGreaterThanOrEqual(19);
  });

  it('is unhealthy after three failures, keeps its value, and is healthy after three good checks', () => {
    isDead = true;
    grove.advance(2 * minuteMs);
    expect(stateOfMember()).toBe('up-to-date');
    grove.advance(minuteMs);
    expect(listed()).toMatchObject({ state: 'running', health: 'unhealthy', reason: 'confirm got good' });
    expect([stateOfMember(), problemsOf(member)[0]?.code]).toEqual(['failing', 'app-unhealthy']);
    isDead = false;
    grove.advance(2 * minuteMs);
    expect(listed()?.health).toBe('unhealthy');
    grove.advance(minuteMs);
    expect([stateOfMember(), listed()?.health]).toEqual(['up-to-date', 'healthy']);
    const reported = [
      member.eventsOfType('AppUnhealthy'),
      member.eventsOfType('AppHealthy'),
      leader.eventsOfType('grove.app-unhealthy'),
      leader.eventsOfType('grove.app-healthy'),
      member.eventsOfType('AppRolledBack'),
    ];
    expect(reported.map(({ length }) => length)).toEqual([1, 1, 1, 1, 0]);
  });

  it('reports a new cause of its failure, but no new time or random word in it', () => {
    let checks = 0;
    const failWith = (output: () => string) => {
      member.hooks.manner = () => ({ exitCode: 1, output: output() });
      grove.advance(5 * minuteMs);
    };
    failWith(() => `at 02:${10 + ++checks} the disk is full`);
    const [{ count }, first] = [report(), listed()?.reason];
    grove.advance(5 * minuteMs);
    failWith(() => `cannot write /tmp/${'x'.repeat(++checks)}`);
    expect([report().count, listed()?.reason]).toEqual([count, first]);
    failWith(() => `at 03:${10 + ++checks} the key is refused`);
    expect(listed()?.reason).toMatch(/the key is refused$/);
  });

  it('is found unhealthy again after a restart, and is healthy with a value that works', async () => {
    isDead = true;
    grove.advance(4 * minuteMs);
    await member.crash();
    member = grove.node(2, { directory, prepare });
    grove.advance(15_000);
    expect([stateOfMember(), listed()?.health]).toEqual(['failing', 'unhealthy']);
    isDead = false;
    await publish('better');
    expect(stateOfMember()).toBe('up-to-date');
  });
});

// g[verify retry.unhealthy] g[verify change.spread]
describe('an unhealthy app', () => {
  const spread = { spread_ms: 60 * minuteMs };

  beforeEach(async () => {
    await begin({ confirm, ...spread });
    isDead = true;
    grove.advance(4 * minuteMs);
    starts = 0;
  });

  async function retry(scope: RetryScope = {}) {
    await leader.change({ kind: 'retry', scope });
    grove.advance(10_000);
    return [starts, listed()?.health];
  }

  it('lists its failed check with its last operation', () => {
    const [last] = member.store.apps.operations('web', 1);
    expect(last?.checks?.at(-1)).toMatchObject({ passed: false, output: 'confirm got good' });
  });

  it('is started once by a retry that names it', async () => {
    for (const scope of [{ app: 'shop' }, { param: 'hail' }])
      expect(await retry(scope)).toEqual([0, 'unhealthy']);
    expect(await retry({ app: 'web' })).toEqual([1, 'healthy']);
    expect(stateOfMember()).toBe('up-to-date');
    isDead = true;
    grove.advance(4 * minuteMs);
    expect(starts).toBe(1);
  });

  it('is not restarted by a retry when it has recovered', async () => {
    isDead = false;
    expect(await retry()).toEqual([0, 'healthy']);
  });

  it('is not started by a retry that came during a hold', async () => {
    await member.askApp('web', { what: 'hold', forMs: null, lastGood: false });
    await retry();
    await member.askApp('web', { what: 'resume' });
    grove.advance(2 * minuteMs);
    expect(starts).toBe(0);
  });

  it('takes the value that cures it without its spread, and passes the trial of that value', async () => {
    expect(spreadShareMs(appOf('web', spread), member.fingerprint)).toBeGreaterThan(minuteMs);
    const tryOn = { members: [member.fingerprint], bakeSeconds: 10, promotes: true };
    await leader.change({ kind: 'settings', set: [{ name: 'hail', kind: 'text', value: 'cure' }], tryOn });
    grove.advance(minuteMs);
    expect([leader.store.apps.groveParam('hail')?.value, stateOfMember()]).toEqual(['cure', 'up-to-date']);
  });
});
