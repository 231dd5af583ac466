/** Whole nodes whose apps are checked, put on probation, undone, paced and held. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { withSender } from '../../../../machines/index.ts';
import { type AppAsk, type AppDefinition, spreadShareMs } from '../../../../src/deploy/apps/rules/index.ts';
import { listApps, listMappings } from '../../../../src/deploy/operate/local/app-views.ts';
import type { SimulatedHooks } from '../../../../src/simulation/world/simulated-hooks.ts';
import { problemsOf, rollout, TestGrove, type TestNode } from '../../../actors/test-grove.ts';
import { appOf, create, paramOf } from './app-fixture.ts';

const target = '/etc/web.conf';
const commandOf = (name: string) => ({ command: [name], timeout_ms: 600_000, working_directory: null });
const confirm = { command: commandOf('health'), link: false, for_ms: 10_000, within_ms: 60_000 };
const linked = { ...confirm, command: null, link: true };
const render = [{ target, template: '{{greeting}}', template_file: null, mode: null }];

let grove: TestGrove;
let leader: TestNode;
let member: TestNode;
let directory: string;

/** A value that names a command, such as `check` or `confirm`, makes that command fail. */
function byValue(hooks: SimulatedHooks): void {
  hooks.manner = ({ environment: { OPERATION = '', PARAM_GREETING = '' } }) => ({
    exitCode: PARAM_GREETING.includes(OPERATION) ? 1 : 0,
  });
}

beforeEach(async () => {
  grove = new TestGrove();
  directory = grove.directory();
  const nodes = await grove.formed(2, (number) => ({
    prepare: byValue,
    ...(number === 2 ? { directory } : {}),
  }));
  [leader, member] = nodes as [TestNode, TestNode];
  await leader.set('hail', 'good');
  grove.advance(1_000);
});
afterEach(() => grove.close());

const web = (change: Partial<AppDefinition>, name = 'web') =>
  appOf(name, { params: [paramOf('greeting')], follow: { greeting: 'hail' }, render, ...change });

async function begin(change: Partial<AppDefinition>, node = member): Promise<void> {
  await create(node, web(change));
  grove.advance(30_000);
}

async function publish(value: string, thenMs = 1_000): Promise<void> {
  await leader.set('hail', value);
  grove.advance(thenMs);
}

async function ask(wanted: AppAsk, thenMs = 1_000): Promise<void> {
  expect(await member.askApp('web', wanted)).toMatchObject({ ok: true });
  grove.advance(thenMs);
}

async function restart(): Promise<void> {
  const { files } = member.hooks;
  await member.crash();
  member = grove.node(2, {
    directory,
    prepare: (hooks) => {
      hooks.files = files;
      byValue(hooks);
    },
  });
}

function status(node = member) {
  const view = {
    system: node.system,
    store: node.store,
    clock: node.clock,
    ownFingerprint: node.fingerprint,
  };
  const mappings = listMappings(view);
  const mapping = mappings.ok ? mappings.value[0] : undefined;
  return [node.hooks.files.text(target), listApps(view)[0]?.state, mapping?.state];
}

/** The values that `on_change` received, oldest first. */
function received(node = member): readonly string[] {
  return node.hooks.runs.flatMap(({ environment: { OPERATION, PARAM_GREETING = '' } }) =>
    OPERATION === 'on_change' ? [PARAM_GREETING] : [],
  );
}

function editFile(text: string): void {
  member.hooks.files.write(target, text);
  member.hooks.wrote(target);
  grove.advance(1_000);
}

const lastError = () => member.store.apps.app('web')?.lastError;

