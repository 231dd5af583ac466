/**
 * Collects the evidence on every member from what a node knows, and judges each. The cost is linear in the
 * members.
 */

import {
  assignedApps,
  conflictsOf,
  detailsOf,
  fingerprintOfKey,
  groveKeyOf,
  healingOf,
  isFailing,
  isLossDismissed,
  isMesh,
  type Loss,
  lossesOf,
  membersAwaitingKeys,
  memoized,
  secretsOf,
  usesApps,
  usesLevels,
} from '../../../node/protocol/index.ts';
import type { RelayState } from '../../../node/protocol/reports/report-relay.ts';
import type { Member, Payload, ReportFacts } from '../../../node/protocol/types.ts';
import { findCutOffs } from './cut-off.ts';
import {
  answerWithinMs,
  isThrough,
  judgeMember,
  linkedWithinMs,
  type MemberEvidence,
  type MemberVerdict,
  type WantedPayload,
} from './member-status.ts';

/** Times are milliseconds by the node's monotonic clock. */
interface GroveEvidence {
  readonly ownFingerprint: string;
  readonly payload: Payload;
  readonly wanted: WantedPayload;
  /** The report that this node would make now. */
  readonly own: Omit<ReportFacts, 'lost'>;
  readonly relay: Pick<RelayState, 'known' | 'lost'>;
  /** By fingerprint. */
  readonly links: ReadonlyMap<string, NonNullable<MemberEvidence['link']>>;
  /** What the address book has of a member: when it was linked last, and whether it has joined. */
  readonly met: (fingerprint: string) => { readonly seenMs: number | null; readonly hasJoined: boolean };
  /** Members whose key this node saw in two processes. */
  readonly conflicts: readonly string[];
  /**
   * By fingerprint, the id of the loss that an operator has seen. Only the leader knows that, and only it
   * counts a loss.
   */
  readonly dismissedLosses?: { readonly [fingerprint: string]: string };
  readonly startedMs: number;
  readonly newLeaderMs: number | null;
  readonly nowMs: number;
}

export interface JudgedMember extends Member {
  readonly evidence: MemberEvidence;
  readonly verdict: MemberVerdict;
}

export interface GroveVerdicts {
  readonly wanted: WantedPayload;
  /** In the order of the payload. */
  readonly members: readonly JudgedMember[];
  /** A wait for the newest version may end well. */
  readonly isThrough: boolean;
}

export function judgeGrove(grove: GroveEvidence): GroveVerdicts {
  const { ownFingerprint, payload, wanted, relay, nowMs } = grove;
  const heardReports = [...relay.known].map(([fingerprint, known]) => ({ fingerprint, ...known }));
  const losses = lossesOf(heardReports, { fingerprint: ownFingerprint, lost: relay.lost });
  const conflicts = conflictsOf(relay.known, grove.conflicts, nowMs);
  const needsKey = secretsOf(payload).some((secret) => secret.for === undefined);
  const keys = needsKey ? groveKeyOf(payload)?.keys : undefined;
  const keyless = usesLevels(payload) ? keylessOf(payload) : null;
  const hasApps = usesApps(payload);
  const unheard = unheardPredecessor(grove);
  const presences = payload.members.map(({ fp, label }) => {
    const presence =
      fp === ownFingerprint ? ownPresence(grove) : presenceOf(grove, fp, losses.get(fp) ?? null);
    return { fp, label, presence };
  });
  // Only the leader has the reports of all upstream neighbours.
  const cutOffOf =
    payload.leader_fp === ownFingerprint
      ? findCutOffs(grove, new Map(presences.map(({ fp, presence }) => [fp, presence])))
      : () => ({ cutOff: null });
  const members = presences.map(({ fp, label, presence }, index): JudgedMember => {
    const evidence: MemberEvidence = {
      ...cutOffOf(fp),
      hasConflict: conflicts.has(fp),
      ...(hasUnseenLoss(grove, fp, presence) && { hasUnseenLoss: true }),
      lacksKey: keys?.[index] === null || keyless?.has(fp) === true,
      ...presence,
      ...(hasApps && { assigned: [...assignedApps(payload, fp).keys()] }),
    };
    const verdict = judgeMember(evidence, wanted, nowMs);
    return { fp, label, evidence, verdict: fp === unheard ? { ...verdict, lostAfter: null } : verdict };
  });
  const own = members.find(({ fp }) => fp === ownFingerprint)?.verdict ?? null;
  const others = members.flatMap(({ fp, verdict }) => (fp === ownFingerprint ? [] : [verdict]));
  return { wanted, members, isThrough: isThrough(own, others, wanted.newest.seq) };
}

