/**
 * The broadcast tree and the route of reports as one node sees them: plain JSON, for the inspector to draw.
 */

import { type Holdings, informedLinks, nextHopOf } from '../reports/next-hop.ts';
import { isLeading } from '../reports/relay-part.ts';
import type { RelayState } from '../reports/report-relay.ts';
import type { PushMode } from '../types.ts';
import { isStaying, sameVersion, type TreeLink, type TreeState } from './tree-state.ts';

export interface TreeView {
  /** The number of the newest verified version. */
  readonly seq: number;
  /**
   * The peer that delivered the newest version. This is the node itself if it published the version, and null
   * if it read the version from its disk.
   */
  readonly from: string | null;
  readonly links: readonly {
    readonly linkId: string;
    readonly fingerprint: string;
    /**
     * Whether the link is eager or lazy for versions that come from the peer. `outbound` says the same for
     * versions that go to the peer. The two can differ, because each receiver chooses the mode for itself.
     */
    readonly inbound: 'eager' | 'lazy';
    readonly outbound: 'eager' | 'lazy';
    /** Whether the newest version was received, sent or only announced over this link. */
    readonly newest: 'received' | 'sent' | 'announced' | null;
    readonly theirSeq: number;
  }[];
}

export interface RouteView {
  readonly leader: string | null;
  /** The number of hops between this node and the leader, or null while that is unknown. */
  readonly rank: number | null;
  /**
   * How many reports wait to be forwarded. `unconfirmed` is how many were forwarded, but not confirmed by the
   * next hop yet.
   */
  readonly waiting: number;
  readonly unconfirmed: number;
  /**
   * How many current reports reached this node through a relaying member, and not directly from their author.
   */
  readonly relayed: number;
  readonly links: readonly {
    readonly linkId: string;
    readonly fingerprint: string;
    /**
     * The number of hops between the peer and the leader. Null if the leader's newest report has not come
     * from this peer.
     */
    readonly rank: number | null;
    readonly isNextHop: boolean;
    readonly isSilent: boolean;
    /** The peer sends its own reports to this node, as their first hop towards the leader. */
    readonly reportsHere: boolean;
  }[];
}

export function treeViewOf({ newest: { version }, delivery, links }: TreeState): TreeView {
  const from = delivery?.hash === version.hash ? delivery.fingerprint : null;
  const kindOf = (mode: PushMode) => (mode === 'version' ? 'eager' : 'lazy');
  const newestOn = ({ fingerprint, sent, announced }: TreeLink) => {
    if (fingerprint === from) return 'received';
    if (sameVersion(sent, version)) return 'sent';
    return version.seq > 0 && sameVersion(announced, version) ? 'announced' : null;
  };
  return {
    seq: version.seq,
    from,
    links: links.filter(isStaying).map((link) => ({
      linkId: link.linkId,
      fingerprint: link.fingerprint,
      inbound: kindOf(link.weWant),
      outbound: kindOf(link.theyWant),
      newest: newestOn(link),
      theirSeq: link.theirs.seq,
    })),
  };
}

/**
 * Describes the route that reports take to the leader, for the inspector. `holdings` says which version each
 * peer has. The report relay avoids peers that have stopped announcing versions, so this function needs
 * `holdings` to find the same next hop as the relay.
 */
export function routeViewOf(relay: RelayState, holdings?: Holdings): RouteView {
  const leader = relay.membership?.leaderFingerprint ?? null;
  const hop = nextHopOf(relay, holdings);
  const informed = new Set(informedLinks(relay));
  const handed = relay.routing.handed.filter(({ age }) => age !== 'late');
  // Count only the members whose reports currently pass through this node. This node keeps the last report
  // that it relayed for each member, even after that member has switched to another route. Such a report
  // falls behind as new versions are published. So skip the reports that name an older version than this
  // node's own report.
  const seqMin = isLeading(relay) ? 0 : (relay.known.get(relay.fingerprint)?.report.seq ?? 0);
  const passing = relay.known.filter((author, { report }) => author !== leader && report.seq >= seqMin);
  return {
    leader,
    rank: hop?.fingerprint === leader ? 1 : relay.rank,
    waiting: relay.routing.outbox.length,
    unconfirmed: new Set(handed.flatMap(({ counts }) => Object.keys(counts))).size,
    relayed: [...passing].filter(([, { isRelayed }]) => isRelayed).length,
    links: relay.links.map((link) => ({
      linkId: link.linkId,
      fingerprint: link.fingerprint,
      rank: link.fingerprint === leader ? 0 : informed.has(link) ? link.rank : null,
      isNextHop: link === hop,
      isSilent: link.isSilent,
      reportsHere: passing.get(link.fingerprint)?.isRelayed === false,
    })),
  };
}