describe('a change with confirm', () => {
  // g[verify change.probation] g[verify change.verdict]
  it('is good once its probes have passed for long enough, and only then counts as applied', async () => {
    await begin({ confirm });
    await publish('better', 9_000);
    expect(status()).toEqual(['better', 'probation', 'applying']);
    expect(member.eventsOfType('grove.param-applied')).toHaveLength(1);
    grove.advance(2_000);
    expect(status()).toEqual(['better', 'idle', 'in-sync']);
    expect(member.eventsOfType('grove.param-applied')).toHaveLength(2);
    expect(member.hooks.files.journal.get('web')).toMatchObject({
      earlier: [],
      good: { values: { greeting: 'better' } },
    });
  });

  /** From now on, the health check fails until so long after its first run. Returns the times of its runs. */
  function startsIn(startMs: number): readonly number[] {
    const times: number[] = [];
    member.hooks.manner = ({ environment }) => {
      if (environment.OPERATION !== 'confirm') return {};
      times.push(grove.manual.now());
      return { exitCode: Number(grove.manual.now() - (times[0] ?? 0) < startMs) };
    };
    return times;
  }

  // g[verify change.probation]
  it.each([
    [600, 2_000, 4],
    [56_900, 59_000, 31],
  ])('whose service starts in %i ms is good after %i ms and %i probes', async (startMs, thenMs, probes) => {
    await begin({ confirm: { ...confirm, for_ms: 0 } });
    const times = startsIn(startMs);
    await publish('better', thenMs);
    expect(status()).toEqual(['better', 'idle', 'in-sync']);
    expect(times).toHaveLength(probes);
  });

  // g[verify change.restarted]
  it.each([
    [2_000, 'better'],
    [6_000, 'good'],
  ])(
    'whose unit passes an extra probe and restarts after %i ms ends with the value %s',
    async (atMs, value) => {
      member.hooks.invocation = () => 'one start';
      await begin({ confirm, restart: { unit: 'web.service', action: 'restart', timeout_ms: 1_000 } });
      startsIn(100);
      await publish('better', atMs);
      member.hooks.invocation = () => 'the next start';
      grove.advance(80_000);
      expect(status()[0]).toBe(value);
    },
  );

  // g[verify report.when]
  it('is known to the leader at once, although other news have made reports rare', async () => {
    await begin({ confirm: { ...confirm, for_ms: 20_000 } });
    await publish('better', 0);
    for (let second = 0; second < 22; second += 1) {
      if (second < 18) await create(member, appOf(`other-${second}`));
      grove.advance(1_000);
    }
    expect(rollout(leader).is_through).toBe(true);
  });

  // g[verify change.probation]
  it('is not confirmed by a probe that passes now and then', async () => {
    await begin({ confirm });
    let probes = 0;
    member.hooks.manner = ({ environment }) => ({
      exitCode: Number(
        environment.PARAM_GREETING === 'flapping' &&
          environment.OPERATION === 'confirm' &&
          ++probes % 3 === 0,
      ),
    });
    await publish('flapping', 72_000);
    expect(status()).toEqual(['good', 'rolled-back', 'rolled-back']);
  });

  // g[verify change.undo] g[verify change.remembered]
  it('is undone when its time runs out, is not tried again, and gives way to the next value', async () => {
    await begin({ confirm });
    await publish('fails confirm', 59_000);
    expect(status()).toEqual(['fails confirm', 'probation', 'applying']);
    // Requests that change nothing do not prolong the probation.
    await ask({ what: 'apply', definition: web({ confirm }) }, 2_000);
    expect(status().slice(0, 2)).toEqual(['good', 'undoing']);
    grove.advance(10_000);
    expect(status()).toEqual(['good', 'rolled-back', 'rolled-back']);
    const reason = 'the health check failed: the command of confirm exited with 1';
    expect(member.eventsOfType('AppRolledBack')).toMatchObject([
      { app: 'web', params: ['greeting'], reason },
    ]);
    expect(member.store.apps.safety()).toMatchObject([{ undone: { step: 'confirm', params: ['hail'] } }]);
    expect(problemsOf(member)).toMatchObject([
      { code: 'app-rolled-back', message: expect.stringContaining(reason) },
    ]);
    await restart();
    await leader.set('other', 'value');
    await ask({ what: 'apply', definition: web({ confirm }) }, 600_000);
    expect([received(), status()]).toEqual([[], ['good', 'rolled-back', 'rolled-back']]);
    await publish('better', 15_000);
    expect([status(), problemsOf(member)]).toEqual([['better', 'idle', 'in-sync'], []]);
  });

  // g[verify change.back-to-good]
  it('that was undone runs nothing when the last good value comes back, and runs when it is published again', async () => {
    await begin({ confirm });
    await publish('fails confirm', 72_000);
    const runs = member.hooks.runs.length;
    await publish('good');
    expect([status(), problemsOf(member)]).toEqual([['good', 'idle', 'in-sync'], []]);
    expect(member.hooks.runs).toHaveLength(runs);
    await restart();
    grove.advance(600_000);
    expect([member.hooks.runs, status()]).toEqual([[], ['good', 'idle', 'in-sync']]);
    await publish('fails confirm', 72_000);
    expect(status()).toEqual(['good', 'rolled-back', 'rolled-back']);
  });

  // g[verify change.verdict] g[verify change.remembered]
  it.each<AppAsk>([{ what: 'retry' }, { what: 'apply', definition: web({ confirm, rest_ms: 1 }) }])(
    'whose command fails is undone at once, and tried again after $what',
    async (again) => {
      await begin({ confirm });
      await publish('fails on_change');
      await ask(again);
      expect(received()).toEqual(['good', 'fails on_change', 'good', 'fails on_change', 'good']);
    },
  );

  // g[verify change.newer-values]
  it('ends without a verdict when newer values come, and those are undone to the last good ones', async () => {
    await begin({ confirm });
    await publish('unconfirmed', 5_000);
    await publish('fails confirm', 61_000);
    expect(received()).toEqual(['good', 'unconfirmed', 'fails confirm', 'good']);
    expect(status()[0]).toBe('good');
  });

  // g[verify change.newer-values]
  it('is undone when the check refuses the newer values that ended its probation', async () => {
    await begin({ confirm, check: commandOf('check') });
    await publish('unconfirmed', 5_000);
    await publish('fails check', 100_000);
    expect([received(), status()]).toEqual([
      ['good', 'unconfirmed', 'good'],
      ['good', 'retrying', 'failed'],
    ]);
  });

  // g[verify change.start]
  it('goes on after a start with its whole time, and is undone at the second start', async () => {
    await begin({ confirm });
    await publish('fails confirm', 50_000);
    await restart();
    grove.advance(59_000);
    expect([received(), status()[1]]).toEqual([[], 'probation']);
    await restart();
    grove.advance(11_000);
    expect([received(), status()]).toEqual([['good'], ['good', 'rolled-back', 'rolled-back']]);
  });

  it('is undone when an operator cancels its probation', async () => {
    await begin({ confirm });
    await publish('other');
    await ask({ what: 'cancel' });
    expect([status()[0], lastError()]).toEqual(['good', 'cancelled by an operator']);
  });

  // g[verify change.good-files-kept]
  it.each(['fails check', 'fails on_change'])(
    'that %s leaves drift repair with the last good files',
    async (value) => {
      await begin({ confirm, check: commandOf('check') });
      await publish(value, 400_000);
      editFile('by hand');
      expect([status()[0], received().at(-1)]).toEqual(['good', 'good']);
      expect(lastError()).toMatch(/exited with 1/);
    },
  );
});

