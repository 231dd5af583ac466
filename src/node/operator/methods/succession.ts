/** `/grove/take-over` and related methods, which give a grove a new leader after its leader was lost. */

import * as z from 'zod';
import {
  encodeInvite,
  isHex,
  isObject,
  type LeftBehind,
  type MemberCount,
  type MembershipSummary,
  refuse,
  refuseField,
  type StartingPoint,
  signerOfSeed,
  unknownParts,
} from '../../protocol/index.ts';
import type { Payload, SuccessionChange } from '../../protocol/types.ts';
import { change, execute, membershipFields, numbered } from '../change.ts';
import { signedPayloadOf, wantedVersion } from '../grove-view.ts';
import { buildInvite } from '../invite-builder.ts';
import { forgetRecoveryKey, keptRecoveryKey } from '../kept-recovery-key.ts';
import { dismissLegacy } from '../key-legacy.ts';
import { leftBehindNotes } from '../left-behind.ts';
import { type MethodCall, method, result } from '../method.ts';
import { acceptOptions, changeOptions, fromSchema, recoveryKeySchema, recoverySchema } from '../params.ts';
import { entriesInForce } from '../read-history.ts';
import type { Changed, Dismissed, FoundedAgain, Recovered, TakenOver } from '../results.ts';
import { hashSchema } from '../schemas.ts';
import { recordAudit } from '../who-asked.ts';

/**
 * After a recovery or `found-again`, the answer lists this many recent versions for the operator to review.
 * `grove history` shows the earlier ones.
 */
const unreviewedMax = 10;

