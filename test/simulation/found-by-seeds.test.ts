/**
 * The smallest plans of faults that random plans have found. Those of `everything-briefly` run in the network
 * of their seed.
 */
import { expect, it } from 'vitest';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import { everything, everythingBriefly } from '../../src/simulation/scenarios/everything.ts';
import { travellingFiles } from '../../src/simulation/scenarios/files.ts';
import { playScenario } from '../../src/simulation/scenarios/play-scenario.ts';
import { unwellServices } from '../../src/simulation/scenarios/services.ts';
import { at, second } from '../../src/simulation/scenarios/steps.ts';
import { groupsAndTrials } from '../../src/simulation/scenarios/trials.ts';

const found: readonly { title: string; seed: number; nodes: number; plan: Plan }[] = [
  {
    title:
      'a member whose disk was full stores a hand-over, and judges the next waiting payload by its own term',
    ...{ seed: 576, nodes: 4 },
    plan: [
      ...at(0, { do: 'full-disk', node: 1, full: true }),
      ...at(second, { do: 'hand-over', node: 1 }),
      ...at(8 * second, { do: 'standby', node: 2 }),
      ...at(8 * second + 200, { do: 'full-disk', node: 1, full: false }),
    ],
  },
  {
    title: 'a member whose hello lets the leader publish its removal gets no addresses',
    ...{ seed: 648, nodes: 4 },
    plan: [
      { at: 0, do: 'recovery-key' },
      { at: 34_510, do: 'stop', node: 1 },
      { at: 45_074, do: 'take-over', node: 2, recovery: true },
      { at: 48_052, do: 'join-instead', node: 2, fails: true },
      { at: 68_593, do: 'revoke', node: 1 },
    ],
  },
  {
    title: 'a wait does not count on a member that dies at its removal and is invited again at once',
    ...{ seed: 586, nodes: 5 },
    plan: [
      { at: 0, do: 'secret', name: 'smtp-password' },
      { at: 4_450, do: 'publish', value: 'one' },
      ...at(5 * second, { do: 'crash', node: 3, point: 'before-commit' }),
      ...at(5 * second, { do: 'revoke', node: 3 }, { do: 'invite', node: 3 }),
    ],
  },
];

// g[verify removal.sent-nothing-else]
it.each(found.map(({ title, ...options }) => [title, options] as const))('%s', (_title, options) => {
  const { world, violations } = playScenario(everythingBriefly, options);
  world.close();
  expect(violations).toEqual([]);
});

// g[verify terms.hand-over]
it('a member that joins with the payload that hands it the grove takes the lead', () => {
  const plan = [
    ...at(0, { do: 'leave', node: 2 }),
    ...at(second, { do: 'hand-over', node: 2 }),
    ...at(2 * second, { do: 'join', node: 2, through: [0] }),
  ];
  const { world, violations } = play({ seed: 1, nodes: 3, plan });
  world.close();
  expect([violations, world.leader.name]).toEqual([[], 'n2']);
});

it('a leader that stops right after a publish ends no wait for it', () => {
  const { world, violations } = playScenario(groupsAndTrials, { seed: 1503 });
  world.close();
  expect(violations).toEqual([]);
});

it('a wait in a grove that was founded again does not count on a linked node of the old grove', () => {
  const { world, violations } = playScenario(everythingBriefly, { seed: 232 });
  world.close();
  expect(violations).toEqual([]);
});

it('a site whose service dies while its hub restarts is heard again, and holds up the next wait', () => {
  const { world, violations } = playScenario(unwellServices, { seed: 80 });
  world.close();
  expect(violations).toEqual([]);
});

it('a restored leader with a full disk may relay a payload that it had published before', () => {
  const { world, violations } = playScenario(everything, { seed: 15, nodes: 6 });
  world.close();
  expect(violations).toEqual([]);
});

// g[verify transfer.holder]
it('a hub that answers first and sends nothing does not keep its sites from an honest hub', () => {
  const lyingPeer = travellingFiles.find(({ name }) => name === 'files-lying-peer') ?? expect.unreachable();
  const { world, violations } = playScenario(lyingPeer, { seed: 10 });
  world.close();
  expect(violations).toEqual([]);
});
