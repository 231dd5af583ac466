/** Derives which members are off, and since when, from the links that this node and others have lost. */
import { reportLostMax } from '../limits.ts';
import type { Report } from '../types.ts';

/**
 * A node's record that its last link to a member has ended. Times are in milliseconds, by this node's
 * monotonic clock.
 */
export interface LostLink {
  readonly fp: string;
  readonly sinceMs: number;
  /** The member said that it leaves the grove. */
  readonly hasLeft: boolean;
  /**
   * The member said that it is shutting down. Reports do not carry this flag, so only the node at the other
   * end of the link knows it.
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
  /** The report was relayed by another member, and did not come directly from its author. */
  readonly isRelayed?: boolean;
  /** The losses that this author listed in earlier reports, and that do not fit into its current report. */
  readonly earlierLost?: readonly LostLink[];
}

/** How a member vanished. */
export interface Loss extends Pick<LostLink, 'hasLeft' | 'hasStopped' | 'isTooOld'> {
  /** When the member's last link ended. */
  readonly sinceMs: number;
  /**
   * The earliest time at which this node could have learned of the loss. Until then, the member counted as
   * running.
   */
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
 * Returns the members that are off, judging by the lost links in the `heard` reports and by this node's `own`
 * lost links. A lost link is ignored if its member is known to have kept running: the member has reported
 * since, or has itself reported the loss of the same link.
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
    // If the member also reports this node as lost, only the link broke, and the member still runs. That
    // holds only for a relayed report: one that arrived over the lost link itself must describe an earlier
    // loss. Reports loaded from the disk lack `isRelayed`, and count as relayed.
    const isMutual = known.get(link.fp)?.isRelayed !== false && hasLostToo(link, own.fingerprint);
    if (isHeardAfter(link) || isMutual) continue;
    const others = losses.get(link.fp);
    // Prefer the time at which this node lost the member, because that time is exact. But if other nodes lost
    // the member much later, it kept running after this link ended, so their time stays.
    if (others !== undefined && others.knownMs > link.sinceMs + noticedWithinMs) continue;
    const { sinceMs, hasLeft, hasStopped, isTooOld = others?.isTooOld } = link;
    const how = { hasLeft, ...(hasStopped && { hasStopped }), ...(isTooOld && { isTooOld }) };
    losses.set(link.fp, { sinceMs, knownMs: sinceMs, ...how });
  }
  return losses;
}

/**
 * Whether a member's report that arrived at `heardMs` proves that the member ran after it was lost. Normally
 * the report must arrive more than `travelMsMax` after the loss, because it may have been in transit.
 *
 * If the loss is marked `isForgotten`, any later report is enough, because the loss's reporter has restarted
 * and will never withdraw it. The same holds after a refused join, where no earlier report can be in transit.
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
 * Returns the earlier losses that the leader must remember when `report` replaces its author's previous
 * report.
 *
 * A report that is not full lists all losses that its author knows. So earlier losses are remembered only if
 * the new report is full, or if the author has restarted and may have forgotten them. Each is remembered
 * until the lost member reports again. Losses of members that have never reported are dropped, which bounds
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
