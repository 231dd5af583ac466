/**
 * A kind of step is declared once, with its fields and with what it does. The type of its instruction follows
 * from the fields.
 */
import * as z from 'zod';
import { isName, nameRule } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';

/** Actions of one plan. */
export const actionsMax = 100_000;
/** A year; nobody plays longer. */
export const timeMax = 366 * 24 * 3_600_000;
export const nodeMax = 1_000_000;

export const node = z.int().min(0).max(nodeMax);
export const nodes = z.array(node).max(nodeMax);
export const time = z.number().min(0).max(timeMax);
export const word = z.string().max(65_536);
/** A param's or an app's. */
export const name = z.string().refine(isName, `is no name of a param or an app: ${nameRule}`);

/** Read-only throughout, and without the action's time. */
export type InstructionOf<Schema> = Schema extends z.ZodType ? Plain<Omit<z.infer<Schema>, 'at'>> : never;
export type StepFields<Shape extends z.ZodRawShape> = Plain<z.infer<z.ZodObject<Shape>>>;

type Plain<Value> = { readonly [Key in keyof Value]: Plain<Exclude<Value[Key], undefined>> };

export function ofWorld<Name extends string, Shape extends z.ZodRawShape>(
  instruction: Name,
  shape: Shape,
  carryOut: (world: World, fields: StepFields<Shape>) => void,
) {
  return {
    schema: z.strictObject({ at: time, do: z.literal(instruction), ...shape }),
    carryOut: (world: World, fields: object) => carryOut(world, fields as StepFields<Shape>),
  };
}

/** A step with the field `node`. It does nothing if the world lacks that node. */
export function ofNode<Name extends string, Shape extends z.ZodRawShape>(
  instruction: Name,
  shape: Shape,
  carryOut: (node: SimulatedNode, fields: StepFields<Shape>, world: World) => void,
) {
  return ofWorld(instruction, { node, ...shape }, (world, fields) => {
    const target = world.nodes[(fields as { readonly node: number }).node];
    if (target !== undefined) carryOut(target, fields as StepFields<Shape>, world);
  });
}
