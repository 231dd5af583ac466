/** Scenarios with crashes between any two steps of publishing, applying and running commands of apps. */
import type { PlanAction } from '../plan/index.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { crashPoints } from '../world/simulated-disk.ts';
import type { Scenario } from './scenario.ts';
import { at, boundApp, followers, publishSteps, second } from './steps.ts';

interface Death {
  readonly point: (typeof crashPoints)[number];
  /** The process passes the crash point this many times before it dies there. */
  readonly after: number;
}

/**
 * The crash points of one payload: `first`, before and after its commit, and after 0, 1, 2 or a random number
 * of sent lines.
 */
function deathsFrom(first: Death['point'], random: SeededRandom, nodes: number): Death[] {
  return [
    ...([first, 'before-commit', 'after-commit'] as const).map((point) => ({ point, after: 0 })),
    ...[0, 1, 2, random.below(nodes)].map((after) => ({ point: 'sending' as const, after })),
  ];
}

const gapMs = 50 * second;

/** What a publish comes to on a node with an app, step by step; and some time later. */
const appDeaths: readonly (Death | { readonly laterMs: number })[] = [
  { point: 'after-commit', after: 0 },
  { point: 'before-change', after: 0 },
  { point: 'after-change', after: 0 },
  { point: 'running', after: 0 },
  { laterMs: 3 * second },
  { point: 'before-record', after: 0 },
  { point: 'after-record', after: 0 },
];

export const crashes: readonly Scenario[] = [
  {
    name: 'crash-leader-at-every-step',
    about:
      'The leader dies while it signs, before and after it stores, and after some lines, and starts again each time.',
    nodes: 7,
    write: (random, nodes) =>
      deathsFrom('signing', random, nodes).flatMap((death, index): PlanAction[] => {
        const from = index * gapMs;
        return [
          ...at(from, { do: 'crash', node: 0, ...death }, { do: 'publish', value: `death ${index}` }),
          ...at(from + random.between(second, 10 * second), { do: 'start', node: 0 }),
          ...at(from + 15 * second, { do: 'publish', value: `after death ${index}` }),
        ];
      }),
  },
  {
    name: 'crash-followers-at-every-step',
    about:
      'Followers die while they verify, before and after they store, and after some lines of passing it on.',
    nodes: 9,
    write: (random, nodes) =>
      deathsFrom('verifying', random, nodes).flatMap((death, index): PlanAction[] => {
        const from = index * 15 * second;
        const dying = random.sample(followers(nodes), Math.ceil(nodes / 3));
        return [
          ...at(from, ...dying.map((node) => ({ do: 'crash' as const, node, ...death }))),
          ...publishSteps(from, 1, second, `death ${index}`),
          ...dying.flatMap((node) => at(from + random.between(second, 10 * second), { do: 'start', node })),
        ];
      }),
  },
  {
    name: 'crash-apps-at-every-step',
    about:
      'Members die before and after they store what their apps take, while a command runs, and before and after they store how it ended.',
    nodes: 6,
    write: (random, nodes) => [
      ...publishSteps(0, 1, second, 'the first'),
      ...followers(nodes).flatMap((node) => [
        ...boundApp(node),
        ...at(9 * second, { do: 'commands', node, app: 'web', ms: random.between(second, 15 * second) }),
      ]),
      // The last crash is not followed by a publish, so the interrupted work itself has to finish.
      ...random.sample(appDeaths, appDeaths.length).flatMap((death, index): PlanAction[] => {
        const from = 10 * second + index * 40 * second;
        const dying = random.sample(followers(nodes), Math.ceil(nodes / 2));
        const { laterMs = 0, ...point } = { laterMs: 0, ...death };
        // While the node is down, the leader publishes a new value or the previous one again.
        const meanwhile = random.pick(['meanwhile', `death ${Math.max(0, index - 1)}`]);
        const isLast = index === appDeaths.length - 1;
        return [
          ...at(from + laterMs, ...dying.map((node) => ({ do: 'crash' as const, node, ...point }))),
          ...publishSteps(from, 1, second, `death ${index}`),
          ...publishSteps(from + 10 * second, isLast ? 0 : 1, second, meanwhile),
          ...dying.flatMap((node) =>
            at(from + random.between(4 * second, 20 * second), { do: 'start', node }),
          ),
        ];
      }),
    ],
  },
];