describe('a change with a link probe', () => {
  /** The value `cut` closes the firewall of this node for new connections. */
  function firewall(node: TestNode, direction: 'outbound' | 'inbound'): void {
    node.hooks.manner = ({ environment }) => {
      node.transport.drops[direction] = environment.PARAM_GREETING === 'cut';
      return {};
    };
  }

  // g[verify change.link] g[verify message.probe]
  it.each([
    ['from a member', 'outbound', () => member, /^no new connection to 10\.0\.0\.1:7891/],
    ['to the leader', 'inbound', () => leader, /^no member could make a new connection/],
  ] as const)(
    'is undone when new connections %s fail, although its links are up',
    async (_which, direction, nodeOf, reason) => {
      const node = nodeOf();
      firewall(node, direction);
      await begin({ confirm: linked }, node);
      expect(status(node)).toEqual(['good', 'idle', 'in-sync']);
      await publish('cut', 600_000);
      expect(received(node)).toEqual(['good', 'cut', 'good']);
      expect(node.eventsOfType('AppRolledBack')).toMatchObject([
        { step: 'link', reason: expect.stringMatching(reason) },
      ]);
      expect(node.eventsOfType('grove.peer-disconnected')).toEqual([]);
    },
  );

  // g[verify change.undo]
  it('that cut the node off for an hour is followed by a link at once, and by the next value', async () => {
    member.hooks.manner = ({ environment }) => {
      grove.network[environment.PARAM_GREETING === 'cut' ? 'cut' : 'heal'](
        member.transport,
        leader.transport,
      );
      return {};
    };
    await begin({ confirm: { ...linked, within_ms: 3_600_000 } });
    await publish('cut', 3_599_000);
    await publish('better', 3_000);
    expect(received()).toEqual(['good', 'cut', 'good', 'better']);
  });

  // g[verify message.probe]
  it('shows the sender and the receiver of each message of its probe', async () => {
    const nameOf = (actor: object | undefined) => (actor as { id: string } | undefined)?.id;
    const passed: string[] = [];
    member.system.supervisor.system.inspect((inspected) => {
      const seen = withSender(inspected);
      if (seen.type === '@xstate.event' && seen.event.type.startsWith('probe'))
        passed.push(`${seen.event.type}: ${nameOf(seen.sourceRef)} to ${nameOf(seen.actorRef)}`);
    });
    await begin({ confirm: linked }, leader);
    expect(passed.slice(0, 2)).toEqual(['probe.heard: wire to probes', 'probe: probes to wire']);
  });

  // g[verify change.link-before]
  it('waits and says why while the probe fails before it', async () => {
    await begin({ confirm: linked });
    member.transport.drops.outbound = true;
    await publish('better', 20_000);
    expect([received(), lastError()]).toEqual([
      ['good'],
      expect.stringMatching(/^the change waits: no new connection/),
    ]);
    member.transport.drops.outbound = false;
    grove.advance(60_000);
    expect(status()).toEqual(['better', 'idle', 'in-sync']);
  });

  // g[verify change.unknown]
  it('is tried three more times when the probe fails after the undo too', async () => {
    await begin({ confirm: linked });
    await publish('better');
    for (let outage = 0; outage < 6; outage += 1) {
      member.transport.drops.outbound = true;
      grove.advance(100_000);
      expect(status()[0]).toBe('good');
      member.transport.drops.outbound = false;
      grove.advance(6_000);
    }
    expect(received().filter((value) => value === 'better')).toHaveLength(4);
  });
});

