/** Scenarios in which the files of a signed app have to find their way to its members. */
import { fileLies } from '../plan/file-instructions.ts';
import type { Instruction, PlanAction } from '../plan/index.ts';
import { titleOfEdition } from '../world/carried-files.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import { signedParam, signedValue } from '../world/simulated-signers.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, followers, minute, second } from './steps.ts';

/** One copy takes 12 seconds, so that faults meet running fetches. */
const slowLines = at(0, { do: 'conditions', bytesPerMs: 25 });

/** The first leader gets the edition, and assigns it to these members. */
export function assignEdition(time: number, edition: number, members: readonly number[]): PlanAction[] {
  const value = signedValue(titleOfEdition(edition));
  return at(
    time,
    ...members.map((node): Instruction => ({ do: 'signers', node, keys: ['old'] })),
    { do: 'upload', node: 0, edition },
    { do: 'settings', set: members.map((on) => ({ name: signedParam, on, value })) },
  );
}

function each(
  time: number,
  what: 'expect-files' | 'damage-block' | 'stop' | 'start',
  nodes: readonly number[],
): PlanAction[] {
  return nodes.map((node) => ({ at: time, do: what, node }));
}

/** The nodes beside the leader and two hubs. */
const sitesOf = (nodes: number) => everybody(nodes).slice(3);

export const travellingFiles: readonly Scenario[] = [
  {
    name: 'files-far-member',
    about: 'In a mesh, the only member with the app is three links from the leader.',
    nodes: 8,
    nodesMin: 5,
    write: (_random, nodes) => [
      ...at(
        0,
        { do: 'cut-one-way', from: [0], to: sitesOf(nodes) },
        { do: 'cut-one-way', from: [1, 2], to: [nodes - 1] },
      ),
      ...assignEdition(90 * second, 1, [nodes - 1]),
      ...each(150 * second, 'expect-files', [nodes - 1]),
    ],
  },
  {
    name: 'files-two-hubs',
    about:
      'The leader and the sites are behind NAT, one site is metered, and one of two hubs dies during the fetch.',
    nodes: 8,
    nodesMin: 5,
    write: (random, nodes) => ({
      sites: { hubs: [1, 2], metered: [3] },
      plan: [
        ...slowLines,
        ...assignEdition(0, 1, sitesOf(nodes)),
        ...at(random.between(second, 40 * second), { do: 'crash', node: 1 + random.below(2) }),
        ...each(2 * minute + nodes * 15 * second, 'expect-files', sitesOf(nodes)),
      ],
    }),
  },
  {
    name: 'files-leader-off',
    about: 'Sites that were off get their files from the hub, which has no app, while the leader is off.',
    nodes: 8,
    nodesMin: 5,
    write: (_random, nodes) => ({
      sites: { hubs: [1] },
      plan: [
        ...each(0, 'stop', sitesOf(nodes)),
        ...assignEdition(5 * second, 1, sitesOf(nodes)),
        ...each(15 * second, 'stop', [0]),
        ...each(20 * second, 'start', sitesOf(nodes)),
        ...each(minute, 'expect-files', sitesOf(nodes)),
      ],
    }),
  },
  {
    name: 'files-lying-peer',
    about: 'The only hub that is on sends wrong bytes, too few or none. Then an honest hub starts.',
    nodes: 8,
    nodesMin: 5,
    write: (random, nodes) => ({
      sites: { hubs: [1, 2] },
      plan: [
        ...slowLines,
        ...each(0, 'stop', [2]),
        ...assignEdition(second, 1, sitesOf(nodes)),
        ...at(random.between(0, 20 * second), { do: 'file-lie', node: 1, how: random.pick(fileLies) }),
        ...each(minute, 'start', [2]),
      ],
    }),
  },
  {
    name: 'files-deltas',
    about: 'The second edition meets a hub that spoils its deltas, a hub that was off, and damaged bases.',
    nodes: 6,
    nodesMin: 5,
    write: (random, nodes) => ({
      sites: { hubs: [1, 2] },
      plan: [
        ...assignEdition(0, 1, sitesOf(nodes)),
        ...each(minute, 'expect-files', sitesOf(nodes)),
        ...each(minute, 'damage-block', sitesOf(nodes)),
        ...each(minute, 'stop', [2]),
        ...at(minute, { do: 'conditions', bytesPerMs: 25 }),
        ...assignEdition(minute + second, 2, sitesOf(nodes)),
        ...at(minute + random.between(0, 10 * second), {
          do: 'file-lie',
          node: 1,
          how: random.pick(fileLies),
        }),
        ...each(2 * minute, 'start', [2]),
      ],
    }),
  },
  {
    name: 'files-and-faults',
    about: 'Two editions of files meet power cuts, kills, broken links, partitions and damaged blocks.',
    nodes: 4,
    nodesMin: 3,
    write: (random, nodes) => ({
      sites: random.chance(0.5) ? { hubs: [1] } : {},
      plan: [
        ...slowLines,
        ...assignEdition(0, 1, sitesOf(nodes).concat(2)),
        ...assignEdition(random.between(second, minute), 2, sitesOf(nodes).concat(2)),
        ...followers(nodes).flatMap((node) => someFaults(random, node)),
      ],
    }),
  },
];

/** A node dies only once, because a change that is cut short twice is undone. */
function someFaults(random: SeededRandom, node: number): PlanAction[] {
  const moment = () => random.between(0, minute);
  const [downAt, cutAt] = [moment(), moment()];
  return [
    ...at(downAt, random.chance(0.5) ? { do: 'power-cut', nodes: [node] } : { do: 'crash', node }),
    ...at(downAt + second, { do: 'start', node }),
    ...at(cutAt, { do: 'partition', parts: [[node]] }),
    ...at(cutAt + moment(), { do: 'mend' }),
    ...at(moment(), { do: 'break-links', share: 0.5 }),
    ...at(moment(), { do: 'damage-block', node }),
  ];
}
