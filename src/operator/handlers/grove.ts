/** `/grove/…`: founding, joining and leaving a grove, and how it stands. */
import * as z from 'zod';
import { decodeInvite, type Invite, inviteFromParts, pastedCharactersMax } from '../../protocol/index.ts';
import type { Json, Refusal, Verdict } from '../../protocol/types.ts';
import { execute, membership, numbered, requestIdSchema } from '../change.ts';
import type { HistoryEntry } from '../control.ts';
import { type Refused, refuse } from '../errors.ts';
import { findMember } from '../find-member.ts';
import { historyEntriesMax } from '../limits.ts';
import { asJson, defineMethod, type Method } from '../method.ts';
import {
  countSchema,
  fingerprintSchema,
  hashSchema,
  labelSchema,
  nameSchema,
  noParams,
  paramNameSchema,
  peerAddressSchema,
  seqSchema,
  timeZoneSchema,
} from '../schemas.ts';
import { readMembers } from '../settings/read.ts';
import { whoAsked } from '../who-asked.ts';

const joinParams = z.strictObject({
  invite: z.string().max(pastedCharactersMax).optional(),
  address: peerAddressSchema.optional(),
  inviter_fp: fingerprintSchema.optional(),
  leader_fp: fingerprintSchema.optional(),
  accept_rollback: z.boolean().optional(),
  /** Leaves the node's present grove first, and returns to it if the join fails. */
  instead: z.boolean().optional(),
  request_id: requestIdSchema.optional(),
});

const joinMethod = defineMethod('/grove/join', joinParams, async (call, params) => {
  const invite = inviteOf(params);
  if (!invite.ok) return invite;
  const rollback = params.accept_rollback === true ? { acceptRollback: true } : {};
  const instead = params.instead === true ? { instead: true } : {};
  const named = params.request_id === undefined ? {} : { requestId: params.request_id };
  const options = { ...rollback, ...instead, ...named };
  return execute(call, { type: 'join', invite: invite.value, ...options }, [...membership, 'members_back']);
});

// i[impl grove.join]
/** The invite string, or the same said in three fields. */
function inviteOf(params: z.infer<typeof joinParams>): Verdict<Invite, Refusal> {
  const { invite, address, inviter_fp, leader_fp } = params;
  if (invite !== undefined) {
    const other = Object.keys({ address, inviter_fp, leader_fp }).find((field) => field in params);
    if (other !== undefined) {
      return refuse('invalid_request', `${other}: not together with invite`, { field: other });
    }
    const decoded = decodeInvite(invite);
    return decoded.ok ? decoded : refuse('invalid_request', decoded.reason.message, { field: 'invite' });
  }
  if (address === undefined) return missing('address');
  if (inviter_fp === undefined) return missing('inviter_fp');
  if (leader_fp === undefined) return missing('leader_fp');
  const parts = inviteFromParts(address, inviter_fp, leader_fp);
  return parts.ok ? parts : refuse('invalid_request', parts.reason.message, { field: 'address' });
}

function missing(field: string): Refused {
  return refuse('invalid_request', `${field}: give an invite, or address, inviter_fp and leader_fp`, {
    field,
  });
}

// i[impl grove.methods]
export const groveMethods: readonly Method[] = [
  defineMethod(
    '/grove/init',
    () => z.strictObject({ label: labelSchema }),
    (call, { label }) => execute(call, { type: 'init', label }, membership),
  ),
  joinMethod,
  defineMethod(
    '/grove/leave',
    () => z.strictObject({ force: z.boolean().optional() }),
    (call, { force }) => execute(call, { type: 'leave', ...(force === true ? { force } : {}) }, []),
  ),
  // i[impl grove.withdraw]
  defineMethod(
    '/grove/withdraw',
    () => z.strictObject({ request_id: requestIdSchema }),
    (call, { request_id }) => execute(call, { type: 'withdraw', requestId: request_id }, ['withdrawn']),
  ),
  defineMethod(
    '/grove/accept-jump',
    () => z.strictObject({ seq: seqSchema }),
    (call, { seq }) => execute(call, { type: 'accept-jump', seq }, numbered),
  ),
  defineMethod('/grove/status', noParams, (call) => ({
    ok: true,
    value: call.control.status() as unknown as Json,
  })),
  defineMethod('/grove/members', noParams, (call) => asJson(readMembers(call.control))),
  defineMethod('/grove/peers', noParams, (call) => asJson(call.control.peers())),
  defineMethod(
    '/grove/peers/add',
    () => z.strictObject({ fingerprint: nameSchema, address: peerAddressSchema }),
    async (call, { fingerprint, address }) => {
      const member = findMember(call.control, fingerprint);
      if (!member.ok) return member;
      const named = member.value.fingerprint;
      const outcome = await execute(call, { type: 'add-address', fingerprint: named, address }, []);
      return outcome.ok ? { ok: true, value: { fingerprint: named, address } } : outcome;
    },
  ),
  defineMethod(
    '/grove/rollout',
    () => z.strictObject({ time_zone: timeZoneSchema.optional() }),
    (call, { time_zone }) => ({ ok: true, value: call.control.rollout(time_zone) as unknown as Json }),
  ),
  defineMethod(
    '/grove/history',
    () =>
      z.strictObject({
        limit: countSchema(1, historyEntriesMax).optional(),
        before_seq: seqSchema.optional(),
        name: paramNameSchema.optional(),
      }),
    async (call, { limit, before_seq, name }) => {
      const history = await call.control.history({
        ...(limit === undefined ? {} : { limit }),
        ...(before_seq === undefined ? {} : { beforeSeq: before_seq }),
      });
      if (!history.ok) return history;
      return asJson({
        ok: true,
        value: (name === undefined ? history.value : historyOfParam(history.value, name)).map((entry) => ({
          ...entry,
          ...whoAsked(entry.actor),
        })),
      });
    },
  ),
  defineMethod(
    '/grove/payload',
    () => z.strictObject({ seq: seqSchema.optional(), hash: hashSchema.optional() }),
    (call, { seq, hash }) => call.control.payload(hash ?? seq),
  ),
];

// i[impl settings.history-of-param]
/** The versions that change the param on any level, each with only these changes and the steps of trials. */
function historyOfParam(entries: readonly HistoryEntry[], name: string): readonly HistoryEntry[] {
  return entries.flatMap((entry) => {
    const changes = entry.changes.filter((change) =>
      'name' in change ? change.name === name : 'trial' in change,
    );
    return changes.some((change) => 'name' in change) ? [{ ...entry, changes }] : [];
  });
}
