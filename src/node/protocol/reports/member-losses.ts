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
  /** The member announced that it is leaving the grove. */
  readonly hasLeft: boolean;
  /**
   * The member said that it is shutting down. Reports do not carry this flag, so only the node at the other
   * end of the link knows it.
   */
  readonly hasStopped?: true;
  /** The member was refused, because it runs too old a release of Grove. */
  readonly isTooOld?: true;
  /**
   * This loss has been listed in a report. The flag is used only when a node has too many losses for one
   * report, and must spread them over several.
   */
  readonly isTold?: true;
  /**
   * The node that reported this loss has since restarted, and has forgotten the loss. Only the leader sets
   * this flag.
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
  /**
   * Lost members that the author listed in earlier reports, but that are missing from its current report. See
   * `earlierLosses`.
   */
  readonly earlierLost?: readonly LostLink[];
}

/** When and how a member went off, combined from all nodes that have lost their link to it. */
export interface Loss extends Pick<LostLink, 'hasLeft' | 'hasStopped' | 'isTooOld'> {
  /** When the member's last link ended. */
  readonly sinceMs: number;
  /**
   * The earliest time at which this node could have learned that the member was lost. Before that time, this
   * node considered the member to be running.
   */
  readonly knownMs: number;
  /**
   * The loss is only presumed, because no node saw a link to the member break. The leader has merely lost its
   * route to the member, which may well be running.
   */
  readonly isPresumed?: boolean;
}

/** The longest time a report may take from its author to the node that judges it. */
export const travelMsMax = 4_000;
/** Dates in reports and payloads have whole seconds. */
export const timestampStepMs = 1_000;

// g[impl report.lost]
/**
 * Returns the members that are off. The evidence is the lost links that the `heard` reports list, and this
 * node's `own` lost links.
 *
 * A lost link is ignored if the member at its other end is known to be still running. That is the case if the
 * member has reported since, or if it reports the same link as lost from its side.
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
    // This node has lost its link to the member. If the member's report says that it has lost this node too,
    // then only the link broke, and the member is still running.
    //
    // This holds only if another node relayed the report. A report that came over the link itself was sent
    // before the link broke, so it must be about an earlier outage. Reports that were loaded from the disk
    // are treated as relayed.
    const isMutual = known.get(link.fp)?.isRelayed !== false && hasLostToo(link, own.fingerprint);
    if (isHeardAfter(link) || isMutual) continue;
    const others = losses.get(link.fp);
    // This node and other nodes may all have lost the member. Normally use this node's own time of the loss,
    // because it is exact. But suppose that this node lost the member at 10:00, and the others only at 10:30.
    // Then the member was still running until 10:30, so keep the others' time.
    if (others !== undefined && others.knownMs > link.sinceMs + noticedWithinMs) continue;
    const { sinceMs, hasLeft, hasStopped, isTooOld = others?.isTooOld } = link;
    const how = { hasLeft, ...(hasStopped && { hasStopped }), ...(isTooOld && { isTooOld }) };
    losses.set(link.fp, { sinceMs, knownMs: sinceMs, ...how });
  }
  return losses;
}

/**
 * Whether a member's report, which arrived at `heardMs`, proves that the member was still running after a
 * peer lost its link to it. A report may still be in transit when its author dies. So normally it must arrive
 * more than `travelMsMax` after the loss.
 *
 * The rule is looser if the peer has since restarted and forgotten the loss (`isForgotten`). That peer will
 * never report that the member is back, so any report that arrives after the loss is accepted as proof.
 */
function outlives(heardMs: number, { sinceMs, isForgotten }: LostLink): boolean {
  return heardMs > sinceMs + (isForgotten ? 0 : travelMsMax);
}

/**
 * When a member vanishes without closing its links, its peers notice that at different times. This is the
 * longest gap between the first and the last of them.
 */
const noticedWithinMs = 45_000;

// g[impl report.lost-in-turn]
/**
 * Chooses the lost members that the next report lists. If they do not all fit, those that have not been
 * reported yet come first, and among them the most recently lost.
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
 * When `report` replaces its author's previous report, some lost members may no longer be listed. This
 * returns those that the leader must go on treating as lost.
 *
 * Normally there are none, because a report lists every loss that its author knows of. There are two
 * exceptions: the new report's list is full, or the author has restarted and may have forgotten its losses.
 * The leader then remembers each missing loss until the lost member reports again. To keep the list bounded,
 * it does not remember members that have never reported.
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
 * Returns the lost links that a report lists, with their times converted to this node's clock. The clocks of
 * two machines differ, so the conversion uses only how old each loss was when the report was written.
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
