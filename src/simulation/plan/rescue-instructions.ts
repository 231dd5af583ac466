/** Actions of a plan around a lost or stolen leader: a new grove, joining it, and what a thief signs. */
import * as z from 'zod';
import { foundingWork, joinInstead } from '../../../actors/index.ts';
import { atOnce, formatTimestamp, paramRows, payloadView, signPayload } from '../../protocol/index.ts';
import { pinOf, type SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import type { InstructionOf } from './instruction-of.ts';

type RescueInstruction = InstructionOf<(typeof rescueSchemas)[number]>;

const at = z.number().min(0);
const node = z.int().min(0);

export const rescueSchemas = [
  /** The node founds a new grove with the members of its own. The checks follow the new grove from then on. */
  z.strictObject({ at, do: z.literal('found-again'), node }),
  /** The node joins the newest grove in place of its own. `fails`: with a wrong leader in the invite. */
  z.strictObject({ at, do: z.literal('join-instead'), node, fails: z.boolean().optional() }),
  /** The node, which has a leader's key, invites `accomplice` if need be and names it as a standby. */
  z.strictObject({ at, do: z.literal('name-accomplice'), node, accomplice: node }),
  /** The node, which has a leader's key, signs a payload with a field and a kind that no program knows. */
  z.strictObject({ at, do: z.literal('sign-unknown'), node }),
] as const;

const actor = { kind: 'simulation', id: 'operator', display: 'operator' };

export function carryOutRescue(world: World, instruction: RescueInstruction): void {
  const node = world.nodes[instruction.node];
  const system = node?.process?.system;
  if (node === undefined || system === undefined) return;
  const requestId = `${node.name}.${instruction.do}.${world.random.uint32()}`;
  switch (instruction.do) {
    case 'found-again': {
      const answer = node.answered(requestId, instruction.do);
      atOnce(foundingWork(system, node.store, { requestId, actor, keepsLeader: false }, answer));
      return;
    }
    case 'join-instead': {
      const { leader } = world;
      if (node === leader && instruction.fails !== true) return;
      const recoveryKey = leader.context?.membership?.succession?.recoveryKey ?? null;
      const pin =
        instruction.fails === true
          ? pinOf(world.recovery, null)
          : { ...pinOf(leader.signer, world.groveId), ...(recoveryKey !== null && { recoveryKey }) };
      const through = node === leader ? world.node((node.number + 1) % world.nodes.length) : leader;
      const targets = [{ address: through.address, fingerprint: through.fingerprint }];
      const answer = node.answered(requestId, instruction.do);
      joinInstead(system, { type: 'join', requestId, actor, targets, pin }, answer);
      return;
    }
    case 'name-accomplice': {
      const accomplice = world.nodes[instruction.accomplice];
      if (accomplice === undefined) return;
      const { fingerprint: fp, name: label } = accomplice;
      node.change({ kind: 'invite', member: { fp, label } }, () => {}, true);
      node.change({ kind: 'standby', add: true, fp }, () => {}, true);
      return;
    }
    case 'sign-unknown':
      signUnknown(world, node);
  }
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
