/** `/grove/revoke`: removes a member, and says what the removal does not end. */
import * as z from 'zod';
import { shortFingerprint } from '../../protocol/index.ts';
import type { Json } from '../../protocol/types.ts';
import type { Named } from '../../text/index.ts';
import { change, changeOptions, counted, numbered } from '../change.ts';
import { findMember } from '../find-member.ts';
import { defineMethod, type MethodCall } from '../method.ts';
import { outdatedMembers } from '../outdated-members.ts';
import { findNamed, nameSchema } from '../schemas.ts';
import { recoverySchema } from './standbys.ts';

// g[impl removal.revoke]
export const revokeMethod = defineMethod(
  '/grove/revoke',
  () =>
    z.strictObject({
      fingerprint: nameSchema,
      recovery: recoverySchema.optional(),
      destroyed: z.boolean().optional(),
      ...changeOptions,
    }),
  async (call, { fingerprint: name, recovery, destroyed = false, ...options }) => {
    const member = findMember(call.control, name);
    const key =
      member.ok || (recovery === undefined && !destroyed) ? member : findRemovedKey(call, name, member);
    if (!key.ok) return key;
    const { fingerprint } = key.value;
    const status = call.control.status();
    // On another node a recovery would take the grove over. The removal is refused there, with the leader's name.
    const mayRecover = status.is_member && status.role === 'leader' && fingerprint !== status.own_fp;
    let { expect_seq } = options;
    let answer: { readonly [key: string]: Json } = status.is_member
      ? { seq: status.current_seq, members_count: status.members_count }
      : {};
    // The recovery comes first: a wrong key then changes nothing, and no removed key can lead for a moment.
    if (recovery !== undefined && mayRecover) {
      const outdated = outdatedMembers(call, options.force === true, 'follow another leader');
      const recovered = outdated ?? (await change(call, { kind: 'take-over', recovery }, options, numbered));
      if (!recovered.ok) return recovered;
      answer = { ...answer, ...(recovered.value as typeof answer), recovered: true };
      expect_seq = undefined;
    }
    if (member.ok || !mayRecover) {
      const revoked = await change(
        call,
        { kind: 'revoke', fp: fingerprint },
        { ...options, expect_seq },
        counted,
      );
      if (!revoked.ok) return revoked;
      answer = { ...answer, ...revoked.value };
    }
    if (destroyed) noteDestroyed(call, key.value);
    return { ok: true, value: { ...answer, ...whatRemains(call, fingerprint) } };
  },
);

type Found = ReturnType<typeof findMember>;

/** A key that was removed earlier and can still lead. */
function findRemovedKey({ control }: MethodCall, name: string, otherwise: Found): Found {
  if (!otherwise.ok && otherwise.reason.code !== 'not_found') return otherwise;
  const removed = control
    .leadingKeys()
    .filter(({ is_member }) => !is_member)
    .map(({ fingerprint, label }) => ({ fingerprint, label: label ?? shortFingerprint(fingerprint) }));
  const found = findNamed(name, removed, '`grove standby list`');
  return found.ok || found.reason.code !== 'not_found' ? found : otherwise;
}

function noteDestroyed({ control, actor }: MethodCall, { fingerprint, label }: Named): void {
  if (!control.leadingKeys().some((key) => key.fingerprint === fingerprint)) return;
  control.markDestroyed(fingerprint);
  control.record({
    method: '/grove/revoke',
    summary: `the machine ${label} (${fingerprint}) is destroyed`,
    actor,
  });
}

/** Each field is absent when there is nothing to say. */
function whatRemains({ control }: MethodCall, fingerprint: string): { readonly [key: string]: Json } {
  const key = control.leadingKeys().find((known) => known.fingerprint === fingerprint);
  const older = control
    .rollout()
    .members.filter((member) => member.is_older === true && member.state !== 'revoked')
    .map(({ fingerprint: fp, label }) => ({ fingerprint: fp, label }));
  return {
    ...(key === undefined ? {} : { can_still_lead: key.why, is_destroyed: key.is_destroyed }),
    ...(older.length === 0 ? {} : { older_members: older }),
  };
}
