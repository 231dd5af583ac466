/**
 * Finds the last payload on which a replaced payload and the leader's history both build.
 *
 * The comparison of the two sides is only right with exactly that payload. With a later payload, the changes
 * in force look as if the replaced side had taken them back. With an earlier one, the removal of a member
 * that joined in between is hidden. A term names the payload that it went on from. Within one term the sides
 * come from a restore, and only the dates tell.
 *
 * What must always hold: a payload is called exact only if the history has no gap in which the sides could
 * have parted.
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

/** Unless it is exact, `payload` is an earlier common one, if any is known. */
type CommonBase =
  | { readonly isExact: true; readonly payload: Payload }
  | { readonly isExact: false; readonly payload: Payload | null };

interface Sides {
  readonly replaced: Payload;
  readonly current: Payload;
  /** The payload of the history with the number of `replaced`, and other content. */
  readonly rival: Payload | null;
  /** This process has published the replaced side, from this number on. */
  readonly ownFromSeq: number | undefined;
}

// g[impl undone.cannot-tell]
export function commonBase(store: GroveStore, sides: Sides): CommonBase {
  const { replaced, current, rival } = sides;
  const later = [turnAfter(store, replaced) ?? current, current].flatMap((payload) =>
    withEarlierTerms(store, replaced, payload),
  );
  // A former leader that takes the grove back builds on a payload of a term that it ends. Only that payload's
  // terms tell what is shared.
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
 * `payload` and the payloads that its terms and issues went on from, oldest first, back to the terms of
 * `replaced`. A payload names only the start of its newest issue, so each withdrawn grant hides where the
 * issue before it began.
 */
function withEarlierTerms(store: GroveStore, replaced: Payload, payload: Payload): readonly Payload[] {
  const named = branchedFrom(replaced, payload);
  const base = named !== null && named.seq < payload.seq ? payloadOf(store, named) : null;
  if (base === null || isAcrossRecovery(replaced, base) || branchedFrom(replaced, base) === null)
    return [payload];
  return [...withEarlierTerms(store, replaced, base), payload];
}

/** `later`: the payloads of the history whose terms were asked. */
function baseByTerms(
  store: GroveStore,
  replaced: Payload,
  named: VersionId,
  later: readonly Payload[],
): CommonBase {
  const stored = store.payloadAt(named.seq);
  // Other content under that number: the sides had parted before.
  if (stored !== null && stored.version.hash !== named.hash) return { isExact: false, payload: null };
  const base = payloadOf(store, named);
  if (base === null) return earlierThan(store, named.seq, replaced);
  // After a second change of leaders, the named payload may belong to one side already.
  const before = lastShared(replaced, base);
  if (before !== null && before.seq <= named.seq && before.hash !== named.hash)
    return baseByTerms(store, replaced, before, later);
  // Its leader has ended the issue there, and yet the replaced side has later payloads of that issue: that
  // leader was restored.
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

/** The leader of both payloads was restored before it published `payload`, or its clock was set back. */
function isDatedLater(payload: Payload, replaced: Payload): boolean {
  return termChainOf(payload) === termChainOf(replaced) && createdMs(payload) > createdMs(replaced);
}

/** The restored leader published after the other side had ended. */
function baseByDates(store: GroveStore, { replaced, current, rival, ownFromSeq }: Sides): CommonBase {
  const other = rival ?? oldestFrom(store, replaced.seq + 1) ?? current;
  const endedMs = Math.min(createdMs(replaced), createdMs(other));
  // If the history has only the earlier side, no date in it shows where the restored leader began.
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

/** The oldest stored payload with a higher number and other terms. */
function turnAfter(store: GroveStore, replaced: Payload): Payload | null {
  let turn: Payload | null = null;
  for (const { version, signed } of storedVersions(store)) {
    if (version.seq <= replaced.seq || version.termChain === termChainOf(replaced)) break;
    turn = payloadView(signed.payload);
  }
  return turn;
}
