/**
 * Scenarios in which removed nodes go on asking, and in which a thief prepares the grove against its
 * recovery.
 */
import type { Scenario } from './scenario.ts';
import { at, everybody, minute, publishSteps, second } from './steps.ts';

export const removedAsksOn: Scenario = {
  name: 'removed-asks-on',
  about:
    'Removed nodes dial again and again and lie about what they hold, also to a member that missed their removal.',
  nodes: 6,
  nodesMin: 6,
  write: (random) => {
    const restarts = (node: number) =>
      [30, 40, 50, 60].flatMap((from) =>
        at(from * second + random.below(5_000), { do: 'crash', node }, { do: 'start', node }),
      );
    return [
      ...at(0, { do: 'standby', node: 1 }),
      ...at(2 * second, { do: 'stop', node: 2 }, { do: 'crash', node: 5 }),
      ...at(4 * second, { do: 'revoke', node: 3 }, { do: 'revoke', node: 4 }, { do: 'revoke', node: 5 }),
      ...at(6 * second, { do: 'lie', node: 4, how: 'understate' }),
      ...publishSteps(8 * second, 3, second, 'after the removal'),
      // Node 2 has missed the removals, and so has no payload that it may send.
      ...at(20 * second + random.below(2) * 5 * second, { do: 'start', node: 2 }),
      ...at(22 * second, { do: 'start', node: 5 }),
      ...restarts(3),
      ...restarts(4),
      ...publishSteps(30 * second, 40, second, 'while they ask'),
    ];
  },
};

export const patientThief: Scenario = {
  name: 'patient-thief',
  about:
    'A thief of the leader’s key names a standby, signs an unknown field or removes members one by one, and a recovery undoes it.',
  nodes: 7,
  nodesMin: 6,
  write: (random, nodes) => {
    const stolen = nodes - 1;
    const members = everybody(nodes - 1);
    // Node 3 recovers. It is removed first, so that it is a former member to all others.
    const others = members.filter((node) => node !== 0 && node !== 3);
    const removed = random.chance(0.8) ? [3, ...random.sample(others, random.below(others.length + 1))] : [];
    return {
      members: nodes - 1,
      asleep: [stolen],
      mustBeIn: members,
      plan: [
        ...at(0, { do: 'recovery-key' }),
        ...at(8 * second, { do: 'crash', node: 0 }, { do: 'steal', node: stolen, from: 0 }),
        ...at(12 * second, { do: 'standby', node: 2, by: stolen }),
        ...removed.flatMap((node, turn) => at((15 + 3 * turn) * second, { do: 'revoke', node, by: stolen })),
        ...at((20 + 3 * nodes) * second, { do: 'lie', node: stolen, how: 'extend' }),
        ...at((30 + 3 * nodes) * second, { do: 'take-over', node: 3, recovery: true }),
        // The thief's standby has no grant any more.
        ...at(13 * minute, { do: 'take-over', node: 2 }),
        ...publishSteps(14 * minute, 2, second, 'rescued'),
      ],
    };
  },
};
