/** Secrets as an action of plans. */

import * as z from 'zod';
import { newSecretValue } from '../checks/secret-only-for-readers.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { World } from '../world/world.ts';
import { type InstructionOf, name, node, nodes, ofWorld, type StepFields } from './step-kind.ts';

const secretFields = {
  name,
  for: nodes.optional(),
  forAll: z.boolean().optional(),
  /** Another node than the newest leader, which may believe that it leads. */
  node: node.optional(),
};

/** The leader gives a secret a new value. Without `for` and `forAll` the secret keeps its readers. */
export const secretStep = ofWorld('secret', secretFields, setSecret);

function setSecret(world: World, instruction: StepFields<typeof secretFields>): void {
  const named = instruction.for?.flatMap((number) => world.nodes[number]?.fingerprint ?? []) ?? null;
  const keepsReaders = named === null && instruction.forAll !== true;
  const node = instruction.node === undefined ? world.leader : world.nodes[instruction.node];
  const members = node?.context?.membership?.members ?? [];
  // The operator interface refuses a reader that is no member.
  if (named?.some((fingerprint) => !members.includes(fingerprint)) === true) return;
  const value = newSecretValue(world, named ?? (keepsReaders ? 'same' : 'all'));
  node?.setSecret(
    { kind: 'secret', name: instruction.name, secretKind: 'password', for: named, keepsReaders },
    value,
  );
}

/** A new value for one of two secrets: for some nodes, for all, or for the same readers. */
export function someSecret(random: SeededRandom, nodes: number): InstructionOf<typeof secretStep.schema> {
  const name = random.chance(0.5) ? 'db-token' : 'smtp-password';
  const some = [...new Set([random.below(nodes), random.below(nodes)])];
  return { do: 'secret', name, ...random.pick([{ for: some }, { forAll: true }, {}, {}]) };
}
