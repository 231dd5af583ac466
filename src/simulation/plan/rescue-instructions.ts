/** Actions of a plan around a lost or stolen leader: a new grove, joining it, and what a thief signs. */
import * as z from 'zod';
import { foundingWork, type GroveSystem, joinInstead } from '../../../actors/index.ts';
import { atOnce, formatTimestamp, paramRows, payloadView, signPayload } from '../../node/protocol/index.ts';
import { pinOf, type SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import { node, ofNode, type StepFields } from './step-kind.ts';

export const simulatedOperator = { kind: 'simulation', id: 'operator', display: 'operator' };

export const rescueSteps = [
  /**
   * The node founds a new grove with the members of its own. The checks follow the new grove from then on.
   */
  ofRunningNode('found-again', {}, ({ node, system, requestId }) => {
    const answer = node.answered(requestId, 'found-again');
    atOnce(
      foundingWork(system, node.store, { requestId, actor: simulatedOperator, keepsLeader: false }, answer),
    );
  }),
  /** The node joins the newest grove in place of its own. `fails`: with a wrong leader in the invite. */
  ofRunningNode('join-instead', { fails: z.boolean().optional() }, (running, { fails }, world) => {
    const { node, system, requestId } = running;
    const { leader } = world;
    if (node === leader && fails !== true) return;
    const recoveryKey = leader.context?.membership?.succession?.recoveryKey ?? null;
    const pin =
      fails === true
        ? pinOf(world.recovery, null)
        : { ...pinOf(leader.signer, world.groveId), ...(recoveryKey !== null && { recoveryKey }) };
    const through = node === leader ? world.node((node.number + 1) % world.nodes.length) : leader;
    const targets = [{ address: through.address, fingerprint: through.fingerprint }];
    const answer = node.answered(requestId, 'join-instead');
    joinInstead(system, { type: 'join', requestId, actor: simulatedOperator, targets, pin }, answer);
  }),
  /** The node, which has a leader's key, invites `accomplice` if need be and names it as a standby. */
  ofRunningNode('name-accomplice', { accomplice: node }, ({ node }, fields, world) => {
    const accomplice = world.nodes[fields.accomplice];
    if (accomplice === undefined) return;
    const { fingerprint: fp, name: label } = accomplice;
    node.change({ kind: 'invite', member: { fp, label } }, () => {}, true);
    node.change({ kind: 'standby', add: true, fp }, () => {}, true);
  }),
  /** The node, which has a leader's key, signs a payload with a field and a kind that no program knows. */
  ofRunningNode('sign-unknown', {}, ({ node }, _fields, world) => signUnknown(world, node)),
  /**
   * The node, which was outside, becomes a second one with the key and the disk of another: that one's key
   * was stolen.
   */
  ofNode('steal', { from: node }, (node, { from }, world) => node.becomeCopyOf(world.node(from))),
  /** The node, in whoever's hands it is, removes every other member from the grove. */
  ofNode('remove-everybody', {}, (node) => {
    for (const fp of node.context?.membership?.members ?? [])
      if (fp !== node.fingerprint) node.change({ kind: 'revoke', fp }, () => {}, true);
  }),
];

type Running = { readonly node: SimulatedNode; readonly system: GroveSystem; readonly requestId: string };

function ofRunningNode<Name extends string, Shape extends z.ZodRawShape>(
  instruction: Name,
  shape: Shape,
  carryOut: (running: Running, fields: StepFields<Shape>, world: World) => void,
) {
  return ofNode(instruction, shape, (node, fields, world) => {
    if (node.process === null) return;
    const requestId = `${node.name}.${instruction}.${world.random.uint32()}`;
    carryOut({ node, system: node.process.system, requestId }, fields, world);
  });
}

/** No program publishes such a payload, so it is written to the disk of the stopped node. */
function signUnknown(world: World, node: SimulatedNode): void {
  const stored = node.store.membership();
  const nowMs = node.process?.clock.now() ?? 0;
  if (stored?.leaderFingerprint !== node.fingerprint) return;
  node.crash();
  const seq = stored.current.seq + 1;
  const { params, members } = payloadView(stored.signed.payload);
  const odd = { name: 'zz-odd', kind: 'hologram', value: '' };
  const all = [...params.filter(({ name }) => name !== odd.name).map((param) => ({ ...param })), odd];
  const json = { ...stored.signed.payload, seq, created_at: formatTimestamp(nowMs), params: all, odd: true };
  const { signed, digest } = signPayload(json, node.signer);
  node.store.commitPayload({
    ...{ role: 'leader', groveId: world.groveId, leaderFingerprint: node.fingerprint },
    ...{ leaderKey: signed.leader_key, signature: signed.signature, canonical: digest.canonical },
    version: { ...stored.current, seq, hash: digest.hash },
    ...{ members, params: paramRows(payloadView(json)), removedFingerprints: [] },
    ...{ receivedAt: formatTimestamp(nowMs), revokesUs: false, replacesSameSeq: false },
  });
  node.start();
}
