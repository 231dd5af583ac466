/** What a disk has done to this node or to a member, and the leader's dismissal of a member's loss. */

import { dismissedLossesNote } from '../../../actors/index.ts';
import { currentPayload, type Dismissed, knownReports, type Problem } from '../../node/operator/index.ts';
import { type Healing, lostWritesNote } from '../../node/ports/index.ts';
import {
  describeLostParts,
  healingOf,
  isLossDismissed,
  parseTimestamp,
  problemOf,
  type ReportedHealing,
  someOf,
} from '../../node/protocol/index.ts';
import type { ControlSources } from './control-sources.ts';

/** A healing without a loss is shown this long, because a disk that fails once fails again. */
const shownMs = 7 * 24 * 60 * 60_000;
const membersMax = 10;

// g[impl healing.told]
/** `ownHealing`: this node's last healing, with what is still lost. */
export function storageProblems(parts: ControlSources, ownHealing: () => Healing | null): readonly Problem[] {
  const { system, store, clock } = parts;
  const { membership, revoked, rejoinRoute = null } = system.supervisor.getSnapshot().context;
  const { disk, access, unwritable, unrecorded, damage } = store.care.condition();
  const problems = [...damageProblems(parts)];
  if (disk !== null) problems.push(problemOf(`disk-${disk}`, unwritable));
  if (access === 'denied') problems.push(problemOf('store-denied', unwritable ?? ''));
  if (access === 'unreadable')
    problems.push(problemOf('store-unreadable', { part: 'the database', error: unwritable ?? '' }));
  if (unrecorded !== undefined) problems.push(problemOf('record-unwritable', { error: unrecorded }));
  if (rejoinRoute?.isRevoked === true && membership === null) problems.push(problemOf('revoked'));
  else if (rejoinRoute !== null && unwritable === null)
    problems.push(
      problemOf('version-lost', {
        seq: rejoinRoute.confirmed.seq,
        hasGrove: membership !== null,
        isRestored: rejoinRoute.backupSeq !== undefined,
        isRevoked: revoked || rejoinRoute.isRevoked,
      }),
    );
  // Nothing below can be read from a damaged database.
  if (damage !== null) return problems;

  const isRecent = ({ at }: { at: string }) => Math.abs(clock.now() - (parseTimestamp(at) ?? 0)) < shownMs;
  const factsOf = ({ at, ...healing }: ReportedHealing) => ({
    at,
    lost: healing.lostCount > 0 ? describeLostParts(healing) : null,
  });
  if (membership?.role !== 'leader') {
    const own = ownHealing();
    if (own === null || !isRecent(own)) return problems;
    return [...problems, problemOf('store-healed', factsOf({ ...own, lostCount: own.lost.length }), null)];
  }
  const dismissed = store.note(dismissedLossesNote);
  const lostWrites = store.note(lostWritesNote);
  // g[impl healing.lost-writes]
  if (lostWrites != null) problems.push(problemOf('writes-lost', lostWrites));
  const unrecording = membersWithoutRecoveryFile(parts);
  if (unrecording.length > 0) problems.push(problemOf('record-unwritable', { members: someOf(unrecording) }));
  const open = healedMembers(parts)
    .filter(
      ({ fp, healing }) =>
        !isLossDismissed(healing, dismissed[fp]) && (healing.lostCount > 0 || isRecent(healing)),
    )
    .sort((left, right) => right.healing.lostCount - left.healing.lostCount)
    .slice(0, membersMax);
  return [
    ...problems,
    ...open.map(({ fp, label, healing }) => ({
      ...problemOf('store-healed', factsOf(healing), { label, id: healing.id }),
      fingerprints: [fp],
    })),
  ];
}

// g[impl healing.leader]
/**
 * A restore loses a leader's newest versions, so it is advised only after a check of the database has failed
 * too.
 */
export function damageProblems({ system, store }: ControlSources): readonly Problem[] {
  const { damage, isUnchecked } = store.care.condition();
  if (damage === null) return [];
  const leads = system.membership?.role === 'leader';
  if (!leads || isUnchecked !== true) return [problemOf('store-damaged', damage, { leads })];
  const error = 'the error may pass, and the node checks every page within seconds';
  return [problemOf('store-unreadable', { part: 'the database', error })];
}

function membersWithoutRecoveryFile(parts: ControlSources): readonly string[] {
  const { known } = knownReports(parts);
  return (currentPayload(parts)?.members ?? [])
    .filter(
      ({ fp }) => fp !== parts.ownFingerprint && known.get(fp)?.report.problems.includes('record-unwritable'),
    )
    .map(({ label }) => label);
}

function healedMembers(parts: ControlSources) {
  const { known } = knownReports(parts);
  return (currentPayload(parts)?.members ?? []).flatMap(({ fp, label }) => {
    const healing = healingOf(known.get(fp)?.report ?? {});
    return healing === null ? [] : [{ fp, label, healing }];
  });
}

// g[impl healing.dismissed]
/** Null when no loss has this id. The id names one loss, so an operator cannot dismiss a later one unseen. */
export function dismissLoss(parts: ControlSources, id: string): Dismissed | null {
  const { system, store } = parts;
  const seq = system.membership?.version.seq ?? 0;
  if (store.note(lostWritesNote)?.id === id) {
    store.keepNotes(lostWritesNote.of(null));
    const own = currentPayload(parts)?.members.find(({ fp }) => fp === parts.ownFingerprint);
    return { seq, hash: id, dismissed: true, member: own?.label ?? 'this node' };
  }
  const healed = system.membership?.role === 'leader' ? healedMembers(parts) : [];
  const member = healed.find(({ healing }) => healing.id === id);
  if (member === undefined) return null;
  const before = store.note(dismissedLossesNote);
  const seen = healed.filter((one) => one === member || before[one.fp] === one.healing.id);
  store.keepNotes(
    dismissedLossesNote.of(Object.fromEntries(seen.map(({ fp, healing }) => [fp, healing.id]))),
  );
  system.reportFacts();
  return {
    seq,
    hash: id,
    dismissed: !isLossDismissed(member.healing, before[member.fp]),
    member: member.label,
  };
}
