/** The checks of levels and trials find nothing in a sound grove, and each finds planted mistakes. */
import { describe, expect, it } from 'vitest';
import type { DeployPorts } from '../../src/deploy/actors/deploy-ports.ts';
import type { PayloadCommit } from '../../src/node/ports/index.ts';
import { standardChecks } from '../../src/simulation/checks/index.ts';
import { unfollowedValuesOf } from '../../src/simulation/checks/values-by-the-rules.ts';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import { parsePlan } from '../../src/simulation/plan/plan-schema.ts';
import { scriptOf } from '../../src/simulation/scenarios/play-scenario.ts';
import { at, followers, minute, second } from '../../src/simulation/scenarios/steps.ts';
import { following, groupsAndTrials } from '../../src/simulation/scenarios/trials.ts';
import type { Check, World } from '../../src/simulation/world/world.ts';
import { longRun } from '../long-run.ts';

const greeting = (value: string) => ({ set: [{ name: 'greeting', value }] });
const tryOn = (...nodes: number[]) => ({ try: { nodes, bakeSeconds: 7, promotes: true } });

/** n1 has the grove's value, n2 its group's, and n3 its own. */
const fleet: Plan = [
  ...at(0, { do: 'group', group: 'north', add: [2, 3] }),
  ...at(0, {
    do: 'settings',
    set: [
      { name: 'greeting', value: 'of the grove' },
      { name: 'greeting', value: 'of the north', on: 'north' },
      { name: 'greeting', value: 'its own', on: 3 },
    ],
  }),
  ...[0, 1, 2, 3].flatMap((node) => following(node, { app: 'web', params: ['greeting'], confirms: true })),
];

function trialOf(value: string, ...meanwhile: Plan): Plan {
  return [
    ...fleet,
    ...at(5 * second, { do: 'settings', ...greeting(value), ...tryOn(1) }),
    ...meanwhile,
    ...at(20 * second, { do: 'mend' }),
  ];
}

function played(plan: Plan, prepare: (world: World) => void = () => {}) {
  const { world, violations } = play({ seed: 4, nodes: 4, plan, prepare });
  const greetings = world.nodes.map(({ programs }) => programs.told.get('web')?.greeting);
  world.close();
  return { greetings, found: violations.map(({ check, detail }) => `${check}: ${detail}`) };
}

function withPorts(number: number, change: (ports: DeployPorts, world: World) => Partial<DeployPorts>) {
  return (world: World) => {
    world.mistakes = {
      ports: (node, ports) => (node.number === number ? { ...ports, ...change(ports, world) } : ports),
    };
  };
}

/** The member stores other params than its own. */
function storing(number: number, params: (commit: PayloadCommit) => PayloadCommit['params'] | undefined) {
  return withPorts(number, ({ store }) => ({
    store: {
      ...store,
      commitPayloadUnflushed: (commit) =>
        store.commitPayloadUnflushed({ ...commit, params: params(commit) ?? commit.params }),
    },
  }));
}

const jsonOf = ({ canonical }: PayloadCommit) => JSON.parse(new TextDecoder().decode(canonical));

