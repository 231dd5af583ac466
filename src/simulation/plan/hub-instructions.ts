/** Actions of a plan with which another machine takes the place of a hub. */
import * as z from 'zod';
import { pinOf } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import type { InstructionOf } from './instruction-of.ts';

type HubInstruction = InstructionOf<(typeof hubSchemas)[number]>;

const at = z.number().min(0);
const node = z.int().min(0);

export const hubSchemas = [
  /** Both processes die, and each machine gets the address of the other. */
  z.strictObject({ at, do: z.literal('swap-addresses'), node, with: node }),
  /** The node, which is invited, joins by the leader's dial, as after `grove invite --at`. */
  z.strictObject({ at, do: z.literal('join-dialled'), node }),
] as const;

const actor = { kind: 'simulation', id: 'operator', display: 'operator' };

export function carryOutOnHub(world: World, instruction: HubInstruction): void {
  const { leader, groveId } = world;
  const node = world.nodes[instruction.node];
  if (node === undefined) return;
  if (instruction.do === 'swap-addresses') {
    const other = world.nodes[instruction.with];
    if (other === undefined) return;
    node.crash();
    other.crash();
    [node.address, other.address] = [other.address, node.address];
    return;
  }
  const requestId = `${node.name}.${instruction.do}.${world.random.uint32()}`;
  const towards = ({ address, fingerprint }: typeof node) => ({
    requestId,
    actor,
    targets: [{ address, fingerprint }],
  });
  node.process?.system.ask(
    { type: 'join', ...towards(leader), pin: pinOf(leader.signer, groveId), leaderDials: true },
    node.answered(requestId, instruction.do),
  );
  leader.process?.system.ask(
    { type: 'addresses.learn', ...towards(node) },
    leader.answered(requestId, instruction.do),
  );
}
