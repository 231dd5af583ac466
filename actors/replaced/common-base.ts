/**
 * Finds the last payload on which both a replaced payload and the leader's history build, like a merge base
 * in git.
 *
 * Comparing the two sides shows the lost changes correctly only with exactly that base. With a later base,
 * the changes in force look as if the replaced side had taken them back. With an earlier base, the removal of
 * a member that joined in between is hidden.
 *
 * If the sides parted at a change of leader, the new leader's term names the payload that it continued from.
 * If they parted within one term, the leader was restored from a backup, and only the dates show where they
 * parted.
 *
 * What must always hold: a base is called exact only if the history has no gap in which the sides could have
 * parted.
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
   * Set if this process published the replaced payload itself. It is the number of the first payload in the
   * unbroken sequence that led to it.
   */
  readonly ownFromSeq: number | undefined;
}

// g[impl undone.cannot-tell]
export function commonBase(store: GroveStore, sides: Sides): CommonBase {
  const { replaced, current, rival } = sides;
  const later = [turnAfter(store, replaced) ?? current, current].flatMap((payload) =>
    withEarlierTerms(store, replaced, payload),
  );
  // A former leader that takes the grove back continues from a payload of its successor, and drops the
  // successor's term from its own `terms`. So only the terms of that earlier payload show what the two sides
  // share.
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
 * Returns `payload` and the earlier payloads at which its branch of the history turned, oldest first, back to
 * the terms of `replaced`. A branch turns at each change of leader, and whenever the leader withdraws a
 * standby's grant, which raises the payload's `issue`. A payload names only the point at which its newest
 * issue began, so the chain has to be followed step by step.
 */
function withEarlierTerms(store: GroveStore, replaced: Payload, payload: Payload): readonly Payload[] {
  const named = branchedFrom(replaced, payload);
  const base = named !== null && named.seq < payload.seq ? payloadOf(store, named) : null;
  if (base === null || isAcrossRecovery(replaced, base) || branchedFrom(replaced, base) === null)
    return [payload];
  return [...withEarlierTerms(store, replaced, base), payload];
}

/**
 * Finds the common base, starting from `named`, the version from which a later term says that it continued.
 * `later` has the payloads of the leader's history whose terms were examined to find it.
 */
function baseByTerms(
  store: GroveStore,
  replaced: Payload,
  named: VersionId,
  later: readonly Payload[],
): CommonBase {
  const stored = store.payloadAt(named.seq);
  // If the history has different content under that number, the sides parted even earlier.
  if (stored !== null && stored.version.hash !== named.hash) return { isExact: false, payload: null };
  const base = payloadOf(store, named);
  if (base === null) return earlierThan(store, named.seq, replaced);
  // After a second change of leader, the named payload may already belong to only one of the sides.
  const before = lastShared(replaced, base);
  if (before !== null && before.seq <= named.seq && before.hash !== named.hash)
    return baseByTerms(store, replaced, before, later);
  // The base's leader raised its `issue` (the generation of its grants) right after the base, yet the
  // replaced side has later payloads under the old issue. That leader must have been restored from a backup,
  // so the common base is unknown.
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
 * Whether `payload` has the same terms as `replaced` but a later date. Their leader was then restored before
 * it published `payload`, or its clock was set back.
 */
function isDatedLater(payload: Payload, replaced: Payload): boolean {
  return termChainOf(payload) === termChainOf(replaced) && createdMs(payload) > createdMs(replaced);
}

/**
 * Finds the common base by the payloads' dates, for sides that parted because the leader was restored from a
 * backup. It assumes that the restored leader published only after the last payload from before the restore.
 */
function baseByDates(store: GroveStore, { replaced, current, rival, ownFromSeq }: Sides): CommonBase {
  const other = rival ?? oldestFrom(store, replaced.seq + 1) ?? current;
  const endedMs = Math.min(createdMs(replaced), createdMs(other));
  // The history may hold the side from before the restore, while the replaced payload is from after it. No
  // date in the history then shows which version the backup had, so the base cannot be exact.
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

/** The stored payload with this number, or else with the next higher one. */
export function oldestFrom(store: GroveStore, seq: number): Payload | null {
  let oldest = store.payloadAt(seq);
  for (const stored of oldest === null ? storedVersions(store) : []) {
    if (stored.version.seq < seq) break;
    oldest = stored;
  }
  return oldest === null ? null : payloadView(oldest.signed.payload);
}

/** The oldest stored payload that has a higher number than `replaced` and different terms. */
function turnAfter(store: GroveStore, replaced: Payload): Payload | null {
  let turn: Payload | null = null;
  for (const { version, signed } of storedVersions(store)) {
    if (version.seq <= replaced.seq || version.termChain === termChainOf(replaced)) break;
    turn = payloadView(signed.payload);
  }
  return turn;
}