describe('a change waits', () => {
  // g[verify change.rest]
  it('three seconds after a restart of a unit, takes the newest value, and does not wait for an operator', async () => {
    await begin({ restart: { unit: 'web.service', action: 'restart', timeout_ms: 1_000 } });
    for (const value of ['1', '2', '3', '4']) await publish(value, 500);
    expect([received(), status()[2]]).toEqual([['good', '1'], 'pending']);
    grove.advance(1_200);
    await ask({ what: 'run' }, 100);
    expect(received()).toEqual(['good', '1', '4', '4']);
  });

  // g[verify change.spread]
  it('for the share of the spread that the fingerprint gives, however many values follow', async () => {
    const shareMs = spreadShareMs(web({ spread_ms: 3_600_000 }), member.fingerprint);
    expect(shareMs).not.toBe(spreadShareMs(web({ spread_ms: 3_600_000 }), leader.fingerprint));
    await begin({ spread_ms: 3_600_000 });
    await publish('1', shareMs / 2);
    await publish('2', shareMs / 2 - 1_000);
    expect(received()).toEqual(['good']);
    grove.advance(2_000);
    expect(received()).toEqual(['good', '2']);
  });

  // g[verify change.one-at-a-time]
  it('until another app with a check has its verdict', async () => {
    const guarded = { confirm, check: commandOf('check') };
    await begin(guarded);
    await create(member, web({ ...guarded, render: [] }, 'www'));
    grove.advance(30_000);
    await publish('better', 9_000);
    expect(received()).toEqual(['good', 'good', 'better']);
    grove.advance(2_000);
    expect(received()).toEqual(['good', 'good', 'better', 'better']);
  });

  // g[verify actuation.same-turn]
  it('for no timer when the app has neither rest nor spread', async () => {
    await begin({});
    const at: number[] = [];
    member.system.events.subscribe(null, (delivery) => {
      if (delivery.kind === 'event' && /^(ParamSet|grove\.payload-applied)$/.test(delivery.event.type))
        at.push(grove.manual.now());
      return true;
    });
    await publish('better');
    expect(at).toEqual([at[0], at[0]]);
  });
});

