/**
 * Keys that lead or could lead against the operator's will, and the recovery key that ends them, for
 * `grove status` and the page.
 */

import { recoveryKeyPlaceNote, removedLeaderNote } from '../../../actors/index.ts';
import {
  currentPayload,
  keptRecoveryKey,
  leadingKeys,
  memberName,
  type Problem,
} from '../../node/operator/index.ts';
import { problemOf, recoveryKeyFileName, shortFingerprint } from '../../node/protocol/index.ts';
import type { ControlSources } from './control-sources.ts';

export function removalProblems(parts: ControlSources): readonly Problem[] {
  const { membership, revoked, revocationReporters } = parts.system.supervisor.getSnapshot().context;
  const replaced = revocationReporters.length > 0 ? [problemOf('suspected-revoked', { leads: true })] : [];
  const leads = membership?.role === 'leader' && !revoked;
  return [
    ...removedLeader(parts),
    ...(leads ? [...replaced, ...removedKeys(parts), ...recoveryKeyNeeded(parts)] : []),
    ...keyOnNode(parts, leads),
  ];
}

// g[impl terms.key-place]
function keyOnNode(parts: ControlSources, leads: boolean): readonly Problem[] {
  const kept = keptRecoveryKey(parts);
  if (kept !== null) return [problemOf('recovery-key-on-node', { path: kept.path })];
  const payload = currentPayload(parts);
  const place = leads && payload?.recovery_key !== undefined ? parts.store.note(recoveryKeyPlaceNote) : null;
  if (payload === null || typeof place !== 'object' || place === null) return [];
  const { keeper } = place;
  const label = memberName(parts, keeper);
  const isMember = keeper !== parts.ownFingerprint && payload.members.some(({ fp }) => fp === keeper);
  const file = recoveryKeyFileName(payload.grove_id);
  return [problemOf('recovery-key-on-node', { label, file, member: isMember ? keeper : null })];
}

// g[impl removal.key-problem]
function removedKeys(parts: ControlSources): readonly Problem[] {
  const hasRecoveryKey = parts.system.membership?.succession?.recoveryKey != null;
  return leadingKeys(parts)
    .filter(({ is_member, is_destroyed }) => !is_member && !is_destroyed)
    .map(({ fingerprint, label, why }) => {
      const short = shortFingerprint(fingerprint);
      return problemOf(
        'removed-key-can-lead',
        { name: label ?? short, short, hasLed: why === 'former-leader' },
        hasRecoveryKey,
      );
    });
}

// g[impl removal.key-leads]
function removedLeader({ store }: ControlSources): readonly Problem[] {
  const alarm = store.note(removedLeaderNote);
  if (alarm == null) return [];
  const { fingerprint, label, removedAtSeq: seq, ...how } = alarm;
  return [problemOf('removed-key-leads', { name: label ?? shortFingerprint(fingerprint), seq, ...how })];
}

// g[impl terms.key-before-grant]
/** Only an earlier release lets a second key lead a grove without a recovery key. */
export function recoveryKeyNeeded(parts: ControlSources): readonly Problem[] {
  const payload = currentPayload(parts);
  if (payload?.terms === undefined || payload.recovery_key !== undefined) return [];
  const keys = new Set([
    ...(payload.standby ?? []).map(({ leader_fp }) => leader_fp),
    ...leadingKeys(parts).map(({ fingerprint }) => fingerprint),
  ]);
  const labels = payload.members.filter(({ fp }) => keys.has(fp)).map(({ label }) => label);
  return labels.length === 0 ? [] : [problemOf('recovery-key-needed', labels)];
}
