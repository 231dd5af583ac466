/**
 * One scenario for each way in which a member can break the protocol. The honest members have to stay
 * current.
 */
import { type Lie, memberLies } from '../plan/index.ts';
import type { Scenario } from './scenario.ts';
import { at, followers, publishSteps, second } from './steps.ts';

/** One liar in so many nodes. */
const nodesForEach = 5;

const words: { readonly [how in Lie]: string } = {
  replay: 'send old versions again',
  forge: 'send versions that the leader did not sign',
  fork: 'sign two contents as one version',
  garbage: 'send lines that are no messages',
  silence: 'pass no version on',
  mute: 'say nothing but their greeting',
  flood: 'tell addresses at which nobody is, as many as they may',
  echo: 'say everything a dozen times',
  boast: 'claim versions that nobody has published',
  impersonate: 'say hello under other members’ names',
  expel: 'tell those who greet them that they were removed',
  usurp: 'make themselves the leader, with grants that nobody gave',
  misreport: 'forge reports of others, and send old ones again',
  understate: 'claim older versions than they hold',
  extend: 'sign a version with an unknown field',
};

export const liars: readonly Scenario[] = memberLies.map((how) => ({
  name: `liars-${how}`,
  about: `Some members ${words[how]}.`,
  nodes: 10,
  nodesMin: 4,
  write: (random, nodes) => {
    const lying = random.sample(followers(nodes), Math.max(1, Math.floor(nodes / nodesForEach)));
    return [
      ...publishSteps(0, 3, second),
      ...at(3 * second, ...lying.map((node) => ({ do: 'lie' as const, node, how }))),
      ...publishSteps(5 * second, 12, 5 * second),
      // Broken links make every node forget which links were eager.
      ...at(30 * second, { do: 'break-links', share: 0.5 }),
    ];
  },
}));

export const forkingLeader: Scenario = {
  name: 'leader-forks',
  about: `The leader's key is used by somebody who makes it ${words.fork}.`,
  nodes: 10,
  nodesMin: 3,
  write: (random) => [
    ...at(0, { do: 'lie', node: 0, how: 'fork' }),
    ...publishSteps(second, 10, random.pick([200, 3_000])),
  ],
};
