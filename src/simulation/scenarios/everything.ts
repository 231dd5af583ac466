/** A scenario with every kind of fault, in random order. */
import { type Instruction, memberLies, type PlanAction } from '../plan/index.ts';
import { someSecret } from '../plan/secret-instructions.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { Scenario, Script } from './scenario.ts';
import { everybody, minute, publishSteps, second } from './steps.ts';

/** How much happens in a mix. */
interface Mix {
  readonly deedsMin: number;
  readonly deedsMax: number;
  readonly publishes: number;
  /** The instructions begin within this time. */
  readonly withinMs: number;
  /** Between the steps of one instruction. */
  readonly pausesMs: readonly number[];
  /** Share of the groves that change their leader. The payloads of the others have no terms. */
  readonly changingLeaders: number;
}

const long: Mix = {
  ...{ deedsMin: 10, deedsMax: 40, publishes: 20, withinMs: 5 * minute, changingLeaders: 0.5 },
  pausesMs: [0, 100, 3 * second, 20 * second, 2 * minute],
};
const brief: Mix = {
  ...{ deedsMin: 6, deedsMax: 12, publishes: 3, withinMs: 90 * second, changingLeaders: 1 },
  pausesMs: [0, 100, 3 * second, 3 * second, 20 * second],
};

export const everything: Scenario = {
  name: 'everything',
  about:
    'A random mix of all faults with changes of leaders, secrets, tokens, restores, members that come and go, and one member that lies.',
  nodes: 10,
  nodesMin: 4,
  write: (random, nodes) => mixed(long, random, nodes),
};

export const everythingBriefly: Scenario = {
  name: 'everything-briefly',
  about:
    'The same mix in a small grove and two minutes, always with changes of leaders: for thousands of seeds.',
  nodes: 5,
  nodesMin: 4,
  write: (random, nodes) => mixed(brief, random, nodes),
};

function mixed(mix: Mix, random: SeededRandom, nodes: number): Script {
  const { deedsMin, deedsMax, withinMs } = mix;
  const members = random.chance(0.3) ? Math.max(3, nodes - 2) : nodes;
  const liar = random.chance(0.3) ? 1 + random.below(members - 1) : null;
  const plan: PlanAction[] = publishSteps(0, mix.publishes, withinMs / mix.publishes);
  const how = random.pick(memberLies);
  if (liar !== null && how !== undefined) plan.push({ at: second, do: 'lie', node: liar, how });
  const changesLeaders = random.chance(mix.changingLeaders);
  if (changesLeaders && random.chance(0.6)) plan.push({ at: 0, do: 'recovery-key' });
  if (random.chance(0.1)) plan.push(...foundingAgain(random, nodes, liar, withinMs));
  const count = deedsMin + random.below(deedsMax - deedsMin);
  for (let index = 0; index < count; index += 1) {
    let time = random.between(0, withinMs);
    const isSuccession = changesLeaders && random.chance(0.25);
    for (const instruction of isSuccession
      ? someSuccession(random, nodes, liar)
      : someInstructions(random, nodes)) {
      plan.push({ ...instruction, at: time });
      time += random.pick(mix.pausesMs) ?? 0;
    }
  }
  return {
    members,
    fillerBytes: random.pick([0, 0, 10_000]),
    conditions: { loss: random.pick([0, 0, 0.1]), latencyMs: random.pick([10, 40, 200]) },
    plan,
  };
}

