/** Actions of a plan with which another machine takes the place of a lost hub. */
import { pinOf, type SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import { simulatedOperator } from './rescue-instructions.ts';
import { node, ofNode } from './step-kind.ts';

/** Actions of a plan with which another machine takes the place of a hub. */
export const hubSteps = [
  /** Both processes die, and each machine gets the address of the other. */
  ofNode('swap-addresses', { with: node }, (node, fields, world) => {
    const other = world.nodes[fields.with];
    if (other === undefined) return;
    node.crash();
    other.crash();
    [node.address, other.address] = [other.address, node.address];
  }),
  /** The node, which is invited, joins by the leader's dial, as after `grove invite --at`. */
  ofNode('join-dialled', {}, (node, _fields, world) => joinDialled(node, world)),
];

function joinDialled(node: SimulatedNode, world: World): void {
  const { leader, groveId } = world;
  const requestId = `${node.name}.join-dialled.${world.random.uint32()}`;
  const towards = ({ address, fingerprint }: typeof node) => ({
    requestId,
    actor: simulatedOperator,
    targets: [{ address, fingerprint }],
  });
  node.process?.system.ask(
    { type: 'join', ...towards(leader), pin: pinOf(leader.signer, groveId), leaderDials: true },
    node.answered(requestId, 'join-dialled'),
  );
  leader.process?.system.ask(
    { type: 'addresses.learn', ...towards(node) },
    leader.answered(requestId, 'join-dialled'),
  );
}
