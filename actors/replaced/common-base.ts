/**
 * When a payload was replaced, its history and the leader's history are like two branches in git, here called
 * sides. This file finds their merge base: the last payload that both sides build on.
 *
 * The lost changes can be listed correctly only with the exact base. If the chosen base is too late, the
 * leader's changes look as if the replaced side had undone them. If it is too early, a member may have joined
 * after the chosen base and been removed on the replaced side, and that removal goes unnoticed.
 *
 * If the sides diverged at a change of leader, the new leader's term names the payload from which it
 * continued. If they diverged within one term, the leader was restored from a backup, and only the payloads'
 * dates show where they diverged.
 *
 * What must always hold: a base is called exact only if the stored history has no gap in which the sides
 * could have diverged.
 */
import type { GroveStore } from '../../src/node/ports/index.ts';
import {
  branchedFrom,
  createdMs,
  earliest,
  isAcrossRecovery,
  lastShared,
  payloadView,
  termChainOf,
} from '../../src/node/protocol/index.ts';
import type { Payload, VersionId } from '../../src/node/protocol/types.ts';
import { storedVersions, storedWithHash } from '../payloads/last-listing.ts';

/**
 * The last payload on which both the replaced payload and the leader's history build. If `isExact` is false,
 * `payload` is some earlier common payload, or null if none is known.
 */
type CommonBase =
  | { readonly isExact: true; readonly payload: Payload }
  | { readonly isExact: false; readonly payload: Payload | null };

interface Sides {
  readonly replaced: Payload;
  readonly current: Payload;
  /**
   * The payload in the history that has the same number as `replaced` but different content, if there is one.
   */
  readonly rival: Payload | null;
  /**
   * Set if this process published the replaced payload itself. The process may have published several
   * payloads in a row that ended with the replaced one, and this is the number of the first of them.
   */
  readonly ownFromSeq: number | undefined;
}

// g[impl undone.cannot-tell]
export function commonBase(store: GroveStore, sides: Sides): CommonBase {
  const { replaced, current, rival } = sides;
  const later = [turnAfter(store, replaced) ?? current, current].flatMap((payload) =>
    withEarlierTerms(store, replaced, payload),
  );
  // Normally the list `terms` in the leader's payloads shows where the two histories diverged. But that list
  // can lose an entry. For example, B takes over from leader A, and later A takes the grove back and
  // continues from one of B's payloads. A's new payloads no longer list B's term. So look up the payload from
  // which A continued (`resumed`), and read the `terms` there.
  const [resumed] = later.flatMap((payload) => {
    const named = branchedFrom(replaced, payload);
    const base = named && payloadOf(store, named);
    if (!named || !base) return [];
    const isOfEndedTerm = (base.terms?.length ?? 1) > (payload.terms?.length ?? 1);
    return isOfEndedTerm || termChainOf(base) === termChainOf(replaced) ? [{ named, base }] : [];
  });
  const shared = earliest(
    resumed === undefined
      ? later.map((payload) => lastShared(replaced, payload))
      : [resumed.named, lastShared(replaced, resumed.base)],
  );
  if (shared !== null && shared.seq < replaced.seq) return baseByTerms(store, replaced, shared, later);
  const isBuiltOn = resumed !== undefined && createdMs(replaced) <= createdMs(resumed.base) && rival === null;
  return isBuiltOn ? { isExact: true, payload: replaced } : baseByDates(store, sides);
}

/**
 * Follows the history of `payload` back through its branch points, until it reaches the term of `replaced`.
 * Returns the payloads at those points, oldest first, and ends with `payload` itself.
 *
 * A branch point is a change of leader, or the withdrawal of a standby's grant. A withdrawal raises the
 * payload's counter `issue`. A payload names only the version at which its current `issue` began, so the
 * earlier branch points have to be found one by one.
 */
function withEarlierTerms(store: GroveStore, replaced: Payload, payload: Payload): readonly Payload[] {
  const named = branchedFrom(replaced, payload);
  const base = named !== null && named.seq < payload.seq ? payloadOf(store, named) : null;
  if (base === null || isAcrossRecovery(replaced, base) || branchedFrom(replaced, base) === null)
    return [payload];
  return [...withEarlierTerms(store, replaced, base), payload];
}

/**
 * Finds the last payload that the history of `replaced` shares with the leader's history, if the two diverged
 * at a change of leader.
 *
 * The search begins at `named`, the version from which a later leader says that it continued. `later` has the
 * payloads of the leader's history from which `named` was worked out.
 */
