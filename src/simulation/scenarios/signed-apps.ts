/** Scenarios in which the definitions of a signed app meet faults and changes of leaders. */
import type { Instruction, PlanAction } from '../plan/index.ts';
import { storeDamages } from '../world/damaged-store.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import { signedParam, signedValue } from '../world/simulated-signers.ts';
import { someInstructions, someSuccession } from './everything.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, second } from './steps.ts';

const roundsMs = [3 * second, 7 * second];

export const signedApps = {
  name: 'signed-apps',
  about:
    'Good, wrong and untrusted definitions are assigned, tried and withdrawn, among changes of signers and leaders and random faults: for thousands of seeds.',
  nodes: 3,
  nodesMin: 3,
  write: (random, nodes) => {
    const signers = (node: number): Instruction => ({
      do: 'signers',
      node,
      keys: random.pick([['old', 'new'], ['old', 'new'], ['old', 'new'], ['old'], ['new'], []]),
    });
    const moment = () => (random.pick(roundsMs) ?? 0) + random.between(-200, 1_500);
    const inTurn = (instructions: readonly Instruction[]) => {
      const [from, pauseMs] = [moment(), random.pick([100, second]) ?? 0];
      return instructions.flatMap((instruction, index) => at(from + index * pauseMs, instruction));
    };
    return [
      ...at(0, ...everybody(nodes).map(signers), { do: 'recovery-key' }),
      ...(random.chance(0.8) ? at(second, assigning(random, 'old good 0')) : []),
      ...roundsMs.flatMap((time) => someChange(random, nodes, time)),
      ...inTurn([signers(random.below(nodes))]),
      // The action `restore` leaves out the step of the real command that makes every app run again.
      ...inTurn(someInstructions(random, nodes).filter((instruction) => instruction.do !== 'restore')),
      ...inTurn(someSuccession(random, nodes, null)),
    ];
  },
} satisfies Scenario;

function someChange(random: SeededRandom, nodes: number, time: number): PlanAction[] {
  const node = random.below(nodes);
  if (random.chance(0.1)) return at(time, { do: 'settings', unset: [{ name: signedParam }] });
  if (random.chance(0.1))
    return at(time, { do: 'settings', set: [{ name: signedParam, on: node, value: '' }] });
  const key = random.pick(['old', 'old', 'new', 'new', 'thief']);
  const change = assigning(
    random,
    `${key} ${random.pick(['good', 'good', 'good', 'wrong', 'unpackaged'])} ${time}`,
  );
  if (random.chance(0.4)) return at(time, change);
  return [
    ...at(time, { ...change, try: { nodes: [node], bakeSeconds: 1, promotes: random.chance(0.5) } }),
    ...at(time + random.between(0, 3.9 * second), {
      do: 'trial',
      step: random.chance(0.7) ? 'abort' : 'promote',
    }),
  ];
}

/** Half of the definitions come with a value. */
function assigning(random: SeededRandom, title: string): Extract<Instruction, { do: 'settings' }> {
  const values = random.chance(0.5) ? [{ name: 'motd', value: `${random.uint32()}` }] : [];
  return { do: 'settings', set: [{ name: signedParam, value: signedValue(title) }, ...values] };
}

/**
 * A scenario in which members lose their databases, in whole or in part, among the faults of the signed apps'
 * scenario.
 */
export const damagedStores: Scenario = {
  name: 'damaged-stores',
  about:
    'Members find their databases gone, older or without a table, while signed apps change among faults and changes of leaders: for thousands of seeds.',
  nodes: 3,
  nodesMin: 3,
  write: (random, nodes) => {
    const plan = signedApps.write(random, nodes);
    const damages = Array.from({ length: 1 + random.below(3) }, () => {
      const [node, time] = [1 + random.below(nodes - 1), random.between(2 * second, 12 * second)];
      const how = random.pick([...storeDamages, 'gone', 'gone', 'gone', 'fell-back', 'fell-back'] as const);
      return [
        ...at(random.between(0, time), { do: 'backup', node }),
        ...at(time, { do: 'damage-store', node, how }),
        ...at(time + random.between(100, 3 * second), { do: 'start', node }),
      ];
    });
    return [...plan, ...damages.flat()];
  },
};
