/** `/grove/…`: founding, joining and leaving a grove, and how it stands. */

import { pauseAfter } from '../../daemon/methods/lists.ts';
import { hasSignedApps } from '../../deploy/apps/methods/signer-notes.ts';
import { listHistory } from '../../deploy/releases/methods/history.ts';
import {
  decodeEnrolmentToken,
  decodeInvite,
  hasEnrolmentToken,
  type Invite,
  inviteFromParts,
  refuseField,
  roomUseOf,
} from '../../protocol/index.ts';
import type { Refusal, Result } from '../../protocol/types.ts';
import { fingerprintProblem, plainFingerprint } from '../../text/index.ts';
import { change, execute, joined, membership, numbered } from '../change.ts';
import type { ParamsOf } from '../contract/methods.ts';
import { type Refused, refuse } from '../errors.ts';
import { findMember, findRevoked } from '../find-member.ts';
import { implement, type Method, type MethodCall } from '../method.ts';
import { readMembers } from '../settings/read.ts';

const joinMethod = implement('/grove/join', async (call, params) => {
  const way = wayInOf(params);
  if (!way.ok) return way;
  const rollback = params.accept_rollback === true ? { acceptRollback: true } : {};
  const instead = params.instead === true ? { instead: true } : {};
  const named = params.request_id === undefined ? {} : { requestId: params.request_id };
  const options = { ...rollback, ...instead, ...named };
  const outcome = await execute(call, { type: 'join', ...way.value, ...options }, joined);
  if (!outcome.ok || !hasSignedApps(call.control) || !call.control.lacksSigners()) return outcome;
  return { ok: true, value: { ...outcome.value, needs_signers: true } };
});

// i[impl grove.join]
/** The text of a token or an invite, or an invite in three fields. */
function wayInOf(params: ParamsOf<'/grove/join'>): Result<{ invite: Invite; secret?: string }, Refusal> {
  const { invite, address, inviter_fp, leader_fp } = params;
  if (invite !== undefined) {
    const other = Object.keys({ address, inviter_fp, leader_fp }).find((field) => field in params);
    if (other !== undefined) {
      return refuseField(other, 'not together with invite');
    }
    if (hasEnrolmentToken(invite)) {
      const token = decodeEnrolmentToken(invite);
      return token.ok ? token : refuse('invalid_request', token.reason, { field: 'invite' });
    }
    const decoded = decodeInvite(invite);
    return decoded.ok
      ? { ok: true, value: { invite: decoded.value } }
      : refuse('invalid_request', decoded.reason.message, { field: 'invite' });
  }
  if (address === undefined) return missing('address');
  if (inviter_fp === undefined) return missing('inviter_fp');
  if (leader_fp === undefined) return missing('leader_fp');
  const parts = inviteFromParts(address, inviter_fp, leader_fp);
  return parts.ok
    ? { ok: true, value: { invite: parts.value } }
    : refuse('invalid_request', parts.reason.message, { field: 'address' });
}

function missing(field: string): Refused {
  return refuseField(field, 'give an invite, or address, inviter_fp and leader_fp');
}

// i[impl grove.methods]
export const groveMethods = [
  implement('/grove/init', (call, { label }) => execute(call, { type: 'init', label }, membership)),
  joinMethod,
  implement('/grove/leave', (call, { accept }) => execute(call, { type: 'leave', accept }, [])),
  // i[impl grove.withdraw]
  implement('/grove/withdraw', (call, { request_id }) =>
    execute(call, { type: 'withdraw', requestId: request_id }, ['withdrawn']),
  ),
  implement('/grove/accept-jump', (call, { seq }) => execute(call, { type: 'accept-jump', seq }, numbered)),
  implement('/grove/status', (call) => ({
    ok: true,
    value: call.control.status(),
  })),
  implement('/grove/capacity', ({ control }) => {
    const held = control.version();
    return held.ok ? { ok: true, value: roomUseOf(held.value) } : held;
  }),
  implement('/grove/capacity/set', async (call, { bytes_max, ...options }) => {
    const changed = await change(call, { kind: 'capacity', bytes: bytes_max }, options, numbered);
    return changed.ok ? { ok: true, value: { ...changed.value, bytes_max } } : changed;
  }),
  implement('/grove/members', (call) => readMembers(call.control)),
  implement('/grove/peers', (call) => call.control.peers()),
  implement('/grove/peers/add', async (call, { fingerprint, address }) => {
    const member = findPeer(call, fingerprint);
    if (!member.ok) return member;
    const named = member.value.fingerprint;
    const outcome = await execute(call, { type: 'add-address', fingerprint: named, address }, []);
    return outcome.ok ? { ok: true, value: { fingerprint: named, address } } : outcome;
  }),
  implement('/grove/rollout', async (call, { time_zone, failed_params }) => {
    const rollout = call.control.rollout(time_zone, failed_params);
    await pauseAfter(rollout.members);
    return { ok: true, value: rollout };
  }),
  implement('/grove/history', ({ control }, request) => listHistory(control, request)),
  implement('/grove/releases', async ({ control }, { app }) => {
    const held = control.version();
    return held.ok ? { ok: true, value: { app, releases: await control.releases(app) } } : held;
  }),
  implement('/grove/payload', (call, { seq, hash }) => call.control.payload(hash ?? seq)),
] satisfies Method[];

// g[impl dial.told]
/** A member or, on a node that may have missed versions, a hub that only those versions list. */
function findPeer({ control }: MethodCall, name: string): Result<{ readonly fingerprint: string }, Refusal> {
  const member = findMember(control, name);
  if (member.ok || member.reason.code !== 'not_found') return member;
  const [status, peers] = [control.status(), control.peers()];
  if (!status.is_member || status.role === 'leader' || !peers.ok) return member;
  if (peers.value.some((peer) => peer.connected && peer.fingerprint === status.leader_fp)) return member;
  const fingerprint = plainFingerprint(name);
  if (fingerprintProblem(fingerprint) === null) return { ok: true, value: { fingerprint } };
  const revoked = findRevoked(control, name);
  if (revoked.ok) return revoked;
  const message = `${member.reason.message}. Name a hub that this node does not know yet by its whole fingerprint`;
  return { ok: false, reason: { ...member.reason, message } };
}
