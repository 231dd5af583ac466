/**
 * The report relay has three parts: pacing, routing and loss evidence. This file has the types and the base
 * class that they share. `report-relay.ts` puts the parts together.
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
 * The shared state of the report relay. All parts of the relay may read it, and so may other actors. Only
 * `Routing` writes `links` and `rank`, and only `Evidence` writes `known` and `lost`.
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
   * The members that this node has lost: its last link to each has ended, and no new one has opened. Each
   * member is listed once, and the most recent loss comes last.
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
  /** If this link reconnects a peer that was lost, the time at which the peer was lost. */
  readonly lostMs?: number;
  /**
   * The serial number (`count`) of the newest report from the leader that the peer is known to have. `rank`
   * is the number of hops that this report took to reach the peer.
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
   * The peer did not confirm a batch of reports in time. This node stops routing reports through it, until
   * the peer confirms a batch or forwards a newer report from the leader.
   */
  readonly isSilent: boolean;
  /**
   * Nodes learn their route to the leader from a report that the leader floods to all members. A node without
   * a route asks for a new flood. This is the serial number (`count`) that the leader's report had when the
   * node last asked over this link. The node does not ask again until that number has changed.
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
   * The neighbour that delivered this report, if it did not come directly from its author. A report that was
   * written while its author had no link names no upstream neighbour. The leader then treats the delivering
   * neighbour as the upstream. Only the leader keeps this.
   */
  readonly deliveredBy?: Upstream;
  /** The author's most recent processes that have ended, oldest first. Only the leader keeps these. */
  readonly ended?: readonly EndedProcess[];
  /**
   * The boot numbers of the author's recent processes. If a report has an earlier boot number again, two
   * processes are using the author's key. `clonedMs` is when that last happened.
   */
  readonly boots?: readonly string[];
  readonly clonedMs?: number | undefined;
  /**
   * Lost members that the author listed in earlier reports, but not in this one. Either this report had no
   * room for them, or the author has restarted and forgotten them. Only the leader keeps these.
   */
  readonly earlierLost?: readonly LostLink[];
}

/**
 * A member's process that has ended and was replaced by a new one. The leader remembers it, because other
 * members' reports may still name that process as their upstream neighbour.
 */
export interface EndedProcess {
  readonly boot: string;
  /**
   * `goneMs` is when the leader learned that this process had ended. `replacedMs` is when the member's next
   * process first reported.
   */
  readonly goneMs: number;
  readonly replacedMs: number;
}

/**
 * A report whose signature was verified. `heardMs` is set only for an old report that a member has forwarded
 * to a new leader. It is a backdated time of arrival, so that the old report is not taken as proof that its
 * author is still alive.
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
 * A `reports` message whose signatures have been verified. Each author numbers its reports with a rising
 * `count`.
 * - `reports` has the valid reports that are newer than what this node has from their authors.
 * - `repeated` has the authors whose report this node already had.
 * - `leaderCount` is the `count` of the leader's report, or null if the message does not contain that report.
 * - `recounting` has the authors that have lost their counter, and have started again with a lower `count`.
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
  /** Tells the actor that a new report from the leader has arrived. */
  | { readonly do: 'leader-heard' }
  /** Starts the timer, or restarts it if it is running. */
  | { readonly do: 'wait'; readonly timer: RelayTimer; readonly ms: number };

/**
 * The base class of the relay's three parts: `Pacing`, `Routing` and `Evidence`. A new instance is made for
 * each event. The types let a part change only its own `State` and `Timer`s, and those fields of the shared
 * `RelayFacts` that it names in `Owned`.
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
