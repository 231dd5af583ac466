/**
 * The types and the base class that the three parts of the report relay share: pacing, routing and the loss
 * evidence. `report-relay.ts` puts the parts together.
 */

import type { Report, ReportsMessage, VersionId, Writable } from '../types.ts';
import type { ByFingerprint } from './by-fingerprint.ts';
import type { HeardReport, LostLink } from './member-losses.ts';
import type { Upstream } from './report-details.ts';
import type { ReportHistory } from './report-history.ts';

/** The grove, leader, version and members that the relay works with. */
export interface RelayMembership {
  readonly groveId: string;
  readonly leaderFingerprint: string;
  readonly version: VersionId;
  /** The members' fingerprints, in ascending order. */
  readonly members: readonly string[];
}

/**
 * The state that all parts of the relay may read, as may other actors. Only `Routing` writes `links` and
 * `rank`, and only `Evidence` writes `known` and `lost`.
 */
export interface RelayFacts {
  readonly fingerprint: string;
  /** Null while the node is in no grove. */
  readonly membership: RelayMembership | null;
  readonly links: readonly RelayLink[];
  /**
   * The number of hops that the leader's newest report took to reach this node. It is 0 on the leader, and
   * null until such a report has come.
   */
  readonly rank: number | null;
  readonly known: ByFingerprint<KnownReport>;
  /**
   * The members to which this node has lost its last link and has not linked again, with the most recent loss
   * last. Each member is listed at most once.
   */
  readonly lost: readonly LostLink[];
}

export interface RelayLink {
  readonly linkId: string;
  readonly fingerprint: string;
  /**
   * Identifies the peer's process by the start of its fingerprint and its boot number. A report names its
   * upstream neighbour in the same form.
   */
  readonly process?: Upstream;
  /** If the peer counted as lost until this link opened, the time at which it was lost. */
  readonly lostMs?: number;
  /**
   * The serial number (`count`) of the newest leader's report that the peer is known to have. `rank` is the
   * peer's hop count from the leader when it had that report.
   */
  readonly leaderCount: number;
  readonly rank: number;
  /** The number of the last batch of reports that this node sent over this link. */
  readonly batches: number;
  /**
   * The number of the last batch of reports that came over this link. It is null once this node has confirmed
   * that batch.
   */
  readonly unconfirmed: number | null;
  /**
   * The peer did not confirm a batch in time. It is sent no more reports until it confirms a batch, or
   * forwards a newer report of the leader.
   */
  readonly isSilent: boolean;
  /**
   * Set when this node has asked over this link for a newer report of the leader. It is the `count` of the
   * leader's report that this node had then, so that it asks only once for each report.
   */
  readonly askedCount?: number;
}

/**
 * The newest report of a member. All times in the relay are by the monotonic clock, so they do not jump when
 * an operator sets the wall clock.
 */
export interface KnownReport extends ReportHistory, Pick<HeardReport, 'heardMs' | 'isRelayed'> {
  readonly report: Report;
  /**
   * The neighbour that delivered a relayed report. A report that was made while its author had no link names
   * no upstream neighbour, and this neighbour is then used instead. Only the leader keeps this.
   */
  readonly deliveredBy?: Upstream;
  /** The author's last processes before the present one, oldest first. Only the leader keeps these. */
  readonly ended?: readonly EndedProcess[];
  /**
   * The boot numbers in the author's last reports. `clonedMs` is when an earlier number came back, which
   * shows that two processes use the author's key.
   */
  readonly boots?: readonly string[];
  readonly clonedMs?: number | undefined;
  /**
   * The losses from this author's earlier reports that the newest one has no room for, or that the author
   * forgot in a restart. Only the leader keeps these.
   */
  readonly earlierLost?: readonly LostLink[];
}

/**
 * A member's process that has ended and was replaced by a new one. The reports of other members may still
 * name it as their upstream.
 */
export interface EndedProcess {
  readonly boot: string;
  /** When the leader learned that this process had ended, and when the next process first reported. */
  readonly goneMs: number;
  readonly replacedMs: number;
}

/**
 * A report whose signature was verified. `heardMs` is set only for an old report that a member forwards to a
 * new leader, and replaces the time of arrival.
 */
export interface VerifiedReport {
  readonly fingerprint: string;
  readonly report: Report;
  readonly heardMs?: number;
}

export type Greeting = {
  readonly type: 'link.greeted';
  readonly linkId: string;
  readonly fingerprint: string;
  readonly boot?: string;
};

/**
 * A `reports` message after its signatures were verified.
 * - `reports` has the valid reports that are newer than the known report of their author.
 * - `repeated` has the authors whose report this node already had.
 * - `leaderCount` is the `count` of the leader's report that the peer has.
 * - `recounting` has the authors that have lost their report counter, and have begun again with a lower
 *   `count`.
 */
export type ReportsVerified = {
  readonly type: 'reports.verified';
  readonly linkId: string;
  readonly rank: number;
  readonly leaderCount: number | null;
  readonly reports: readonly VerifiedReport[];
  readonly repeated: readonly string[];
  readonly recounting?: readonly string[];
  readonly now: number;
  readonly batch?: number | undefined;
  readonly confirms?: number | undefined;
  readonly asks?: number | undefined;
};

export type RelayTimer = 'report' | 'pause' | 'burst' | 'pulse' | 'relay' | 'watch' | 'telling' | 'save';

export type RelayOutput =
  | { readonly do: 'send'; readonly linkId: string; readonly message: ReportsMessage }
  /**
   * Asks the actor to make this node's report, and to answer with `report.made`. Without `isForced`, a report
   * is made only if its content has changed.
   */
  | { readonly do: 'make-report'; readonly isForced: boolean }
  | { readonly do: 'save'; readonly fingerprints: readonly string[] }
  /** A new report of the leader has come. */
  | { readonly do: 'leader-heard' }
  /** Starts the timer, or restarts it if it is running. */
  | { readonly do: 'wait'; readonly timer: RelayTimer; readonly ms: number };

/**
 * The base class of pacing, routing and the loss evidence. An instance lives for one event. It can change
 * only its own `State`, its own `Timer`s, and the fields of `RelayFacts` that `Owned` names.
 */
export abstract class RelayPart<State, Timer extends RelayTimer, Owned extends keyof RelayFacts = never> {
  protected readonly state: Writable<State>;
  protected readonly facts: Omit<RelayFacts, Owned> & Writable<Pick<RelayFacts, Owned>>;
  protected readonly outputs: RelayOutput[];

  constructor(state: Writable<State>, facts: Writable<RelayFacts>, outputs: RelayOutput[]) {
    this.state = state;
    this.facts = facts;
    this.outputs = outputs;
  }

  protected wait(timer: Timer, ms: number): void {
    this.outputs.push({ do: 'wait', timer, ms });
  }
}

export function isLeading({ membership, fingerprint }: RelayFacts): boolean {
  return membership?.leaderFingerprint === fingerprint;
}