describe('in a sound grove', () => {
  it.each([
    ['a good value is promoted', trialOf('good'), 'good'],
    ['a value that fails every third health check reaches nobody else', trialOf('flaky'), 'of the grove'],
    [
      'a good value is promoted when its member is back from a silence',
      trialOf('good', ...at(7 * second, { do: 'partition', parts: [[1]] }, { do: 'break-links', share: 1 })),
      'good',
    ],
    ['a value that its member undoes reaches nobody else', trialOf('wrong'), 'of the grove'],
    [
      'nothing is promoted while a member of the trial is cut off',
      [
        ...trialOf('good', ...at(7 * second, { do: 'partition', parts: [[1]] })),
        ...at(20 * second, { do: 'trial', step: 'abort' }),
      ],
      'of the grove',
    ],
  ])('%s', (_title, plan, value) => {
    expect(played(plan)).toEqual({ found: [], greetings: [value, value, 'of the north', 'its own'] });
  });

  // g[verify levels.removal]
  it("a revoked member's app keeps its own value over a restart, and gets the grove's when the member is invited again", () => {
    const restarted = (...meanwhile: Plan) =>
      played([
        ...fleet,
        // A removed node goes on asking where leaders can change.
        ...at(3 * second, { do: 'recovery-key' }),
        ...at(4 * second, { do: 'revoke', node: 3 }),
        ...at(6 * second, { do: 'stop', node: 3 }),
        ...meanwhile,
        ...at(8 * second, { do: 'start', node: 3 }),
      ]);
    const others = ['of the grove', 'of the grove', 'of the north'];
    expect(restarted()).toEqual({ found: [], greetings: [...others, 'its own'] });
    const invited = restarted(...at(7 * second, { do: 'invite', node: 3 }));
    expect(invited).toEqual({ found: [], greetings: [...others, 'of the grove'] });
  });

  // g[verify undone.no-keys]
  it('a member whose removal a takeover lost gets no new key, until it is revoked and invited again', () => {
    const withRemovalLost = (...afterwards: Plan) => {
      const plan: Plan = [
        ...at(0, { do: 'settings', set: [], secrets: [{ name: 'site-key' }] }),
        ...following(2, { app: 'vault', params: [], secrets: ['site-key'] }),
        ...at(20 * second, { do: 'standby', node: 1 }),
        ...at(23 * second, { do: 'partition', parts: [[1]] }),
        ...at(24 * second, { do: 'revoke', node: 2 }),
        ...at(25 * second, { do: 'take-over', node: 1 }),
        ...at(30 * second, { do: 'mend' }),
        // A removal seals the secret with a new key.
        ...at(2 * minute, { do: 'revoke', node: 3 }),
        ...afterwards,
      ];
      const { world, violations } = play({ seed: 4, nodes: 4, plan });
      const unopened = world.nodes.slice(2, 3).flatMap((node) => [...unfollowedValuesOf(node).values()]);
      world.close();
      return { violations, unopened };
    };
    expect(withRemovalLost()).toEqual({
      violations: [],
      unopened: ['vault follows site-key, which does not open'],
    });
    const invited = withRemovalLost(
      ...at(3 * minute, { do: 'revoke', node: 2 }),
      ...at(4 * minute, { do: 'invite', node: 2 }),
    );
    expect(invited).toEqual({ violations: [], unopened: [] });
  });
});

describe('a planted mistake is found', () => {
  it("when a member takes the grove's value in place of its group's", () => {
    const { found } = played(
      fleet,
      storing(2, (commit) => jsonOf(commit).params),
    );
    expect(found).toContain('values-follow-levels: web had another value of greeting');
    expect(found).toContain(
      'verdict-is-true: calls n2 up to date, although web had another value of greeting',
    );
  });

  it('when a member outside the trial takes its value for a while', () => {
    const { found } = played(
      // Another change wakes the member's apps.
      trialOf('good', ...at(6 * second, { do: 'publish', name: 'motd', value: 'hello' })),
      storing(2, (commit) => jsonOf(commit).trial?.set),
    );
    expect(found).toContain(
      'tried-stays-in-trial: a command of web runs with "good", which is only tried on other members',
    );
  });

  it('when the leader ends the bake time early', () => {
    const hasty = withPorts(0, ({ clock }) => ({
      clock: {
        now: () => clock.now(),
        monotonicMs: () => 1.5 * clock.monotonicMs(),
        setTimeout: (callback, delayMs) => clock.setTimeout(callback, delayMs / 1.5),
        clearTimeout: (handle) => clock.clearTimeout(handle),
      },
    }));
    expect(played(trialOf('good'), hasty).found).toContain(
      'promoted-on-reports: promotes the trial 4 by itself without a report of n1 after the bake time',
    );
  });

  it('when a member forgets the health checks that failed', () => {
    const forgetful = withPorts(1, ({ changes }) => ({
      changes: {
        ...changes,
        confirm: (request, handler) =>
          changes.confirm(request, {
            ...handler,
            done: (outcome) => handler.done({ ...outcome, failure: null }),
          }),
      },
    }));
    expect(played(trialOf('flaky'), forgetful).found).toEqual([
      'promoted-after-bake: gives "flaky" to n0, and no member ran it well for the bake time',
    ]);
  });

  it("when a group's value is promoted on the evidence for the grove's", () => {
    const set = [
      { name: 'greeting', value: 'good' },
      { name: 'greeting', value: 'untried', on: 'north' },
    ];
    const plan = [
      ...fleet,
      ...at(5 * second, { do: 'settings', set, ...tryOn(1) }),
      ...at(20 * second, { do: 'trial', step: 'abort' }),
    ];
    const overlooked = withPorts(2, ({ store }) => ({
      store: { ...store, apps: { ...store.apps, followedParams: () => [] } },
    }));
    expect(played(plan).found).toEqual([]);
    expect(played(plan, overlooked).found).toEqual([
      'promoted-after-bake: gives "untried" to n2, and no member ran it well for the bake time',
    ]);
  });

  it("when a group's secret is sealed for the whole grove", () => {
    const forgetLevel = ({ leader }: World) => {
      const set = leader.setSecret.bind(leader);
      leader.setSecret = (change, values) => {
        if (change.kind !== 'settings') throw new Error('the plan sets its secrets as settings');
        const secrets = (change.secrets ?? []).map(({ name, kind }) => ({ name, kind, for: null }));
        set({ ...change, secrets }, values);
      };
    };
    const plan = [
      ...fleet,
      ...at(5 * second, { do: 'settings', secrets: [{ name: 'site-key', on: 'north' }] }),
    ];
    expect(played(plan, forgetLevel).found).toEqual([
      'secret-only-for-readers: n1 can open site-key in version 4',
    ]);
  });
});

