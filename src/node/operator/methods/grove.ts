/** The methods `/grove/…` with which a node creates or leaves a grove, and reports the grove's state. */

import * as z from 'zod';
import { fingerprintProblem, plainFingerprint } from '../../../support/text/index.ts';
import type { MembershipSummary, RoomUse } from '../../protocol/index.ts';
import { capacityBytesMax, payloadBytesLeaderMax, roomUseOf } from '../../protocol/index.ts';
import type { Refusal, Result } from '../../protocol/types.ts';
import { change, execute, membershipFields, numbered } from '../change.ts';
import { findMember, findRevoked } from '../find-member.ts';
import { signedPayloadOf, wantedVersion } from '../grove-view.ts';
import { type MethodCall, method, result } from '../method.ts';
import { acceptOptions, changeOptions, requestIdSchema } from '../params.ts';
import type { Changed, Empty, StoredPayload } from '../results.ts';
import {
  countSchema,
  hashSchema,
  labelSchema,
  nameSchema,
  peerAddressSchema,
  seqSchema,
} from '../schemas.ts';
import type { GroveStatus } from '../served-node.ts';

// i[impl grove.methods]
export const groveMethods = {
  /** Founds a grove that this node leads. */
  '/grove/init': method({
    role: 'admin',
    params: () => z.strictObject({ label: labelSchema }),
    result: result<MembershipSummary>(),
    run: (call, { label }) => execute(call, { type: 'init', label }, membershipFields),
  }),
  /** Leaves the grove. */
  '/grove/leave': method({
    role: 'admin',
    params: () => z.strictObject(acceptOptions),
    result: result<Empty>(),
    run: (call, { accept }) => execute(call, { type: 'leave', accept }, []),
  }),
  /** The node's state in its grove, with problems and advice. */
  '/grove/status': method({
    role: 'read',
    result: result<GroveStatus>(),
    run: (call) => ({
      ok: true,
      value: call.node.status(),
    }),
  }),
  /** A version with its signature. Default: the one in force. */
  '/grove/payload': method({
    role: 'read',
    params: () => z.strictObject({ seq: seqSchema.optional(), hash: hashSchema.optional() }),
    result: result<StoredPayload>(),
    run: (call, { seq, hash }) => signedPayloadOf(call.node, hash ?? seq),
  }),
  // i[impl grove.withdraw]
  /** Withdraws a pending change or join. */
  '/grove/withdraw': method({
    role: 'publish',
    storesNothing: true,
    params: () => z.strictObject({ request_id: requestIdSchema }),
    result: result<{ readonly withdrawn: boolean }>(),
    run: (call, { request_id }) => execute(call, { type: 'withdraw', requestId: request_id }, ['withdrawn']),
  }),
  /** Applies a version that was parked because its number is too far ahead. */
  '/grove/accept-jump': method({
    role: 'admin',
    params: () => z.strictObject({ seq: seqSchema }),
    result: result<Changed>(),
    run: (call, { seq }) => execute(call, { type: 'accept-jump', seq }, numbered),
  }),
  /** The used and free bytes of a version. */
  '/grove/capacity': method({
    role: 'read',
    result: result<RoomUse>(),
    run: ({ node }) => {
      const current = wantedVersion(node);
      return current.ok ? { ok: true, value: roomUseOf(current.value) } : current;
    },
  }),
  /** Publishes a new limit on the size of a version. */
  '/grove/capacity/set': method({
    role: 'admin',
    params: () =>
      z.strictObject({ bytes_max: countSchema(payloadBytesLeaderMax, capacityBytesMax), ...changeOptions }),
    result: result<Changed & { readonly bytes_max: number }>(),
    run: async (call, { bytes_max, ...options }) => {
      const changed = await change(call, { kind: 'capacity', bytes: bytes_max }, options, numbered);
      return changed.ok ? { ok: true, value: { ...changed.value, bytes_max } } : changed;
    },
  }),
  /** Tells the node where a member can be dialled. */
  '/grove/peers/add': method({
    role: 'admin',
    params: () => z.strictObject({ fingerprint: nameSchema, address: peerAddressSchema }),
    result: result<{ readonly fingerprint: string; readonly address: string }>(),
    run: async (call, { fingerprint, address }) => {
      const member = findPeer(call, fingerprint);
      if (!member.ok) return member;
      const named = member.value.fingerprint;
      const outcome = await execute(call, { type: 'add-address', fingerprint: named, address }, []);
      return outcome.ok ? { ok: true, value: { fingerprint: named, address } } : outcome;
    },
  }),
};

// g[impl dial.told]
/**
 * Finds the member whose address the operator wants to add. Normally the name must be on this node's member
 * list. But a node that has no link to the leader may have missed the version that added a new hub. Such a
 * node therefore also accepts a complete fingerprint that it does not know.
 */
function findPeer({ node }: MethodCall, name: string): Result<{ readonly fingerprint: string }, Refusal> {
  const member = findMember(node, name);
  if (member.ok || member.reason.code !== 'not_found') return member;
  const [status, peers] = [node.status(), node.peers()];
  if (!status.is_member || status.role === 'leader' || !peers.ok) return member;
  if (peers.value.some((peer) => peer.connected && peer.fingerprint === status.leader_fp)) return member;
  const fingerprint = plainFingerprint(name);
  if (fingerprintProblem(fingerprint) === null) return { ok: true, value: { fingerprint } };
  const revoked = findRevoked(node, name);
  if (revoked.ok) return revoked;
  const message = `${member.reason.message}. Name a hub that this node does not know yet by its whole fingerprint`;
  return { ok: false, reason: { ...member.reason, message } };
}