// g[verify apps.hold]
describe('a held app', () => {
  it('takes no value and is not repaired, also after a start, until it is resumed', async () => {
    await begin({});
    await ask({ what: 'hold', lastGood: false, forMs: null });
    editFile('by hand');
    await publish('better');
    await restart();
    grove.advance(600_000);
    expect([received(), status()]).toEqual([[], ['by hand', 'held', 'pending']]);
    expect(problemsOf(member)).toMatchObject([{ code: 'app-held' }]);
    expect(await member.askApp('web', { what: 'run' })).toMatchObject({
      reason: { message: expect.stringContaining('apps resume web') },
    });
    await ask({ what: 'resume' });
    expect(status()).toEqual(['better', 'idle', 'in-sync']);
  });

  it('is repaired when the time of its hold is over', async () => {
    await begin({});
    await ask({ what: 'hold', lastGood: false, forMs: 7_200_000 });
    editFile('by hand');
    grove.advance(7_190_000);
    expect(status()[0]).toBe('by hand');
    grove.advance(10_000);
    expect([status(), member.eventsOfType('AppResumed').length]).toEqual([['good', 'idle', 'in-sync'], 1]);
  });

  it('is not undone while it is held on probation', async () => {
    await begin({ confirm });
    await publish('fails confirm');
    await ask({ what: 'hold', lastGood: false, forMs: null }, 600_000);
    await ask({ what: 'resume' }, 59_000);
    expect(status()).toEqual(['fails confirm', 'probation', 'applying']);
  });

  it.each([
    ['on probation', { confirm }, 'other'],
    ['that failed', {}, 'fails on_change'],
  ])('goes back to the last good values from a change %s', async (_which, change, value) => {
    await begin(change);
    await publish(value, 500);
    await ask({ what: 'hold', lastGood: true, forMs: null }, 600_000);
    expect([received(), status()]).toEqual([
      ['good', value, 'good'],
      ['good', 'held', 'rolled-back'],
    ]);
  });
});

// g[verify apps.upgrade]
it('a file that differed at the upgrade is reported and stays, until somebody changes it again', async () => {
  await begin({});
  member.hooks.files.write(target, 'by hand');
  member.store.apps.noteInherited('web', []);
  for (const _start of [1, 2]) {
    await restart();
    grove.advance(600_000);
    expect([received(), status()[0], problemsOf(member)[0]?.code]).toEqual([[], 'by hand', 'file-differs']);
  }
  editFile('again');
  expect(status()[0]).toBe('good');
});

// g[verify report.apps]
it('the leader promptly sees drift under `on_drift: report`, and its repair', async () => {
  await begin({ on_drift: 'report' });
  const seenAfter = (text: string) => {
    editFile(text);
    grove.advance(30_000);
    return rollout(leader).members.find(({ is_self }) => !is_self)?.state;
  };
  expect([seenAfter('by hand'), seenAfter('good')]).toEqual(['failing', 'up-to-date']);
});

// g[verify report.advice]
it('the leader advises another value for a file that was changed by hand, and that repairs the file', async () => {
  await begin({ on_drift: 'report' });
  const seen = () => rollout(leader).members.find(({ is_self }) => !is_self);
  editFile('by hand');
  grove.advance(30_000);
  expect(seen()).toMatchObject({ next: expect.stringMatching(/^publish another value/), actions: [] });
  await publish('better', 30_000);
  expect(seen()?.state).toBe('up-to-date');
});
