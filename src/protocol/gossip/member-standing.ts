/** Derives the state of a member (up to date, behind, off …) from its links and reports. */
import type { Report } from '../types.ts';

/** Stable: operators' programs read it. */
export type MemberState =
  /** Holds the newest version, and its apps follow it. */
  | 'up-to-date'
  /** The member is receiving the newest version, or its apps are taking over the new values. */
  | 'applying'
  /** Holds the newest version, and something that has to follow from it fails. */
  | 'failing'
  /** Answers, and holds an older version. */
  | 'behind'
  /** Has not answered since the newest version was published. */
  | 'silent'
  /** All links of the member ended and none was opened again. */
  | 'off'
  /** Was invited, and has not joined. */
  | 'invited'
  /** Not linked with this node, and its program sends no reports. */
  | 'unknown';

/** Times are milliseconds since the epoch by this node's clock. */
export interface MemberFacts {
  readonly report: Pick<Report, 'seq' | 'apps' | 'problems'> | null;
  /** When the report came. */
  readonly heardMs: number;
  /** The version that the member claims over a link that is up; null without one. */
  readonly linkedSeq: number | null;
  /** When the member's last link ended, as reported by its former peers; null if the member reported later. */
  readonly lostMs: number | null;
  /** This node started a moment ago, and waits for a link with the member. */
  readonly isAwaited: boolean;
  /** The member has had a link to some node at least once. */
  readonly hasJoined: boolean;
}

export interface NewestVersion {
  readonly seq: number;
  readonly publishedMs: number;
}

/** Time within which a running member answers a publish. */
export const answerWithinMs = 5_000;
/** Time within which a node that starts is linked with the members that run, although some dials fail. */
export const linkedWithinMs = 60_000;
/** Payload dates have whole seconds, so a report from the same second may be older than the payload. */
const timestampStepMs = 1_000;

/** Problem codes with which a member does not accept a version. */
const blocking: readonly string[] = ['store-degraded', 'created-in-future', 'seq-jump'];
/** Problems of apps that no operation of theirs counts as failed. */
const ofApps: readonly string[] = [
  'app-failing',
  'app-held',
  'install-failed',
  'mapping-incompatible',
  'file-differs',
];

// g[impl report.standing]
export function judgeStanding(facts: MemberFacts, newest: NewestVersion, nowMs: number): MemberState {
  const { report, heardMs, linkedSeq, lostMs, isAwaited, hasJoined } = facts;
  if (linkedSeq === null && lostMs !== null) return 'off';
  if (linkedSeq === null && isAwaited) return 'silent';
  const seq = Math.max(report?.seq ?? 0, linkedSeq ?? 0);
  if (report === null && linkedSeq === null) return hasJoined ? 'unknown' : 'invited';
  if (seq >= newest.seq) return standingOfApps(facts, newest);
  if (report?.problems.some((code) => blocking.includes(code)) === true) return 'behind';
  if (nowMs < newest.publishedMs + answerWithinMs) return 'applying';
  return report !== null && heardMs >= newest.publishedMs + timestampStepMs ? 'behind' : 'silent';
}

/** A member of an earlier program says nothing of its apps. */
function standingOfApps({ report }: MemberFacts, { seq }: NewestVersion): MemberState {
  if (report === null) return 'up-to-date';
  if (report.apps.failing > 0 || report.problems.some((code) => ofApps.includes(code))) return 'failing';
  return report.apps.waiting > 0 || report.seq < seq ? 'applying' : 'up-to-date';
}

/** Waiting does not change this state: the member has finished or is unreachable. */
export function isSettled(state: MemberState): boolean {
  return ['up-to-date', 'off', 'invited', 'unknown'].includes(state);
}

/** A received report with the time of its arrival. */
export interface HeardReport {
  readonly fingerprint: string;
  readonly report: Pick<Report, 'at' | 'lost'>;
  readonly heardMs: number;
}

/** The longest time a report may take from its author to the node that judges it. */
export const travelMsMax = 4_000;

// g[impl report.lost]
/**
 * Since when members are off, derived from reports about lost links. Members that were still running do not count: those
 * that reported later, and those that reported the loss of the same link themselves.
 */
export function lostMembers(heard: readonly HeardReport[]): ReadonlyMap<string, number> {
  const known = new Map(heard.map((row) => [row.fingerprint, row]));
  const lost = new Map<string, number>();
  for (const { fingerprint, report, heardMs } of heard) {
    for (const { fp, since } of report.lost) {
      // Uses the age of the loss, because clocks of different machines differ.
      const lostMs = heardMs - Math.max(0, Date.parse(report.at) - Date.parse(since));
      const itself = known.get(fp);
      const isThere =
        itself !== undefined &&
        (itself.heardMs > lostMs + travelMsMax ||
          itself.report.lost.some((other) => other.fp === fingerprint));
      if (!isThere) lost.set(fp, Math.max(lostMs, lost.get(fp) ?? 0));
    }
  }
  return lost;
}
