/** What the three parts of the relay of reports have in common. `report-relay.ts` puts them together. */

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
 * The facts that every part reads, and other actors too. Routing writes `links` and `rank`; the evidence
 * writes `known` and `lost`.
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
   * Members whose last link ended and did not come back, the latest last. Each member is listed once at most.
   */
  readonly lost: readonly LostLink[];
}

export interface RelayLink {
  readonly linkId: string;
  readonly fingerprint: string;
  /** Identifies the peer's process, in the form in which a report names its upstream. */
  readonly process?: Upstream;
  /** When the peer was lost, if this link has ended such a loss. */
  readonly lostMs?: number;
  /** The count of the last report of the leader that the peer had. `rank` is the peer's rank at that time. */
  readonly leaderCount: number;
  readonly rank: number;
  /** Number of the last batch that was handed on over this link. */
  readonly batches: number;
  /** The number of the last batch that came over this link, until this node has confirmed it. */
  readonly unconfirmed: number | null;
  /**
   * The peer did not confirm a batch in time. It gets no reports until it does, or sends a newer report of
   * the leader.
   */
  readonly isSilent: boolean;
  /**
   * The count of the leader's report that was the newest when this node last asked for a newer one over this
   * link.
   */
  readonly askedCount?: number;
}

/**
 * The newest report of a member. All times of the relay are by the monotonic clock, which no operator sets.
 */
export interface KnownReport extends ReportHistory, Pick<HeardReport, 'heardMs' | 'isRelayed'> {
  readonly report: Report;
  /**
   * The neighbour that brought a relayed report. It stands in for the upstream if the report was made without
   * a link, and so names none. Only the leader keeps this.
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
 * A report whose signature was verified. `heardMs` is set for an old report that a member hands on to a new
 * leader.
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
 * A `reports` message after its verification. `reports` are the genuine reports that are newer than the known
 * report of their author, and `repeated` are the authors whose report this node already had. `leaderCount` is
 * the count of the leader's report that the peer has. `recounting` are the authors that lost the count of
 * their reports and have begun again with a lower one.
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
 * One part of the relay while it handles one event. It can change only its own `State`, its own `Timer`s, and
 * the facts that `Owned` names.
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
