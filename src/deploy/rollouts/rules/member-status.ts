/**
 * The state of one member: up to date, behind, off … and why.
 *
 * The leader cannot inspect a member's machine. It has a signed report that may be an hour old, perhaps a
 * link, and what others say of links that they lost. These can disagree, and an operator who reads "up to
 * date" will not look any further.
 *
 * So `judgeMember` asks in a fixed order. Can the member be heard at all? Is its report from the process that
 * runs now? Does the report name the newest payload? Do its apps follow? The first "no" gives the state.
 *
 * What must always hold: a member is up to date only if its own report names this very payload, and only
 * while the leader would hear of its loss. Everything that shows a member's state shows this result. Times
 * are milliseconds by the monotonic clock of the judging node.
 */

import {
  detailsOf,
  isFailing,
  type Loss,
  problemEntry,
  type ReportHistory,
  timestampStepMs,
} from '../../../node/protocol/index.ts';
import type { PublishedVersion } from '../../../node/protocol/reports/published-version.ts';
import type { ReportFacts, VersionId } from '../../../node/protocol/types.ts';
import { appObstacle } from './app-readiness.ts';
import { onlyWaits } from './app-troubles.ts';

/** These words are stable. */
export type MemberState =
  /** Has reported that it has the newest version, and that its apps run with it. */
  | 'up-to-date'
  /** The member is receiving the newest version, or its apps are taking over the new values. */
  | 'applying'
  /** Has the newest version, and fails to apply it. */
  | 'failing'
  /** Answers, and has another version. */
  | 'behind'
  /** Has not answered since the newest version was published. */
  | 'silent'
  /** All links of the member ended and none was opened again. */
  | 'off'
  /** Was invited, and has not joined. */
  | 'invited'
  /** Not linked with this node, and no report of it has come. */
  | 'unknown';

/** A reason for a state that is not in the member's own report. */
export type VerdictCause =
  /** Two processes use the member's key, so its word does not say which machine has the version. */
  | 'identity-conflict'
  | 'left'
  /** Its peers refuse the member, because its program is too old. */
  | 'too-old'
  /** The member has healed its database and lost something, which no operator has dismissed yet. */
  | 'lost-data'
  /** The member's number is not lower, and its payload is another one. */
  | 'other-payload'
  /** The member's program does not know all parts of the payload. */
  | 'upgrade-needed'
  /** A signed app is assigned to the member, whose machine trusts no signer. */
  | 'no-signers'
  /** The payload has a secret for this member, and no key to it yet. */
  | 'no-key'
  /** The last report is from another process than the one that is linked. */
  | 'restarted'
  /** The member reported through another member, which is off or has restarted. */
  | 'cut-off'
  /** This node started a moment ago. */
  | 'awaited';

export interface MemberVerdict {
  readonly state: MemberState;
  readonly cause: VerdictCause | null;
  /** When the state began; null when that is unknown. */
  readonly sinceMs: number | null;
  /** The version at whose publish the member was heard, and that it did not confirm before it vanished. */
  readonly lostAfter: PublishedVersion | null;
  /** The member's last word was that it follows the newest version, even if it is off by now. */
  readonly hasConfirmed: boolean;
}

export type Said = Pick<ReportFacts, 'seq' | 'hash' | 'apps' | 'problems'>;

/** Nobody would report the loss of a member (`cut-off.ts`). */
export interface CutOff {
  /** When the leader learned that the member is cut off. */
  readonly knownMs: number;
  /**
   * Since when the leader expects the member to find a new path: `knownMs`, or when the member's hub came
   * back.
   */
  readonly awaitedMs: number;
}

/** Everything that a node knows of one member. */
export interface MemberEvidence {
  /** The newest report, its arrival, and since when the member's reports have had this content. */
  readonly heard: ({ readonly report: Said; readonly heardMs: number } & ReportHistory) | null;
  /** A link that is up: the version that the member claims over it, and the boot number of its process. */
  readonly link: {
    readonly holds: VersionId;
    readonly boot: string | null;
  } | null;
  readonly loss: Loss | null;
  readonly cutOff?: CutOff | null;
  /** The member has no link with the leader, and a neighbour that the leader hears would report its loss. */
  readonly isHeardByHub?: boolean;
  /** This node started or took over a moment ago, and has not heard the member yet. */
  readonly isAwaited: boolean;
  /** Of an awaited member: when it was linked or heard last. */
  readonly seenMs?: number;
  /** The member has had a link to some node at least once. */
  readonly hasJoined: boolean;
  readonly hasConflict: boolean;
  readonly lacksKey: boolean;
  readonly hasUnseenLoss?: boolean;
  /** The params of the signed apps that are assigned to the member. Absent in a grove without signed apps. */
  readonly assigned?: readonly string[];
}

