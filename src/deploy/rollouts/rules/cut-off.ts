/**
 * Finds the members that the leader can no longer hear.
 *
 * A quiet member reports once an hour. In between, the leader believes that it runs because a neighbour would
 * report the loss of its link. That belief is wrong when the neighbour is off or has restarted, and a site
 * behind NAT often has no other neighbour.
 *
 * So each report names one linked process as its upstream, and a member reports again when the link with that
 * process ends. The upstream has an upstream in turn, up to a member that is linked with the leader. A member
 * is cut off while one process in this chain is gone. Only a new report that names a running upstream ends
 * that, and an old report that arrives late does not.
 */

import { detailsOf, type Upstream, upstreamPrefixOf } from '../../../node/protocol/index.ts';
import type { KnownReport, RelayState } from '../../../node/protocol/reports/report-relay.ts';
import type { CutOff, MemberEvidence, WantedPayload } from './member-status.ts';

interface LeaderKnowledge {
  readonly ownFingerprint: string;
  readonly relay: Pick<RelayState, 'known'>;
  readonly wanted: WantedPayload;
  readonly startedMs: number;
  readonly nowMs: number;
}

/** Null: unknown. */
type Chain = CutOff | 'whole' | null;
type Presence = Pick<MemberEvidence, 'link' | 'loss' | 'isAwaited'>;

// g[impl report.cut-off]
/**
 * Returns a function that says whether a member's chain of upstream neighbours is known to be whole, or since
 * when the leader knows it to be broken. `presences` has every member by its fingerprint.
 */
export function findCutOffs(
  { relay: { known }, wanted, startedMs, nowMs, ownFingerprint }: LeaderKnowledge,
  presences: ReadonlyMap<string, Presence>,
): (fingerprint: string) => Pick<MemberEvidence, 'cutOff' | 'isHeardByHub'> {
  const byPrefix = new Map([...presences.keys()].map((fp) => [upstreamPrefixOf(fp), fp]));
  const found = new Map<string, Chain>();

  function cutOffOf(fingerprint: string): Chain {
    const heard = known.get(fingerprint);
    if (heard === undefined || presences.get(fingerprint)?.link !== null) return null;
    if (!found.has(fingerprint)) {
      // Reports of different ages can name each other's authors. This entry ends the walk around such a
      // circle.
      found.set(fingerprint, null);
      const upstream = detailsOf(heard.report).upstream ?? heard.deliveredBy;
      if (upstream !== undefined) found.set(fingerprint, cutOffBy(upstream, heard));
    }
    return found.get(fingerprint) ?? null;
  }

  /** Since when the upstream of this report is revoked, restarted, off or cut off itself. */
  function cutOffBy({ prefix, boot }: Upstream, { report, heardMs }: KnownReport): Chain {
    const fingerprint = byPrefix.get(prefix) ?? '';
    const presence = presences.get(fingerprint);
    if (presence === undefined)
      return since(wanted.versions.find(({ seq }) => seq > report.seq)?.publishedMs ?? heardMs);
    const { link, loss, isAwaited } = presence;
    const upstream = known.get(fingerprint);
    const reportedBoot = upstream === undefined ? null : detailsOf(upstream.report).boot;
    if ((link?.boot ?? reportedBoot ?? boot) !== boot) {
      const isUnreported = reportedBoot === boot && fingerprint !== ownFingerprint;
      if (isUnreported) return since(nowMs);
      const ended = upstream?.ended?.findLast((process) => process.boot === boot);
      return {
        knownMs: Math.max(heardMs, ended?.goneMs ?? heardMs),
        awaitedMs: Math.max(heardMs, ended?.replacedMs ?? startedMs),
      };
    }
    if (link !== null) return 'whole';
    if (isAwaited) return since(startedMs);
    return loss === null ? cutOffOf(fingerprint) : since(loss.sinceMs);
  }

  return (fingerprint) => {
    const chain = cutOffOf(fingerprint);
    if (chain !== 'whole') return { cutOff: chain };
    // A report that was made without a link names no upstream, and the member that delivered it may not be
    // its author's neighbour.
    const report = known.get(fingerprint)?.report;
    return { cutOff: null, isHeardByHub: report !== undefined && detailsOf(report).upstream !== undefined };
  };
}

function since(knownMs: number): CutOff {
  return { knownMs, awaitedMs: knownMs };
}