function baseByTerms(
  store: GroveStore,
  replaced: Payload,
  named: VersionId,
  later: readonly Payload[],
): CommonBase {
  const stored = store.payloadAt(named.seq);
  // `named` should be a version that both histories share. If the leader's history has a different payload
  // with that number, the histories diverged even earlier.
  if (stored !== null && stored.version.hash !== named.hash) return { isExact: false, payload: null };
  const base = payloadOf(store, named);
  if (base === null) return earlierThan(store, named.seq, replaced);
  // If the leader has changed twice, `base` may belong to the leader's history but not to the history of
  // `replaced`. In that case, search further back for a payload that both share.
  const before = lastShared(replaced, base);
  if (before !== null && before.seq <= named.seq && before.hash !== named.hash)
    return baseByTerms(store, replaced, before, later);
  // Check for a sign that the leader was restored from a backup. When a leader withdraws its standbys'
  // grants, it raises the counter `issue` in its payloads. Suppose that `base` is version 7, and the leader's
  // history raises `issue` in version 8. The history of `replaced` has another version 8 from the same
  // leader, with the old `issue`. A leader signs two versions 8 only after a restore. The backup may be older
  // than version 7, so it is unknown where the histories diverged.
  const endsIssue = later.some(
    ({ after, leader_fp }) => after?.hash === named.hash && leader_fp === base.leader_fp,
  );
  if (before !== null && before.seq > named.seq && endsIssue) return { isExact: false, payload: null };
  return isDatedLater(base, replaced)
    ? earlierThan(store, named.seq, replaced)
    : { isExact: true, payload: base };
}

function earlierThan(store: GroveStore, seq: number, replaced: Payload): CommonBase {
  for (const { signed } of storedVersions(store, seq)) {
    const payload = payloadView(signed.payload);
    if (!isDatedLater(payload, replaced)) return { isExact: false, payload };
  }
  return { isExact: false, payload: null };
}

/**
 * Whether `payload` is from the same term as `replaced`, but has a later date. `payload` has the lower
 * number, so it should be older. A later date means that the leader was restored from a backup before it
 * published `payload`, or that its clock was set back.
 */
function isDatedLater(payload: Payload, replaced: Payload): boolean {
  return termChainOf(payload) === termChainOf(replaced) && createdMs(payload) > createdMs(replaced);
}

/**
 * Finds the last payload that the history of `replaced` shares with the leader's history, if the two diverged
 * because the leader was restored from a backup. It compares the payloads' dates. It assumes that every
 * payload published after the restore has a later date than every payload published before the restore.
 */
function baseByDates(store: GroveStore, { replaced, current, rival, ownFromSeq }: Sides): CommonBase {
  const other = rival ?? oldestFrom(store, replaced.seq + 1) ?? current;
  const endedMs = Math.min(createdMs(replaced), createdMs(other));
  // A restore from a backup splits the leader's payloads into two branches: those published before the
  // restore, and those published after it. Usually `replaced` is on the earlier branch, and the stored
  // history is on the later one. If `replaced` is newer than the stored payload with the same number
  // (`rival`), it is the other way round. The stored dates then do not show which version the backup had, so
  // the result cannot be exact.
  let isExact = ownFromSeq !== undefined || rival === null || createdMs(rival) >= createdMs(replaced);
  let aboveSeq = ownFromSeq ?? replaced.seq;
  for (const { signed } of storedVersions(store, aboveSeq)) {
    const payload = payloadView(signed.payload);
    const isOnOneSide = (lastShared(replaced, payload)?.seq ?? Infinity) < payload.seq;
    if (createdMs(payload) <= endedMs && !isOnOneSide)
      return isExact ? { isExact: payload.seq + 1 === aboveSeq, payload } : { isExact, payload: null };
    [isExact, aboveSeq] = [true, payload.seq];
  }
  return { isExact: false, payload: null };
}

function payloadOf(store: GroveStore, version: VersionId): Payload | null {
  const stored = storedWithHash(store, version);
  return stored && payloadView(stored.signed.payload);
}

/** The stored payload with this number. If there is none, the stored payload with the next higher number. */
export function oldestFrom(store: GroveStore, seq: number): Payload | null {
  let oldest = store.payloadAt(seq);
  for (const stored of oldest === null ? storedVersions(store) : []) {
    if (stored.version.seq < seq) break;
    oldest = stored;
  }
  return oldest === null ? null : payloadView(oldest.signed.payload);
}

/**
 * Finds the first stored payload after `replaced` that has a different term chain, for example because the
 * leader has changed.
 */
function turnAfter(store: GroveStore, replaced: Payload): Payload | null {
  let turn: Payload | null = null;
  for (const { version, signed } of storedVersions(store)) {
    if (version.seq <= replaced.seq || version.termChain === termChainOf(replaced)) break;
    turn = payloadView(signed.payload);
  }
  return turn;
}
