/**
 * The check `held-change-stays`: quiet in each way in which a change is lost, and loud with a planted
 * mistake.
 */
import { describe, expect, it } from 'vitest';
import type { DeployStore } from '../../src/deploy/ports.ts';
import type { Check } from '../../src/simulation/checks/index.ts';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import { at, minute, publishSteps, second } from '../../src/simulation/scenarios/steps.ts';

const lostChanges = (from: number) =>
  at(from, { do: 'revoke', node: 4 }, { do: 'publish', name: 'motd', value: 'lost' });
const later = publishSteps(4 * minute, 1, second);

/**
 * The recovery goes on from the version before the node's removal, and its answer names the node as a member
 * again.
 */
const recoveryOfRemoved = (...meanwhile: Plan): Plan => [
  ...at(0, { do: 'recovery-key' }),
  ...at(2 * second, { do: 'revoke', node: 2 }),
  ...meanwhile,
  ...at(10 * second, { do: 'take-over', node: 2, recovery: true }),
  ...at(30 * second, { do: 'hand-over', node: 3 }),
  ...later,
];

const plans: { readonly [title: string]: Plan } = {
  'a standby that was behind takes over': [
    ...at(0, { do: 'standby', node: 1 }),
    ...at(2 * second, { do: 'partition', parts: [[1]] }),
    ...lostChanges(3 * second),
    ...at(5 * second, { do: 'take-over', node: 1 }),
    ...at(minute, { do: 'mend' }),
    ...later,
  ],
  'a member leads that missed a takeover and a recovery': [
    ...at(0, { do: 'recovery-key' }),
    ...at(second, { do: 'standby', node: 1 }),
    ...at(2 * second, { do: 'partition', parts: [[0]] }),
    ...lostChanges(3 * second),
    ...at(4 * second, { do: 'crash', node: 0 }, { do: 'crash', node: 3 }, { do: 'mend' }),
    ...at(5 * second, { do: 'take-over', node: 1 }),
    ...at(20 * second, { do: 'take-over', node: 1, recovery: true }),
    ...at(30 * second, { do: 'start', node: 3 }),
    ...at(minute, { do: 'hand-over', node: 3 }),
    ...at(90 * second, { do: 'start', node: 0 }),
    ...later,
  ],
  'a restored leader publishes alone': [
    ...at(0, { do: 'backup', node: 0 }),
    ...lostChanges(3 * second),
    ...at(10 * second, { do: 'crash', node: 0 }, { do: 'restore', node: 0 }),
    ...at(11 * second, { do: 'partition', parts: [[0]] }, { do: 'start', node: 0 }),
    ...publishSteps(50 * second, 3, second),
    ...at(minute, { do: 'mend' }),
    ...later,
  ],
  'a leader publishes once more, because its full disk kept the takeover out': [
    ...at(0, { do: 'standby', node: 1 }),
    ...at(2 * second, { do: 'full-disk', node: 0, full: true }),
    ...at(3 * second, { do: 'take-over', node: 1 }),
    ...at(
      minute,
      { do: 'full-disk', node: 0, full: false },
      { do: 'publish', node: 0, name: 'motd', value: 'lost' },
    ),
    ...later,
  ],
  'a grant was taken back': [
    ...at(0, { do: 'standby', node: 1 }),
    ...at(2 * second, { do: 'partition', parts: [[0]] }),
    ...at(3 * second, { do: 'standby', node: 1, off: true }, { do: 'take-over', node: 1 }),
    ...at(40 * second, { do: 'publish', node: 1, name: 'motd', value: 'lost' }),
    ...at(minute, { do: 'mend' }),
    ...later,
  ],
  'a removed member recovers the grove without later changes, and hands it over': recoveryOfRemoved(
    ...lostChanges(5 * second),
  ),
};

function failedChecks(plan: Plan, mistake: (store: DeployStore) => DeployStore): readonly string[] {
  const { world, violations } = play({
    seed: 3,
    nodes: 5,
    plan,
    prepare: (made) => {
      made.mistakes = { ports: (_node, ports) => ({ ...ports, store: mistake(ports.store) }) };
    },
  });
  world.close();
  return [...new Set(violations.map(({ check }) => check))];
}

/** Members forget which payloads they replaced. */
function forgetful(store: DeployStore): DeployStore {
  return {
    ...store,
    commitPayloadUnflushed: ({ replaced: _, ...commit }) => store.commitPayloadUnflushed(commit),
  };
}

// g[verify undone.noticed] g[verify undone.told] g[verify undone.judged]
describe.each(Object.entries(plans))('when %s', (_title, plan) => {
  it('the leader names what is undone', () => {
    expect(failedChecks(plan, (store) => store)).toEqual([]);
  });

  it('the check finds members that keep quiet', () => {
    expect(failedChecks(plan, forgetful)).toEqual(['held-change-stays']);
  });
});

describe('versions that the operator leaves out in a recovery', () => {
  it('need not be named by the next leader', () => {
    expect(failedChecks(recoveryOfRemoved(), (store) => store)).toEqual([]);
  });

  // g[verify terms.replaced]
  it('are counted in the event of the node that recovers, as on the members', () => {
    const setAside: number[] = [];
    const counting: Check = {
      name: 'counting',
      heard: ({ nodes }, _node, event) => {
        if (event.type === 'grove.leader-replaced' && event.leader_fp === nodes[2]?.fingerprint)
          setAside.push(event.set_aside);
      },
    };
    play({ seed: 3, nodes: 5, plan: recoveryOfRemoved(), checks: [counting] }).world.close();
    expect(setAside).toEqual([1, 1, 1, 1, 1]);
  });
});