// g[impl report.lost-after]
/**
 * The previous leader, if it was not heard in the present term. A takeover answers its loss, but its links
 * may time out only after the next versions, which are not to blame.
 */
function unheardPredecessor({ payload, relay, newLeaderMs }: GroveEvidence): string | null {
  const previous = payload.terms?.at(-2);
  if (previous === undefined || newLeaderMs === null) return null;
  const fingerprint = fingerprintOfKey(previous.leader_key);
  const heardMs = relay.known.get(fingerprint)?.heardMs ?? newLeaderMs;
  return heardMs <= newLeaderMs ? fingerprint : null;
}

// g[impl healing.dismissed]
function hasUnseenLoss(
  { dismissedLosses }: GroveEvidence,
  fingerprint: string,
  { heard }: Presence,
): boolean {
  const healing = dismissedLosses === undefined || heard === null ? null : healingOf(heard.report);
  return (
    healing !== null && healing.lostCount > 0 && !isLossDismissed(healing, dismissedLosses?.[fingerprint])
  );
}

// g[impl report.levels]
/**
 * Members whose key to a secret of a level or of the trial is on its way. The members are judged far more
 * often than a payload is published.
 */
const keylessOf = memoized(membersAwaitingKeys);

type Presence = Omit<MemberEvidence, 'hasConflict' | 'lacksKey'>;

function ownPresence({ own, relay, ownFingerprint, wanted, nowMs }: GroveEvidence): Presence {
  const known = relay.known.get(ownFingerprint);
  const sinceMs =
    known !== undefined && isFailing(known.report) && isFailing(own)
      ? known.sinceMs
      : Math.max(wanted.newest.publishedMs, known?.sinceMs ?? Number.NEGATIVE_INFINITY);
  const link = { holds: own, boot: detailsOf(own).boot };
  return {
    heard: { ...known, report: own, heardMs: nowMs, sinceMs },
    link,
    loss: null,
    isAwaited: false,
    hasJoined: true,
  };
}

// g[impl report.after-start]
function presenceOf(grove: GroveEvidence, fingerprint: string, loss: Loss | null): Presence {
  const { payload, links, startedMs, newLeaderMs, nowMs } = grove;
  const heard = grove.relay.known.get(fingerprint) ?? null;
  const link = links.get(fingerprint) ?? null;
  const known = { heard, link, loss, isAwaited: false, hasJoined: true };
  if (link !== null || loss !== null) return known;
  const { seenMs, hasJoined } = grove.met(fingerprint);
  const leads = payload.leader_fp === grove.ownFingerprint;
  // Until now reports went to the previous leader, so a missing or old report says nothing yet.
  const isNewLeader = leads && newLeaderMs !== null && nowMs < newLeaderMs + answerWithinMs;
  if (isNewLeader && (heard === null ? hasJoined : heard.heardMs <= newLeaderMs))
    return { ...known, isAwaited: true };
  const lastMs = heard === null ? seenMs : Math.max(heard.heardMs, seenMs ?? heard.heardMs);
  if (!leads || lastMs === null) return { ...known, hasJoined };
  // Reports from before a start would otherwise count for an hour. But expect no direct link in a large
  // grove, or if the member's report names a hub as its upstream, even if the member once had a link with the
  // leader.
  const isBeforeStart = lastMs < startedMs;
  const upstream = heard === null ? undefined : detailsOf(heard.report).upstream;
  const isDirect = seenMs !== null && grove.ownFingerprint.startsWith(upstream?.prefix ?? '');
  if (links.size > 0 && !(isBeforeStart && isDirect && isMesh(payload))) return known;
  if (isBeforeStart && nowMs < startedMs + linkedWithinMs)
    return { heard, link, loss, isAwaited: true, hasJoined: true, seenMs: lastMs };
  // A member that the leader heard through others was cut off with the leader's last link.
  const sinceMs = isBeforeStart ? lastMs : Math.max(lastMs, grove.relay.lost.at(-1)?.sinceMs ?? lastMs);
  // Without a stored report nothing says which version the member had, so no version is blamed.
  const knownMs = heard === null ? Number.NEGATIVE_INFINITY : sinceMs;
  return {
    ...known,
    loss: { sinceMs, knownMs, hasLeft: false, isPresumed: seenMs === null || heard?.isRelayed === true },
  };
}

/** The neighbour that takes the member's reports towards the leader. */
export function upstreamOf({ evidence: { heard } }: JudgedMember, members: readonly JudgedMember[]) {
  const upstream = heard === null ? undefined : detailsOf(heard.report).upstream;
  return upstream && members.find(({ fp }) => fp.startsWith(upstream.prefix));
}
