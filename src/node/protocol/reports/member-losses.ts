/** Derives which members are off, and since when, from the links that this node and others have lost. */
import { reportLostMax } from '../limits.ts';
import type { Report } from '../types.ts';

/** A member whose last link with one node ended. Times are milliseconds by this node's monotonic clock. */
export interface LostLink {
  readonly fp: string;
  readonly sinceMs: number;
  /** The member said that it leaves the grove. */
  readonly hasLeft: boolean;
  /**
   * The member said that it stops. Reports do not carry this, so only the node at the other end of the link
   * knows it.
   */
  readonly hasStopped?: true;
  /** The member was refused, because its program is too old. */
  readonly isTooOld?: true;
  /**
   * A report has already named this loss. This is noted only while the node has more losses than a report
   * holds.
   */
  readonly isTold?: true;
  /**
   * The node that reported this loss has restarted since, and no longer knows of it. Only the leader sets
   * this.
   */
  readonly isForgotten?: true;
}

/** A received report with the time of its arrival. */
export interface HeardReport {
  readonly fingerprint: string;
  readonly report: Pick<Report, 'at' | 'lost'>;
  readonly heardMs: number;
  /** Another member brought the report, not the author's own link. */
  readonly isRelayed?: boolean;
  /** The losses from this author's earlier reports that the present report has no room for. */
  readonly earlierLost?: readonly LostLink[];
}

/** How a member vanished. */
export interface Loss extends Pick<LostLink, 'hasLeft' | 'hasStopped' | 'isTooOld'> {
  /** When the member's last link ended. */
  readonly sinceMs: number;
  /** The earliest time at which this node could learn of the loss. The member counted as heard until then. */
  readonly knownMs: number;
  /**
   * No node saw the member's link end. The leader has only lost its route to the member, which may well be
   * running.
   */
  readonly isPresumed?: boolean;
}

/** The longest time a report may take from its author to the node that judges it. */
export const travelMsMax = 4_000;
/** Dates in reports and payloads have whole seconds. */
export const timestampStepMs = 1_000;

// g[impl report.lost]
/**
 * Returns the members that are off. A lost member does not count if it is known to have kept running, because
 * it reported later or reported the loss of the same link itself. `own` has the links that this node lost.
 */
export function lossesOf(
  heard: readonly HeardReport[],
  own: { readonly fingerprint: string; readonly lost: readonly LostLink[] } | null,
): ReadonlyMap<string, Loss> {
  const known = new Map(heard.map((row) => [row.fingerprint, row]));
  const isHeardAfter = (link: LostLink) =>
    outlives(known.get(link.fp)?.heardMs ?? Number.NEGATIVE_INFINITY, link);
  const hasLostToo = ({ fp, hasLeft, isTooOld }: LostLink, reporter: string) =>
    !hasLeft && !isTooOld && known.get(fp)?.report.lost.some((other) => other.fp === reporter) === true;
  const losses = new Map<string, Loss>();
  for (const row of heard) {
    if (row.fingerprint === own?.fingerprint) continue;
    for (const link of [...(row.earlierLost ?? []), ...lostLinksOf(row)]) {
      if (isHeardAfter(link) || hasLostToo(link, row.fingerprint)) continue;
      const before = losses.get(link.fp);
      losses.set(link.fp, {
        sinceMs: Math.max(link.sinceMs, before?.sinceMs ?? link.sinceMs),
        knownMs: Math.min(link.sinceMs, before?.knownMs ?? Number.POSITIVE_INFINITY),
        hasLeft: link.hasLeft || before?.hasLeft === true,
        ...((link.isTooOld || before?.isTooOld) && { isTooOld: true }),
      });
    }
  }
  if (own === null) return losses;
  for (const link of own.lost) {
    // A report that arrived over the lost link itself describes an earlier loss. Stored reports lack
    // `isRelayed`, and count as relayed.
    const isMutual = known.get(link.fp)?.isRelayed !== false && hasLostToo(link, own.fingerprint);
    if (isHeardAfter(link) || isMutual) continue;
    const others = losses.get(link.fp);
    // This node's own time is exact. A much later loss elsewhere means that the member ran on without this
    // link.
    if (others !== undefined && others.knownMs > link.sinceMs + noticedWithinMs) continue;
    const { sinceMs, hasLeft, hasStopped, isTooOld = others?.isTooOld } = link;
    const how = { hasLeft, ...(hasStopped && { hasStopped }), ...(isTooOld && { isTooOld }) };
    losses.set(link.fp, { sinceMs, knownMs: sinceMs, ...how });
  }
  return losses;
}

/**
 * Whether a report that came at this time ends the loss. A forgotten loss ends with any later report, because
 * its reporter has restarted and will never withdraw the loss. A refused join also ends with any later
 * report, because no earlier report can be in transit.
 */
function outlives(heardMs: number, { sinceMs, isForgotten }: LostLink): boolean {
  return heardMs > sinceMs + (isForgotten ? 0 : travelMsMax);
}

/** When a member vanishes without closing its links, all its peers notice within this time of each other. */
const noticedWithinMs = 45_000;

// g[impl report.lost-in-turn]
/**
 * Chooses the losses for the next report. If not all fit, it prefers those that no report has named yet, and
 * among them the latest.
 */
export function lossesToTell(lost: readonly LostLink[]): readonly LostLink[] {
  if (lost.length <= reportLostMax) return lost;
  return [...lost.filter(({ isTold }) => isTold), ...lost.filter(({ isTold }) => !isTold)].slice(
    -reportLostMax,
  );
}

export function markReported(lost: readonly LostLink[], reported: Report['lost']): readonly LostLink[] {
  return lost.map((link) => (reported.some(({ fp }) => fp === link.fp) ? { ...link, isTold: true } : link));
}

// g[impl report.lost-in-turn]
/**
 * Returns the losses to remember when `report` replaces an earlier report of its author. Each is remembered
 * until the lost member reports. A report with room left names all losses of its author's process, but a
 * restarted hub may have forgotten earlier ones. Members without any report are not remembered, which bounds
 * the list.
 */
export function earlierLosses(
  before: Omit<HeardReport, 'fingerprint'>,
  report: Pick<Report, 'lost'>,
  known: { get(fingerprint: string): { readonly heardMs: number } | undefined },
  isRestarted: boolean,
): readonly LostLink[] {
  const all = [...(before.earlierLost ?? []), ...lostLinksOf(before)];
  const latest = new Map(
    all.map((link): [string, LostLink] => [link.fp, isRestarted ? { ...link, isForgotten: true } : link]),
  );
  for (const { fp } of report.lost) latest.delete(fp);
  const isFull = report.lost.length >= reportLostMax;
  return [...latest.values()].filter(
    (link) =>
      (isFull || link.isForgotten) &&
      !outlives(known.get(link.fp)?.heardMs ?? Number.POSITIVE_INFINITY, link),
  );
}

/**
 * Converts a report's losses to this node's clock. It uses the age of each loss, because the clocks of
 * different machines differ.
 */
export function lostLinksOf({ report, heardMs }: Pick<HeardReport, 'report' | 'heardMs'>): LostLink[] {
  return report.lost.map(({ fp, since, left, too_old }) => {
    const ageMs = Math.max(0, Date.parse(report.at) - Date.parse(since));
    return {
      fp,
      sinceMs: heardMs - ageMs,
      hasLeft: left === true,
      ...(too_old === true && { isTooOld: true }),
    };
  });
}