/** The payload that members are judged by. */
export interface WantedPayload {
  readonly newest: PublishedVersion;
  /** The last versions, oldest first, with the newest one. */
  readonly versions: readonly PublishedVersion[];
}

/** Time within which a running member answers a publish. */
export const answerWithinMs = 5_000;
/** Time within which a node that starts is linked with the members that run, although some dials fail. */
export const linkedWithinMs = 60_000;
/** A running member reports once an hour. */
const reportFreshMs = 65 * 60_000;

// g[impl report.standing]
export function judgeMember(member: MemberEvidence, wanted: WantedPayload, nowMs: number): MemberVerdict {
  const { heard, link, loss, cutOff = null } = member;
  if (cutOff !== null && !member.isAwaited && (loss === null || loss.isPresumed === true))
    return judgeCutOff(member, cutOff, wanted, nowMs);
  if (link === null && loss !== null) return judgeOff(member, loss, wanted, nowMs);
  if (member.hasConflict) return verdict('failing', null, 'identity-conflict');
  if (link === null && member.isAwaited) return verdict('silent', member.seenMs ?? null, 'awaited');
  if (link === null && heard === null) return verdict(member.hasJoined ? 'unknown' : 'invited', null);
  if (link === null && heard !== null && nowMs - heard.heardMs > reportFreshMs) {
    const lostAfter = firstUnconfirmed(heard, wanted);
    return { ...verdict('off', heard.heardMs), lostAfter };
  }
  return judgePresent(member, wanted, nowMs);
}

/** The member has a link or a fresh report, which say what payload it holds. */
function judgePresent(member: MemberEvidence, wanted: WantedPayload, nowMs: number): MemberVerdict {
  const { heard, link } = member;
  const { newest } = wanted;
  const boot = heard === null ? null : detailsOf(heard.report).boot;
  const isRestarted = link !== null && boot !== null && link.boot !== boot;
  const claims = link?.holds.hash === newest.hash;
  const isOwnWord = heard?.report.hash === newest.hash;
  if (isOwnWord && !isRestarted) return judgeHolder(member, wanted, nowMs);
  if (isOwnWord || claims) return verdict('applying', newest.publishedMs, isRestarted ? 'restarted' : null);
  return judgeLacking(member, wanted, nowMs);
}

function verdict(
  state: MemberState,
  sinceMs: number | null,
  cause: VerdictCause | null = null,
): MemberVerdict {
  return { state, cause, sinceMs, lostAfter: null, hasConfirmed: state === 'up-to-date' };
}

/** The member holds the newest payload. */
function judgeHolder(
  { heard, lacksKey, hasUnseenLoss, assigned = [] }: MemberEvidence,
  wanted: WantedPayload,
  nowMs: number,
): MemberVerdict {
  const sinceMs = heard?.sinceMs ?? null;
  if (hasUnseenLoss === true) return verdict('failing', sinceMs, 'lost-data');
  const obstacle = assigned.length === 0 ? null : appObstacle(heard?.report);
  if (obstacle !== null) return verdict('failing', sinceMs, obstacle);
  if (lacksKey) {
    // The leader publishes the key by itself, soon after the member's first report.
    const isDue = nowMs - (sinceMs ?? wanted.newest.publishedMs) < linkedWithinMs;
    return verdict(isDue ? 'applying' : 'failing', sinceMs, 'no-key');
  }
  return verdict(heard === null ? 'up-to-date' : stateOfApps(heard.report), sinceMs);
}

function stateOfApps(report: Said): MemberState {
  if (isFailing(report)) return 'failing';
  return report.apps.waiting > 0 ? 'applying' : 'up-to-date';
}

/** Neither the report nor the link names the newest payload. */
function judgeLacking(
  { heard, link, isHeardByHub }: MemberEvidence,
  wanted: WantedPayload,
  nowMs: number,
): MemberVerdict {
  const { newest, versions } = wanted;
  const seq = Math.max(heard?.report.seq ?? 0, link?.holds.seq ?? 0);
  // Further publishes do not make the silence of a member younger.
  const askedMs = (versions.find((version) => version.seq > seq) ?? newest).publishedMs;
  const heardMs = heard?.heardMs ?? Number.NEGATIVE_INFINITY;
  if (heard?.report.problems.some((code) => problemEntry(code)?.memberIs === 'behind') === true)
    return verdict('behind', askedMs);
  const isOverdue = nowMs - Math.max(askedMs, heardMs) >= linkedWithinMs;
  if (nowMs < newest.publishedMs + answerWithinMs && !isOverdue) return verdict('applying', askedMs);
  const hasAnswered = heardMs >= newest.publishedMs + timestampStepMs;
  if (seq >= newest.seq && (hasAnswered || link !== null)) return verdict('behind', askedMs, 'other-payload');
  // By now the hub would have noticed a dead link. On a slow line, a large version takes minutes.
  if (hasAnswered || (isOverdue && isHeardByHub)) return verdict('behind', askedMs);
  // Nobody reports the loss of a member whose neighbours vanished with it.
  const lostAfter = heard !== null && link === null && isOverdue ? firstUnconfirmed(heard, wanted) : null;
  return { ...verdict('silent', heard?.heardMs ?? askedMs), lostAfter };
}