it('a plan with groups and trials is read back from its text', () => {
  const { plan } = scriptOf(groupsAndTrials, 1);
  expect(parsePlan(JSON.stringify(plan))).toEqual({ plan });
});

// g[verify trial.silence] g[verify trial.waves]
longRun.it(
  'fifty members whose links break for 20 s every ten minutes finish a trial of three waves without a person',
  () => {
    const [members, everyMs, bakeSeconds] = [50, 10 * minute, 180];
    const sites = followers(members + 1);
    const untilMs = 3.5 * bakeSeconds * second + 2 * minute;
    // The breaks are spread evenly, so that at every moment some member is cut off.
    const isCut = (node: number, time: number) =>
      (time + everyMs - (node * everyMs) / members) % everyMs < 20 * second;
    const moments = Array.from({ length: untilMs / (4 * second) }, (_, index) => (index + 2) * 4 * second);
    const waves = [sites.slice(2, members / 3), 90];
    const plan: Plan = [
      ...at(0, { do: 'settings', ...greeting('the first') }),
      ...sites.flatMap((node) => following(node, { app: 'web', params: ['greeting'], confirms: node <= 2 })),
      ...at(5 * second, {
        do: 'settings',
        ...greeting('good'),
        try: { nodes: [1, 2], bakeSeconds, promotes: true, waves },
      }),
      ...moments.flatMap((time) =>
        at(
          time,
          { do: 'mend' },
          { do: 'partition', parts: sites.filter((node) => isCut(node, time)).map((node) => [node]) },
        ),
      ),
    ];
    const reported: string[] = [];
    let isPlaying = true;
    let startMs = 0;
    const listener: Check = {
      name: 'listener',
      heard: (_world, _node, { type }) =>
        void (isPlaying && type.startsWith('grove.trial-') && reported.push(type)),
    };
    const { world, violations } = play({
      ...{ seed: 1, nodes: members + 1, plan, checks: [...standardChecks(), listener] },
      progress: ({ network, time }, phase) => {
        isPlaying = phase === 'playing';
        if (phase === 'settling') startMs = time.now;
        // A partition of 20 s alone would only delay the lines of open links.
        const isDown = (node: number) => isPlaying && node !== 0 && isCut(node, time.now - startMs);
        for (const link of network.links())
          if (isDown(link.host.node) || isDown(link.peer.node)) link.breakOff('the path broke');
      },
    });
    world.close();
    expect(violations).toEqual([]);
    expect(reported).toEqual(
      ['started', 'widened', 'widened', 'passed', 'promoted'].map((step) => `grove.trial-${step}`),
    );
  },
  10 * minute,
);
