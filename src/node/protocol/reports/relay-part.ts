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
  /** Ascending. */
  readonly members: readonly string[];
}

/**
 * The facts that every part reads, and other actors too. Routing writes `links` and `rank`; the evidence
 * writes `known` and `lost`.
 */
export interface RelayFacts {
  readonly fingerprint: string;
  /** Null outside a grove. */
  readonly membership: RelayMembership | null;
  readonly links: readonly RelayLink[];
  /** Links that the leader's newest report took to come here; 0 on the leader, null before one came. */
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
  /** The peer's process, as a report names its upstream. */
  readonly process?: Upstream;
  /** If this link ended a loss of the peer: the time at which that loss began. */
  readonly lostMs?: number;
  /** The count of the leader's report that the peer had last, and its rank then. */
  readonly leaderCount: number;
  readonly rank: number;
  /** Number of the last batch that was handed on over this link. */
  readonly batches: number;
  /** The last batch that came over this link, until it is confirmed. */
  readonly unconfirmed: number | null;
  /**
   * The peer did not confirm a batch in time. It gets no reports until it does, or sends a newer report of
   * the leader.
   */
  readonly isSilent: boolean;
  /** The count in the last question that this node sent over this link. */
  readonly askedCount?: number;
}

/**
 * The newest report of a member. All times of the relay are by the monotonic clock, which no operator sets.
 */
export interface KnownReport extends ReportHistory, Pick<HeardReport, 'heardMs' | 'isRelayed'> {
  readonly report: Report;
  /**
   * On the leader: the neighbour that brought a relayed report. It stands in for the upstream in a report
   * that was made without a link.
   */
  readonly deliveredBy?: Upstream;
  /** On the leader: the author's last processes before the present one, the latest last. */
  readonly ended?: readonly EndedProcess[];
  /**
   * The boot numbers in the author's last reports, and when an earlier one came back: two processes use its
   * key.
   */
  readonly boots?: readonly string[];
  readonly clonedMs?: number | undefined;
  /**
   * On the leader: losses in earlier reports of this author, for which the newest has no room, or which a
   * restart forgot.
   */
  readonly earlierLost?: readonly LostLink[];
}

/** A process of a member that has started again. Reports of others may still name it as their upstream. */
export interface EndedProcess {
  readonly boot: string;
  /** When the leader learned that this process had ended, and when the next process first reported. */
  readonly goneMs: number;
  readonly replacedMs: number;
}

/** A genuine report. `heardMs`: set for an old report that a member hands on to a new leader. */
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
 * `reports`: genuine reports that are newer than the known report of their author. `repeated`: authors in the
 * message whose report this node had already. `leaderCount`: the peer has this report of the leader.
 * `recounting`: authors that lost the count of their reports and begin with a lower one.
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
  /** Answer with `report.made`. Without `isForced`, a report is made only if its content has changed. */
  | { readonly do: 'make-report'; readonly isForced: boolean }
  | { readonly do: 'save'; readonly fingerprints: readonly string[] }
  /** A new report of the leader has come. */
  | { readonly do: 'leader-heard' }
  /** Set the timer anew. */
  | { readonly do: 'wait'; readonly timer: RelayTimer; readonly ms: number };

/**
 * A part during one event. It can change only its own `State`, its own `Timer`s, and the facts named by
 * `Owned`.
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