/** One random fault or operator command, with the action that ends it later. */
export function someInstructions(random: SeededRandom, nodes: number): readonly Instruction[] {
  const node = random.below(nodes);
  const follower = 1 + random.below(nodes - 1);
  const some = random.sample(everybody(nodes), 1 + random.below(nodes - 1));
  const others = everybody(nodes).filter((one) => !some.includes(one));
  const kinds: readonly (() => readonly Instruction[])[] = [
    () => [
      { do: 'crash', node },
      { do: 'start', node },
    ],
    () => [
      { do: 'stop', node },
      { do: 'start', node },
    ],
    () => [crashSomewhere(random, node), { do: 'publish', value: 'deadly' }, { do: 'start', node }],
    () => [{ do: 'power-cut', nodes: some }, ...some.map((one): Instruction => ({ do: 'start', node: one }))],
    () => [{ do: 'partition', parts: [some] }, { do: 'mend' }],
    () => [{ do: 'cut-one-way', from: some, to: others }, { do: 'mend' }],
    () => [{ do: 'break-links', share: random.fraction() }],
    () => [
      { do: 'clock', node, skewMs: random.between(-10 * minute, 10 * minute) },
      { do: 'clock', node, skewMs: 0 },
    ],
    () => [
      { do: 'slow-disk', node, commitMs: random.between(0, 2 * second) },
      { do: 'slow-disk', node, commitMs: 0 },
    ],
    () => [
      { do: 'full-disk', node, full: true },
      { do: 'full-disk', node, full: false },
    ],
    () => [
      { do: 'revoke', node: follower },
      { do: 'invite', node: follower },
      ...rejoin(random, follower, nodes),
    ],
    () => [{ do: 'invite', node: follower }, ...rejoin(random, follower, nodes)],
    () => [...rejoin(random, follower, nodes)],
    () => [{ do: 'publish', value: `${random.uint32()}` }],
    () => [
      { do: 'backup', node },
      { do: 'crash', node },
      { do: 'restore', node },
      { do: 'start', node },
    ],
    () => [
      { do: 'backup', node: 0 },
      { do: 'publish', name: `lost-${random.below(4)}`, value: `${random.uint32()}` },
      { do: 'revoke', node: follower },
      { do: 'crash', node: 0 },
      { do: 'restore', node: 0 },
      { do: 'start', node: 0 },
    ],
    () => [someSecret(random, nodes)],
    () => [someSecret(random, nodes), { do: 'revoke', node: follower }, someSecret(random, nodes)],
    () => {
      const token = `token-${random.below(3)}`;
      return [
        { do: 'token', token, uses: 1 + random.below(3), seconds: random.pick([30, 300, 86_400]) },
        ...(random.chance(0.3) ? [{ do: 'withdraw-token', token } as const] : []),
        { do: 'enrol', token, node: nodes - 1 - random.below(2) },
      ];
    },
    () => [{ do: 'join-instead', node, fails: random.chance(0.6) }],
  ];
  return random.pick(kinds)?.() ?? [];
}

/** A change of leaders. An operator does not give the grove to the member that lies. */
export function someSuccession(
  random: SeededRandom,
  nodes: number,
  liar: number | null,
): readonly Instruction[] {
  const node = someHonest(random, nodes, liar);
  const change: Instruction = { do: 'publish', name: `lost-${random.below(4)}`, value: `${random.uint32()}` };
  const kinds: readonly (readonly Instruction[])[] = [
    [
      { do: 'standby', node },
      { do: 'take-over', node },
    ],
    [
      { do: 'standby', node },
      { do: 'standby', node, off: true },
      { do: 'take-over', node },
    ],
    [
      { do: 'standby', node },
      { do: 'partition', parts: [[node]] },
      change,
      { do: 'revoke', node: random.below(nodes) },
      { do: 'take-over', node },
      { do: 'mend' },
    ],
    [{ do: 'hand-over', node }],
    [{ do: 'take-over', node, recovery: true }],
    [change, { do: 'take-over', node: 0 }],
  ];
  return random.pick(kinds) ?? [];
}

/** Late in the plan a member founds the grove again, and most of the others move to it. */
function foundingAgain(
  random: SeededRandom,
  nodes: number,
  liar: number | null,
  withinMs: number,
): readonly PlanAction[] {
  const at = random.between(withinMs / 2, withinMs);
  const moving = everybody(nodes).filter(() => random.chance(0.9));
  return [
    { at, do: 'found-again', node: someHonest(random, nodes, liar) },
    ...moving.map(
      (node): PlanAction => ({ at: at + random.between(second, minute), do: 'join-instead', node }),
    ),
  ];
}

function someHonest(random: SeededRandom, nodes: number, liar: number | null): number {
  return random.pick(everybody(nodes).filter((node) => node !== liar)) ?? 0;
}

function rejoin(random: SeededRandom, node: number, nodes: number): readonly Instruction[] {
  const through = [0, random.below(nodes)].filter((one) => one !== node);
  return [
    { do: 'leave', node },
    { do: 'join', node, through },
  ];
}

function crashSomewhere(random: SeededRandom, node: number): Instruction {
  const point = random.pick(['signing', 'verifying', 'before-commit', 'after-commit', 'sending'] as const);
  return { do: 'crash', node, point, after: random.below(6) };
}
