/** Scenarios with network partitions that heal. */
import type { Instruction, PlanAction } from '../plan/index.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, followers, minute, publishSteps, second } from './steps.ts';

interface Cut extends Pick<Scenario, 'name' | 'about'>, Partial<Pick<Scenario, 'nodes' | 'nodesMin'>> {
  readonly cut: (random: SeededRandom, nodes: number) => Instruction;
}

const cuts: readonly Cut[] = [
  {
    name: 'partition-halves',
    about: 'The grove falls into two halves for a while.',
    nodes: 14,
    cut: (random, nodes) => ({
      do: 'partition',
      parts: [random.sample(everybody(nodes), Math.floor(nodes / 2))],
    }),
  },
  {
    name: 'partition-star',
    about: 'All nodes reach one of them only, and it reaches all.',
    nodesMin: 3,
    cut: (random, nodes) => {
      const others = everybody(nodes).toSpliced(random.below(nodes), 1);
      return { do: 'cut-one-way', from: others, to: others };
    },
  },
  {
    name: 'partition-island',
    about: 'One node, the leader as often as not, is cut off from all others.',
    cut: (random, nodes) => ({ do: 'partition', parts: [[random.chance(0.5) ? 0 : random.below(nodes)]] }),
  },
  {
    name: 'partition-crumbs',
    about: 'Nobody reaches anybody for a while.',
    cut: (_random, nodes) => ({ do: 'partition', parts: everybody(nodes).map((node) => [node]) }),
  },
  {
    name: 'partition-one-way',
    about: 'What some nodes send does not reach the others; what the others send does arrive.',
    cut: (random, nodes) => {
      const from = random.sample(everybody(nodes), 1 + random.below(nodes - 1));
      return { do: 'cut-one-way', from, to: everybody(nodes).filter((node) => !from.includes(node)) };
    },
  },
];

export const singleCuts: readonly Scenario[] = cuts.map(({ cut, nodes = 10, ...named }) => ({
  ...named,
  nodes,
  write: (random, count) => during(cut(random, count), random),
}));

/** Publishes while the cut lasts, which the other side misses, and one after the network is whole again. */
function during(cut: Instruction, random: SeededRandom): PlanAction[] {
  // Shorter than an idle link lives, or longer.
  const lastsMs = random.pick([10 * second, 25 * second, 90 * second, 10 * minute]);
  return [
    ...publishSteps(0, 2, 2 * second, 'before'),
    ...at(5 * second, cut),
    ...publishSteps(7 * second, 4, lastsMs / 5, 'meanwhile'),
    ...at(5 * second + lastsMs, { do: 'mend' }),
    ...publishSteps(6 * second + lastsMs, 2, 10 * second, 'after'),
  ];
}

export const partitionFlapping: Scenario = {
  name: 'partition-flapping',
  about: 'A cut comes and goes, each time along another line, for seconds or for a minute.',
  nodes: 12,
  write: (random, nodes) => {
    const plan: PlanAction[] = publishSteps(0, 20, 6 * second);
    let time = second;
    for (let count = 0; count < 10; count += 1) {
      const part = random.sample(everybody(nodes), 1 + random.below(nodes - 1));
      plan.push(...at(time, { do: 'partition', parts: [part] }));
      time += random.pick([500, 5 * second, 40 * second]);
      plan.push(...at(time, { do: 'mend' }));
      time += random.pick([200, 3 * second, 20 * second]);
    }
    return [...plan, ...at(time, { do: 'publish', value: 'the last one' })];
  },
};

/** Removes and invites members while either they or the leader are cut off. */
export const revokeDuringPartition: Scenario = {
  name: 'revoke-during-partition',
  about:
    'Two members are removed during a partition, one on either side of it; one of them is invited again later and joins.',
  nodes: 10,
  nodesMin: 4,
  write: (random, nodes) => {
    const [near = 1, far = 2, ...rest] = random.sample(followers(nodes), nodes - 1);
    const others = rest.slice(0, Math.floor(rest.length / 2));
    const lastsMs = random.pick([10 * second, minute, 5 * minute]);
    const back = random.pick([near, far]);
    const later = 10 * second + lastsMs + minute;
    return {
      mustBeIn: [back],
      plan: [
        ...publishSteps(0, 2, second),
        ...at(5 * second, { do: 'partition', parts: [[far, ...others]] }),
        ...at(8 * second, { do: 'revoke', node: near }, { do: 'revoke', node: far }),
        ...publishSteps(9 * second, 2, 2 * second),
        ...at(10 * second + lastsMs, { do: 'mend' }),
        ...at(later, { do: 'invite', node: back }),
        // Whether or not the node knows of its removal, it has to leave before it can join.
        ...at(later + second, { do: 'leave', node: back }),
        ...at(later + 2 * second, { do: 'join', node: back, through: [0] }),
        ...publishSteps(later + 10 * second, 2, 5 * second),
      ],
    };
  },
};

/** None of the removed nodes joins again. A node that never received its removal keeps acting as a member. */
export const revokeAndInviteUnheard: Scenario = {
  name: 'revoke-and-invite-unheard',
  about: 'A member is removed and invited again while it is cut off, and never hears of either.',
  nodes: 8,
  nodesMin: 3,
  write: (random, nodes) => {
    const node = random.pick(followers(nodes)) ?? 1;
    return {
      mustBeIn: [node],
      plan: [
        ...publishSteps(0, 2, second),
        ...at(5 * second, { do: 'partition', parts: [[node]] }),
        ...at(8 * second, { do: 'revoke', node }),
        ...at(12 * second, { do: 'invite', node }),
        ...publishSteps(15 * second, 2, 2 * second),
        ...at(random.pick([20 * second, 2 * minute]), { do: 'mend' }),
      ],
    };
  },
};
