/** `/grove/revoke`: removes a member, and says what the removal does not end. */

import { refusalOf, shortFingerprint } from '../../protocol/index.ts';
import type { Named } from '../../text/index.ts';
import { afterRemoval } from '../after-removal.ts';
import { change, counted, numbered } from '../change.ts';
import type { Revoked } from '../contract/results.ts';
import { findMember } from '../find-member.ts';
import { findNamed } from '../find-named.ts';
import { implement, type MethodCall } from '../method.ts';
import { leftByNewLeader } from '../outdated-members.ts';
import { refuseStranding } from '../stranded-members.ts';

// g[impl removal.revoke]
export const revokeMethod = implement(
  '/grove/revoke',
  async (
    call,
    { fingerprint: name, recovery, destroyed = false, keep_token: keepsToken = false, ...options },
  ) => {
    const member = findMember(call.control, name);
    const key =
      member.ok || (recovery === undefined && !destroyed) ? member : findRemovedKey(call, name, member);
    if (!key.ok) return key;
    const { fingerprint } = key.value;
    const status = call.control.status();
    if (!status.is_member) return refusalOf('no-grove');
    const stranding = refuseStranding(call.control, key.value);
    // On another node a recovery would take the grove over. The removal is refused there, with the leader's name.
    const mayRecover = status.role === 'leader' && fingerprint !== status.own_fp;
    let { expect_seq } = options;
    let answer: Revoked = { seq: status.current_seq, members_count: status.members_count };
    // The recovery comes first: a wrong key then changes nothing, and no removed key can lead for a moment.
    if (recovery !== undefined && mayRecover) {
      const objections = [stranding, leftByNewLeader(call)];
      const recovered = await change(
        call,
        { kind: 'take-over', recovery },
        options,
        numbered,
        [],
        objections,
      );
      if (!recovered.ok) return recovered;
      answer = { ...answer, ...recovered.value, recovered: true };
      expect_seq = undefined;
    }
    if (member.ok || !mayRecover) {
      const revoked = await change(
        call,
        { kind: 'revoke', fp: fingerprint },
        { ...options, expect_seq },
        counted,
        [],
        answer.recovered === true ? [] : [stranding],
      );
      if (!revoked.ok) return revoked;
      answer = { ...answer, ...revoked.value };
    }
    answer = afterRemoval(call, [key.value], { keepsToken }, answer);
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
  const found = findNamed(name, removed, '`standby list`');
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
function whatRemains({ control }: MethodCall, fingerprint: string) {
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