// i[impl grove.succession]
export const successionMethods = {
  /** Makes this node the leader, as a standby or with a grant of the recovery key. */
  '/grove/take-over': method({
    role: 'admin',
    params: () =>
      z.strictObject({
        recovery: recoverySchema.optional(),
        from: fromSchema.optional(),
        although_removed: z.boolean().optional(),
        ...changeOptions,
      }),
    result: result<TakenOver>(),
    run: async (call, { recovery, from, although_removed: althoughRemoved, ...options }) => {
      if (from !== undefined && recovery === undefined)
        return refuseField('from', 'only together with the recovery key');
      const wanted: SuccessionChange = {
        kind: 'take-over',
        ...(recovery === undefined ? {} : { recovery }),
        ...(from === undefined ? {} : { from }),
        ...(althoughRemoved === true ? { althoughRemoved } : {}),
      };
      const before = wantedVersion(call.node);
      // The guard `holding` refuses changes until a leader has heard from its members. A takeover has to work
      // even if the other members are unreachable, so always lift that guard. In a takeover without the
      // recovery key, the supervisor still waits briefly for the members that can be reached.
      const accept = [...(options.accept ?? []), 'holding'];
      const outcome = await change(call, wanted, { ...options, accept }, membershipFields);
      if (!outcome.ok || !before.ok) return outcome;
      const [former, { seq }] = [before.value, outcome.value];
      const summary = recovery === undefined ? {} : await describeRecovery(call, former, seq, from);
      const current = wantedVersion(call.node, seq);
      const isSuccessor = current.ok && former.leader_fp !== call.node.ownFingerprint;
      const notes = [...(outcome.value.notes ?? []), ...(isSuccessor ? leftBehindNotes(current.value) : [])];
      return { ok: true, value: { ...outcome.value, ...summary, ...(notes.length > 0 && { notes }) } };
    },
  }),
  /** Publishes the public half of the grove's recovery key. */
  '/grove/recovery-key/create': method({
    role: 'admin',
    params: () => z.strictObject({ recovery_key: recoveryKeySchema, ...changeOptions }),
    result: result<Changed>(),
    run: (call, { recovery_key: key, ...options }) =>
      change(call, { kind: 'recovery-key', key }, options, numbered),
  }),
  // g[impl terms.key-before-grant]
  /**
   * The recovery key that `standby add` or `hand-over` left in this node's data directory, as 64 hex digits;
   * null without one.
   */
  '/grove/recovery-key/read': method({
    role: 'admin',
    result: result<{ readonly seed: string | null }>(),
    run: (call) => {
      const seed = keptRecoveryKey(call.node)?.seed ?? null;
      if (seed !== null) recordAudit(call, '/grove/recovery-key/read', 'read the recovery key');
      return { ok: true, value: { seed } };
    },
  }),
  /** Deletes the recovery key from the data directory. `seed` proves that the caller has a copy. */
  '/grove/recovery-key/forget': method({
    role: 'admin',
    params: () => z.strictObject({ seed: z.string().max(64) }),
    result: result<Changed>(),
    run: (call, { seed }) => {
      const current = wantedVersion(call.node);
      if (!current.ok) return current;
      const isGroves = isHex(seed, 32) && signerOfSeed(seed).publicKey === current.value.recovery_key;
      const kept = keptRecoveryKey(call.node);
      if (kept !== null && !isGroves)
        return refuse(
          'requirements_invalid',
          'this is not the recovery key that the node keeps: save that key first',
        );
      if (isGroves) forgetRecoveryKey(call.node);
      recordAudit(call, '/grove/recovery-key/forget', 'moved the recovery key out');
      return { ok: true, value: { seq: current.value.seq } };
    },
  }),
  // g[impl terms.key-place]
  /**
   * Confirms that the caller has this recovery key. That ends the problem `recovery-key-on-node` on a leader
   * that did not create the key.
   */
  '/grove/recovery-key/confirm': method({
    role: 'admin',
    params: () => z.strictObject({ recovery_key: recoveryKeySchema }),
    result: result<Changed>(),
    run: (call, { recovery_key: key }) => {
      const current = wantedVersion(call.node);
      if (!current.ok) return current;
      if (key !== current.value.recovery_key)
        return refuse('requirements_invalid', 'this is not the recovery key of this grove');
      if (keptRecoveryKey(call.node) !== null)
        return refuse(
          'requirements_invalid',
          'this node still has the recovery key: `recovery-key create FILE` moves it out',
        );
      forgetRecoveryKey(call.node);
      recordAudit(call, '/grove/recovery-key/confirm', 'showed the recovery key');
      return { ok: true, value: { seq: current.value.seq } };
    },
  }),
  /** Founds a new grove with the members and params of a grove that nobody can lead. */
  '/grove/found-again': method({
    role: 'admin',
    params: () =>
      z.strictObject({
        from: fromSchema.optional(),
        keep_leader: z.boolean().optional(),
        ...acceptOptions,
      }),
    result: result<FoundedAgain>(),
    run: async (call, { from, keep_leader: keepsLeader, ...accepting }) => {
      // Read the history now, because it is deleted with the old grove.
      const recent = from === undefined ? await entriesInForce(call.node, unreviewedMax) : [];
      const command = { type: 'found-again', from, keepsLeader, ...accepting } as const;
      const outcome = await call.node.execute(command, call.actor);
      if (!outcome.ok) return outcome;
      const founded = outcome.value as MembershipSummary & MemberCount & StartingPoint & LeftBehind;
      const { grove_id, seq, members_count, from_seq, left_out, members_back } = founded;
      const { secrets_to_set, dropped_parts, dropped_trial } = founded;
      const invite = buildInvite(call);
      const text = invite.ok ? encodeInvite(invite.value) : null;
      const unreviewed = recent.filter(({ seq }) => seq <= Number(from_seq));
      const summary = { from_seq, left_out, members_back, dropped_parts, dropped_trial, unreviewed };
      return { ok: true, value: { grove_id, seq, members_count, invite: text, secrets_to_set, ...summary } };
    },
  }),
  /**
   * Dismisses the problem about a version's lost changes, a healed member's lost data, or a revoked key's
   * tokens and keys.
   */
  '/grove/undone/dismiss': method({
    role: 'admin',
    params: () => z.strictObject({ hash: hashSchema }),
    result: result<Dismissed>(),
    run: async (call, { hash }) => {
      const key = dismissLegacy(call, hash);
      if (key === null)
        return execute(call, { type: 'dismiss', hash }, ['seq', 'hash', 'dismissed', 'member']);
      const current = wantedVersion(call.node);
      return {
        ok: true,
        value: { seq: current.ok ? current.value.seq : 0, hash, dismissed: true, key: key.label },
      };
    },
  }),
};

/**
 * Describes the recovery that was published as version `seq`: which version it builds on, and what it
 * dropped. `before` is the payload that was in force before the recovery.
 */
async function describeRecovery(
  call: MethodCall,
  before: Payload,
  seq: number,
  from: number | string | undefined,
): Promise<Partial<Recovered>> {
  const published = wantedVersion(call.node, seq);
  if (!published.ok) return {};
  const { terms, standby = [], members } = published.value;
  const from_seq = terms?.[0].after?.seq ?? before.seq;
  const base = signedPayloadOf(call.node, from ?? from_seq);
  const named = (fingerprint: string) => {
    return { fingerprint, label: before.members.find(({ fp }) => fp === fingerprint)?.label ?? null };
  };
  const kept = standby.map(({ leader_fp }) => leader_fp);
  const dropped = (before.standby ?? [])
    .map(({ leader_fp }) => leader_fp)
    .filter((fp) => !kept.includes(fp) && fp !== published.value.leader_fp);
  const listed = new Set(before.members.map(({ fp }) => fp));
  return {
    from_seq,
    standbys: kept.map(named),
    dropped_standbys: dropped.map(named),
    dropped_parts: base.ok && isObject(base.value.payload) ? unknownParts(base.value.payload) : [],
    members_back: members
      .filter(({ fp }) => !listed.has(fp))
      .map(({ fp, label }) => ({ fingerprint: fp, label })),
    unreviewed: from === undefined ? await entriesInForce(call.node, unreviewedMax, from_seq + 1) : [],
  };
}
