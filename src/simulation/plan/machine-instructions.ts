/** Gives a node a modelled machine, and makes the restarts on it hang. The leader assigns the shop with the action `settings`. */
import * as z from 'zod';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import type { InstructionOf } from './instruction-of.ts';

/** The key that a modelled machine trusts. */
export const shopKey = 'office';

type MachineInstruction = InstructionOf<(typeof machineSchemas)[number]>;

const ofNode = { at: z.number().min(0), node: z.int().min(0) };

export const machineSchemas = [
  z.strictObject({ ...ofNode, do: z.literal('machine') }),
  /** A process that is restarted within this time hangs until its next start. */
  z.strictObject({ ...ofNode, do: z.literal('machine-jam'), ms: z.number().min(0).max(3_600_000) }),
] as const;

export function carryOutOnMachine(
  { time }: World,
  node: SimulatedNode,
  instruction: MachineInstruction,
): void {
  if (instruction.do === 'machine') {
    node.modelMachine();
    node.signers.trust([shopKey]);
  } else if (node.machine !== null) {
    const untilMs = time.now + instruction.ms;
    node.machine.isJammed = () => time.now < untilMs;
  }
}