// g[impl report.cut-off]
/**
 * The member has a minute to find another way to a leader that has links. After that, waits treat it like a
 * member that is off.
 */
function judgeCutOff(
  member: MemberEvidence,
  cutOff: CutOff,
  wanted: WantedPayload,
  nowMs: number,
): MemberVerdict {
  const sinceMs = member.heard?.heardMs ?? cutOff.knownMs;
  const knownMs = Math.min(cutOff.knownMs, sinceMs + reportFreshMs);
  const awaitedMs = Math.min(cutOff.awaitedMs, sinceMs + reportFreshMs);
  if (member.loss === null && nowMs < awaitedMs + linkedWithinMs)
    return verdict('silent', sinceMs, 'cut-off');
  return { ...judgeOff(member, { sinceMs, knownMs, hasLeft: false }, wanted, nowMs), cause: 'cut-off' };
}

// g[impl report.lost-after]
function judgeOff(member: MemberEvidence, loss: Loss, wanted: WantedPayload, nowMs: number): MemberVerdict {
  const { heard } = member;
  // g[impl report.too-old]
  // The reason is known, so no version is blamed.
  if (loss.isTooOld) return verdict('off', loss.sinceMs, 'too-old');
  const last = wanted.versions.findLast(({ publishedMs }) => publishedMs <= loss.knownMs) ?? null;
  // Without a report nothing says what the member has confirmed: only a loss soon after the publish is
  // suspicious.
  const isLost =
    last !== null &&
    (heard === null
      ? loss.knownMs - last.publishedMs < linkedWithinMs
      : !confirms(heard.report, last, wanted));
  const holds = heard?.report.hash === wanted.newest.hash && !loss.hasLeft && !member.hasConflict;
  return {
    state: 'off',
    cause: loss.hasLeft ? 'left' : null,
    sinceMs: loss.sinceMs,
    lostAfter: isLost ? last : null,
    hasConfirmed: holds && judgeHolder(member, wanted, nowMs).hasConfirmed,
  };
}

/** A higher number alone confirms nothing: it may be that of a losing line. */
function confirms(report: Said, { seq }: PublishedVersion, { versions }: WantedPayload): boolean {
  const isKnownVersion = versions.some((version) => version.seq >= seq && version.hash === report.hash);
  // A change that waits for its window has not run, and so has cut nobody off.
  return isKnownVersion && (stateOfApps(report) === 'up-to-date' || onlyWaits(report));
}

/**
 * Of a member that fell silent: the first version that it did not confirm, if its report was fresh at that
 * publish.
 */
function firstUnconfirmed(
  { report, heardMs }: NonNullable<MemberEvidence['heard']>,
  wanted: WantedPayload,
): PublishedVersion | null {
  const isOpen = ({ seq, publishedMs }: PublishedVersion) => seq >= report.seq || publishedMs >= heardMs;
  const first = wanted.versions.find((version) => isOpen(version) && !confirms(report, version, wanted));
  return first !== undefined && first.publishedMs - heardMs <= reportFreshMs ? first : null;
}

// g[impl report.through]
/**
 * Whether a member keeps a wait for the version `seq` from succeeding. `all`: members that were off before
 * the publish are waited for too. States are text, because a newer node may answer with others.
 */
export function holdsUpWait(
  { state, lostAfterSeq }: { readonly state: string; readonly lostAfterSeq: number | null },
  { seq, all }: { readonly seq: number; readonly all: boolean },
): boolean {
  if (state === 'off') return all || (lostAfterSeq !== null && lostAfterSeq >= seq);
  return state === 'unknown' ? all : !['up-to-date', 'invited', 'revoked'].includes(state);
}

/** `holdsUpWait` by the member's verdict, for a wait without `all`. */
export function holdsUpVersion({ state, lostAfter }: MemberVerdict, seq: number): boolean {
  return holdsUpWait({ state, lostAfterSeq: lostAfter?.seq ?? null }, { seq, all: false });
}

// g[impl report.through]
/** No member holds up the wait, and the version has reached another member if any has joined. */
export function isThrough(own: MemberVerdict | null, others: readonly MemberVerdict[], seq: number): boolean {
  const holdsUp = (one: MemberVerdict) => holdsUpVersion(one, seq);
  if (own === null || holdsUp(own) || others.some(holdsUp)) return false;
  return others.some(({ hasConfirmed }) => hasConfirmed) || others.every(({ state }) => state === 'invited');
}
