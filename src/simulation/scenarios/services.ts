/** Scenarios in which a service meets several faults at once. */
import type { PlanAction } from '../plan/index.ts';
import { serviceParts } from '../plan/service-instructions.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { Scenario } from './scenario.ts';
import { at, outage, second } from './steps.ts';

const roundMs = 8 * second;
const rounds = 2;

export const secondFaults: Scenario = {
  name: 'apps-second-fault',
  about:
    'Values, trials and definitions of a service meet full disks, failing commands, edits, restores and a hub or leader that is off: for thousands of seeds.',
  nodes: 3,
  nodesMin: 3,
  write: (random, nodes) => {
    const site = { node: nodes - 1, link: random.chance(0.3) };
    const plan = [
      ...at(0, { do: 'publish', name: 'release', value: 'the first' }),
      ...at(second, { do: 'service', ...site }),
      ...at(7.5 * second, { do: 'backup', node: site.node }),
    ];
    for (let round = 1; round <= rounds; round += 1) {
      const from = round * roundMs;
      // Half of the faults begin within the change or its undo.
      const moment = () => from + random.between(-200, random.chance(0.5) ? 1_500 : roundMs);
      plan.push(...someChange(random, site, from), ...at(moment(), { do: 'backup', node: site.node }));
      for (let count = 1 + random.below(2); count > 0; count -= 1)
        plan.push(...someFault(random, site.node, moment()));
    }
    return { plan, sites: { hubs: [1] } };
  },
};

export const unwellServices: Scenario = {
  name: 'apps-unwell',
  about:
    'A watched service dies for minutes and a definition file is mistyped, while nodes crash and other values are published.',
  nodes: 3,
  nodesMin: 3,
  write: (random, nodes) => {
    const node = nodes - 1;
    const moment = () => random.between(20 * second, 280 * second);
    const [off, offAt, typoAt] = [random.pick([0, 1, node]), moment(), moment()];
    const typist = random.pick([1, node]);
    const plan = [
      ...at(0, { do: 'publish', name: 'release', value: 'the first' }),
      ...at(second, { do: 'service', node, link: false, watched: true }),
      ...at(40 * second, { do: 'service-fault', node, part: 'health', ms: 240 * second }),
      ...at(typoAt, { do: 'service-file', node: typist, refused: true }),
      ...at(typoAt + 10 * second, { do: 'publish', value: 'beside the typo' }),
      ...at(typoAt + 40 * second, { do: 'service-file', node: typist, refused: false }),
      ...outage(off, offAt, offAt + 5 * second),
      ...at(260 * second, { do: 'publish', value: 'beside the outage' }),
      ...at(330 * second, { do: 'publish', name: 'release', value: 'the second' }),
    ];
    return { plan, sites: { hubs: [1] } };
  },
};

function someChange(
  random: SeededRandom,
  site: { readonly node: number; readonly link: boolean },
  time: number,
): PlanAction[] {
  if (random.chance(0.15)) return at(time, { do: 'service', ...site, broken: random.chance(0.8) });
  const set = [
    { name: 'release', value: `${random.pick(['good', 'good', 'wrong', 'refused'])} ${random.uint32()}` },
  ];
  if (random.chance(0.5)) return at(time, { do: 'settings', set });
  return [
    ...at(time, { do: 'settings', set, try: { nodes: [site.node], bakeSeconds: 60, promotes: false } }),
    ...at(time + random.between(200, 6 * second), {
      do: 'trial',
      step: random.chance(0.7) ? 'abort' : 'promote',
    }),
  ];
}

function someFault(random: SeededRandom, node: number, time: number): PlanAction[] {
  const ms = random.between(500, 6 * second);
  switch (random.pick(['command', 'command', 'command', 'disk', 'edit', 'restore', 'off'] as const)) {
    case 'disk':
      return [
        ...at(time, { do: 'full-disk', node, full: true }, { do: 'service-fault', node, part: 'files', ms }),
        ...at(time + ms, { do: 'full-disk', node, full: false }),
      ];
    case 'edit':
      return at(time, { do: 'service-edit', node });
    case 'restore':
      return [
        ...at(time, { do: 'crash', node }, { do: 'restore', node }),
        ...at(time, { do: 'service-restored', node, newMachine: random.chance(0.5) }),
        ...at(time + 500, { do: 'start', node }),
      ];
    case 'off':
      return outage(random.pick([0, 1, node]), time, time + ms);
    default:
      return at(time, {
        do: 'service-fault',
        node,
        part: random.pick([...serviceParts, 'health', 'reload'] as const),
        ms,
      });
  }
}
