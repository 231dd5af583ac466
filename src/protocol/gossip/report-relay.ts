/**
 * How the reports of members reach the leader.
 *
 * The leader needs a report from every member, but has links with only a few of them, and no node has a map of the grove. Sending
 * every report over every link would cost each member traffic in proportion to the size of the grove.
 *
 * So only the leader's own report goes over every link. Each node counts the links that this report took to arrive, and calls the
 * count its rank. Reports of members go the opposite way: a node hands them to one neighbour of lower rank, in numbered batches.
 * The neighbour confirms a batch when it has handed the reports on in turn. Without a confirmation the batch goes to another
 * neighbour. A node that has no neighbour left asks the leader for a new report, which sets all ranks anew.
 *
 * What must always hold:
 * - Reports go only to a neighbour that is nearer to the leader, so they never travel in a circle.
 * - A report stays in `outbox` or `handed` until a neighbour confirms it or a newer report of its author replaces it. The
 *   node's own report may make way for one that is due.
 * - A node keeps one report of each member, the one with the highest count. That bounds every list here.
 * - Authors sign their reports, so a relaying node can delay a report but cannot change it.
 *
 * This file is one function from state and event to state and outputs, without clock, randomness or IO.
 */

import { leaderLinksMin } from '../dialling/dial-limits.ts';
import { utf8Length } from '../encoding/bytes.ts';
import {
  reportLostMax,
  reportsEntriesMax,
  reportsEnvelopeBytes,
  reportsLinesMax,
  shortLineBytesMax,
} from '../limits.ts';
import { isListed } from '../payload/member-list.ts';
import type { Report, ReportsMessage, Version, Writable } from '../types.ts';
import { judgeBoot } from '../wire/judge-boot.ts';
import { ByFingerprint } from './by-fingerprint.ts';
import { earlierLosses, type LostLink, lostLinksOf, markTold, travelMsMax } from './member-losses.ts';
import { reportText } from './report.ts';
import { courseOf, type ReportCourse } from './report-course.ts';
import { detailsOf, type Witness, witnessPrefixOf } from './report-details.ts';

/** The newest report of a member. All times of the relay are by the monotonic clock, which no operator sets. */
export interface KnownReport extends ReportCourse {
  readonly report: Report;
  /** When it came. */
  readonly heardMs: number;
  /** Another member brought the report, not the author's own link. */
  readonly isRelayed?: boolean;
  /** On the leader: the neighbour that brought a relayed report. It stands in for the witness that older programs do not name. */
  readonly bringer?: Witness;
  /** On the leader: the author's last processes before the present one, the latest last. */
  readonly ended?: readonly EndedProcess[];
  /** The boot numbers in the author's last reports, and when an earlier one came back: two processes use its key. */
  readonly boots?: readonly string[];
  readonly clonedMs?: number | undefined;
  /** On the leader: losses in earlier reports of this author, for which the newest has no room, or which a restart forgot. */
  readonly earlierLost?: readonly LostLink[];
}

/** A process of a member that has started again. Reports of others may still name it as their witness. */
interface EndedProcess {
  readonly boot: string;
  /** When the leader learned that this process had ended, and when the next process first reported. */
  readonly goneMs: number;
  readonly replacedMs: number;
}

const endedProcessesMax = 4;

/** A genuine report. `heardMs`: set for an old report that a member hands on to a new leader. */
export interface VerifiedReport {
  readonly fingerprint: string;
  readonly report: Report;
  readonly heardMs?: number;
}

export interface RelayLink {
  readonly linkId: string;
  readonly fingerprint: string;
  readonly readsReports: boolean;
  /** The peer's process, as a report names it. */
  readonly witness?: Witness;
  /** Since when the peer had been lost when this link came up. */
  readonly lostMs?: number;
  /** The count of the leader's report that the peer had last, and its rank then. */
  readonly leaderCount: number;
  readonly rank: number;
  /** Number of the last batch that was handed on over this link. */
  readonly batches: number;
  /** The last batch that came over this link, until it is confirmed. */
  readonly unconfirmed: number | null;
  /**
   * The peer did not confirm a batch in time. This neighbour gets no reports until it confirms the batch or sends a
   * newer report of the leader.
   */
  readonly isSilent: boolean;
  /** The count in the last question that this node sent over this link. */
  readonly askedCount?: number;
}

/** Reports that were handed to a neighbour, which has not handed them on yet. */
export interface HandedBatch {
  readonly linkId: string;
  readonly batch: number;
  /** By author, the count of the report. */
  readonly counts: { readonly [fingerprint: string]: number };
  /** The time for the answer is over, and another neighbour has been given the reports. */
  readonly age: 'new' | 'due' | 'late';
}

/** What a node is in its grove, as far as reports go. */
export interface RelayStanding {
  readonly groveId: string;
  readonly leaderFingerprint: string;
  readonly version: Version;
  /** Ascending. */
  readonly members: readonly string[];
}

export interface RelayState {
  readonly fingerprint: string;
  /** Null outside a grove. */
  readonly standing: RelayStanding | null;
  readonly links: readonly RelayLink[];
  readonly known: ByFingerprint<KnownReport>;
  /** Links that the leader's newest report took to come here; 0 on the leader, null before one came. */
  readonly rank: number | null;
  /** Members whose last link ended and did not come back, the latest last. Each member is listed once at most. */
  readonly lost: readonly LostLink[];
  /** The witness that our own report names (see `cut-off.ts`). It is the neighbour towards the leader, if there was one. */
  readonly witness?: Witness | undefined;
  /** No neighbour led towards the leader. Another neighbour is the witness, until this node finds a way to the leader. */
  readonly lackedWay?: boolean;
  /** Nothing can be written to the disk. */
  readonly isDegraded: boolean;
  /** Authors whose reports are to be handed on. */
  readonly outbox: readonly string[];
  readonly isSending: boolean;
  readonly handed: readonly HandedBatch[];
  /** By author, the link over which the newest report was handed on last. */
  readonly ways: ByFingerprint<string>;
  /** Whether the timer runs that retries unconfirmed reports, and reports without a route to the leader. */
  readonly isWatching: boolean;
  /** Count of the leader's report that was the newest when a neighbour last asked the leader for another. */
  readonly askedCount: number;
  /** Authors whose reports are not saved yet. */
  readonly unsaved: readonly string[];
  /** Why a report of our own is due: there is another version, or something it says may have changed. */
  readonly owes: 'publish' | 'change' | null;
  /** The timer of our own report runs: until it is due, or until the next one may come. */
  readonly isPaced: boolean;
  readonly restMs: number;
  /** `on`: publishes follow each other closely. `holding`: our own report is due, and waits for their end. */
  readonly burst: 'none' | 'on' | 'holding';
  /** On the leader: its report went out lately, and whether there is a newer one by now. */
  readonly telling: 'idle' | 'resting' | 'owed' | 'asked';
  /** The leader's report that this node sent last. */
  readonly told: Report | null;
}

export type RelayEvent =
  | { readonly type: 'standing.changed'; readonly standing: RelayStanding }
  | { readonly type: 'grove.left' }
  | {
      readonly type: 'link.greeted';
      readonly linkId: string;
      readonly fingerprint: string;
      readonly readsReports: boolean;
      readonly boot?: string;
    }
  /** `loss`: the link broke, or the peer stops or leaves the grove; null when it ended in good order. */
  | {
      readonly type: 'link.gone';
      readonly linkId: string;
      readonly loss: Omit<LostLink, 'fp'> | null;
    }
  /** The apps or problems that a report lists may have changed. */
  | { readonly type: 'facts.changed' }
  /** The wall clock was stepped: the date of the last report no longer says what this node's clock shows. */
  | { readonly type: 'clock.moved' }
  | { readonly type: 'store.degraded' | 'store.recovered' }
  /**
   * `reports`: genuine reports that are newer than the known report of their author. `repeated`: authors in the message
   * whose report this node had already. `leaderCount`: the peer has this report of the leader. `recounting`: authors that
   * lost the count of their reports and begin with a lower one.
   */
  | {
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
    }
  /** Our own; null: there is nothing new to say. */
  | { readonly type: 'report.made'; readonly report: Report | null; readonly now: number }
  /** `holdings`: the newest version that each peer sent or announced, as the broadcast tree knows it. */
  | { readonly type: 'relay.due'; readonly holdings?: Holdings | undefined }
  | { readonly type: 'report.due' | 'pause.due' | 'burst.due' }
  | { readonly type: 'watch.due' | 'pulse.due' | 'save.due' | 'telling.due' };

type Holdings = readonly { readonly linkId: string; readonly theirs: Version }[];

export type RelayTimer = 'report' | 'pause' | 'burst' | 'relay' | 'watch' | 'pulse' | 'save' | 'telling';

export type RelayOutput =
  | { readonly do: 'send'; readonly linkId: string; readonly message: ReportsMessage }
  /** Answer with `report.made`. Unless `isForced`, only if there is something new to say. */
  | { readonly do: 'make-report'; readonly isForced: boolean }
  | { readonly do: 'save'; readonly fingerprints: readonly string[] }
  /** A new report of the leader has come. */
  | { readonly do: 'leader-heard' }
  /** Set the timer anew. */
  | { readonly do: 'wait'; readonly timer: RelayTimer; readonly ms: number };

/** Milliseconds. */
export const relayTimes = {
  /** After a publish: the payload goes first, and apps have a moment to follow. */
  afterPublish: 250,
  /** A member reports this much after those that are one link farther from the leader. */
  perRank: 150,
  /** After anything else that changed. */
  afterChange: 700,
  /** Between two reports of our own; twice as long after each that follows at once, up to the most. */
  rest: 1_000,
  restPerMember: 1.5,
  restMax: 60_000,
  /** A burst of publishes is over after this time without a publish; in a large grove after `restPerMember` for each member. */
  pause: 500,
  /** A burst holds a report back for this long at most, so that it reaches the leader within five seconds even past a silent neighbour. */
  burstMax: 3_300,
  /** The leader's report goes over every link of the grove, so it comes more seldom. */
  leaderRest: 60_000,
  /** Reports wait this long for others to share a line with. */
  relay: 100,
  /** When a batch stays unconfirmed for one to two of these periods, all batches of its link go to another neighbour. */
  watch: 600,
  /** The leader's reports that members ask for come no sooner after each other. */
  answerRest: 1_000,
  /** A second report after the start proves that the node runs, even after a quick restart. */
  afterStart: travelMsMax + 1_000,
  leaderPulse: 5 * 60_000,
  pulse: 60 * 60_000,
  save: 5_000,
  /** What was handed on in this time before a link ended may be lost. */
  resend: 5 * 60_000,
};

export function initialRelay(input: {
  readonly fingerprint: string;
  readonly known: RelayState['known'];
}): RelayState {
  const { fingerprint, known } = input;
  const own = known.get(fingerprint);
  return {
    fingerprint,
    standing: null,
    links: [],
    known,
    rank: null,
    // A node that starts again has not met them since.
    lost: own === undefined ? [] : lostLinksOf(own),
    isDegraded: false,
    outbox: [],
    isSending: false,
    handed: [],
    ways: ByFingerprint.of([]),
    isWatching: false,
    askedCount: -1,
    unsaved: [],
    owes: null,
    isPaced: false,
    restMs: relayTimes.rest,
    burst: 'none',
    telling: 'idle',
    told: null,
  };
}

export function handleInRelay(
  state: RelayState,
  event: RelayEvent,
): { readonly state: RelayState; readonly outputs: readonly RelayOutput[] } {
  const turn = new Turn(state);
  turn.take(event);
  return { state: turn.state, outputs: turn.outputs };
}

/** One event on its way through the rules: replaces what changes of the state and collects the outputs. */
class Turn {
  readonly state: Writable<RelayState>;
  readonly outputs: RelayOutput[] = [];

  constructor(state: RelayState) {
    this.state = { ...state };
  }

  take(event: RelayEvent): void {
    switch (event.type) {
      case 'standing.changed':
        this.#follow(event.standing);
        break;
      case 'grove.left':
        Object.assign(this.state, {
          standing: null,
          known: ByFingerprint.of([]),
          rank: null,
          lost: [],
          outbox: [],
          handed: [],
          ways: ByFingerprint.of([]),
          unsaved: [],
        });
        break;
      case 'link.greeted':
        this.#greet(event);
        break;
      case 'link.gone':
        this.#lose(event.linkId, event.loss);
        break;
      case 'facts.changed':
        this.#owe('change');
        break;
      case 'store.degraded':
      case 'store.recovered':
        this.state.isDegraded = event.type === 'store.degraded';
        this.#owe('change');
        break;
      case 'reports.verified':
        this.#hear(event);
        break;
      case 'report.made':
        this.#publishOwn(event.report, event.now);
        break;
      case 'report.due':
        this.#comeToOwn();
        break;
      case 'pause.due':
      case 'burst.due':
        this.#endBurst();
        break;
      case 'relay.due':
        this.#handOn(event.holdings);
        break;
      case 'watch.due':
        this.#watch();
        break;
      case 'clock.moved':
        if (this.state.standing !== null) this.#owe('publish');
        break;
      case 'pulse.due':
        this.#tellLossesAgain();
        this.#owe('publish');
        this.#wait('pulse', this.#leads ? relayTimes.leaderPulse : relayTimes.pulse);
        break;
      case 'telling.due':
        this.#tellAgain();
        break;
      case 'save.due':
        this.outputs.push({ do: 'save', fingerprints: this.state.unsaved });
        this.state.unsaved = [];
        break;
    }
  }

  // Our own report.

  #follow(standing: RelayStanding): void {
    const before = this.state.standing;
    this.state.standing = standing;
    if (before?.leaderFingerprint !== standing.leaderFingerprint) this.#turnTo();
    if (before === null) this.#wait('pulse', relayTimes.afterStart);
    if (before === null || before.members !== standing.members) this.#forgetStrangers(standing.members);
    if (before?.leaderFingerprint === standing.leaderFingerprint) this.#noteBurst(standing);
    else if (before !== null) this.#handOnKnown(standing);
    this.#owe('publish');
  }

  // g[impl report.burst]
  /** A publish soon after a report is likely to be followed by another, which would outdate the next report at once. */
  #noteBurst({ members }: RelayStanding): void {
    const { burst, isPaced, owes, restMs } = this.state;
    if (burst === 'none') {
      if (!isPaced || owes === 'publish' || restMs > this.#shortRest) return;
      this.state.burst = 'on';
      const waveMs = (ranksOf(members.length) - 1) * relayTimes.perRank;
      this.#wait('burst', relayTimes.burstMax - 2 * waveMs + this.#turnInWave());
    }
    const pauseMs = Math.max(relayTimes.pause, members.length * relayTimes.restPerMember);
    this.#wait('pause', pauseMs + this.#turnInWave());
  }

  #endBurst(): void {
    const { burst } = this.state;
    this.state.burst = 'none';
    if (burst === 'holding') this.#comeToOwn();
  }

  /** Another leader: ranks were those towards the one before. */
  #turnTo(): void {
    this.state.told = null;
    this.state.links = this.state.links.map((link) => ({ ...link, leaderCount: 0, rank: 0 }));
    const leader = this.state.standing?.leaderFingerprint;
    const direct = this.state.links.find(({ fingerprint }) => fingerprint === leader);
    this.state.rank = this.#leads ? 0 : direct === undefined ? null : 1;
    if (this.#leads) {
      // Waiting reports have arrived. A leader that kept them would never confirm a batch again.
      this.state.outbox = [];
      this.state.handed = [];
    }
    // The new leader's only report may have arrived before the payload of its first term.
    if (direct !== undefined) this.#tellLeader(direct.linkId);
  }

  // g[impl terms.keys-handed-on]
  /** The new leader needs the public keys of members that are off, and only their reports have them. */
  #handOnKnown({ leaderFingerprint }: RelayStanding): void {
    const authors = [...this.state.known].map(([author]) => author);
    this.#queue(
      authors.filter((author) => author !== leaderFingerprint && author !== this.state.fingerprint),
    );
  }

  #forgetStrangers(members: readonly string[]): void {
    const isMember = (fingerprint: string) => isListed(members, fingerprint);
    const { known, ways } = this.state;
    this.state.known = known.filter(isMember);
    if (this.state.known !== known) this.state.ways = ways.filter(isMember);
    this.state.lost = this.state.lost.filter(({ fp }) => isMember(fp));
    this.state.outbox = this.state.outbox.filter(isMember);
    this.state.unsaved = this.state.unsaved.filter(isMember);
  }

  // g[impl report.when]
  #owe(why: 'publish' | 'change'): void {
    const { owes, isPaced, restMs, standing } = this.state;
    if (standing === null) return;
    const isLongRest = isPaced && owes !== 'publish' && why === 'publish' && restMs > this.#shortRest;
    this.state.owes = owes === 'publish' ? owes : why;
    if (isPaced && !isLongRest) return;
    this.state.isPaced = true;
    this.state.restMs = this.#shortRest;
    this.#wait(
      'report',
      why === 'publish' ? relayTimes.afterPublish + this.#turnInWave() : relayTimes.afterChange,
    );
  }

  // g[impl report.wave]
  /** The farthest members report first, and each nearer one adds its own report to those that it hands on. */
  #turnInWave(): number {
    const { standing } = this.state;
    const ranks = ranksOf(standing?.members.length ?? 0);
    const rank = this.#direct === undefined ? (this.state.rank ?? ranks) : 1;
    return Math.max(0, ranks - rank) * relayTimes.perRank;
  }

  get #shortRest(): number {
    return Math.max(relayTimes.rest, (this.state.standing?.members.length ?? 0) * relayTimes.restPerMember);
  }

  #comeToOwn(): void {
    const { owes } = this.state;
    if (owes === null || this.state.standing === null) {
      this.state.isPaced = false;
      return;
    }
    if (this.state.burst !== 'none') {
      this.state.burst = 'holding';
      return;
    }
    this.state.owes = null;
    this.#chooseWitness(this.state.standing);
    this.outputs.push({ do: 'make-report', isForced: owes === 'publish' });
    this.state.restMs =
      owes === 'publish' ? this.#shortRest : Math.min(relayTimes.restMax, this.state.restMs * 2);
    this.#wait('report', this.state.restMs);
  }

  // g[impl report.witness]
  #chooseWitness(standing: RelayStanding): void {
    const up = this.#up();
    this.state.lackedWay = up === undefined;
    this.state.witness = this.#leads ? undefined : (up ?? nearestOf(this.#informed(standing)))?.witness;
  }

  #publishOwn(report: Report | null, now: number): void {
    if (report === null) {
      // No report was sent, so the pause between reports starts anew at its shortest.
      this.state.restMs = this.#shortRest;
      this.#wait('report', relayTimes.rest);
      return;
    }
    const { fingerprint } = this.state;
    this.#note([{ fingerprint, report }], now, { fingerprint });
    this.#goOnWithLosses(report);
    if (!this.#leads) this.#queue([fingerprint]);
    else if (this.state.telling === 'idle' || this.#hasMovedKey(report)) this.#tellEverybody();
    else this.state.telling = 'owed';
  }

  // g[impl terms.key-place]
  /** The recovery key moves twice in a grove's life, and a successor must know of that however soon the leader is lost. */
  #hasMovedKey(report: Report): boolean {
    const placeOf = (one: Report) => JSON.stringify(detailsOf(one).recoveryKey);
    const { told } = this.state;
    return told !== null && placeOf(told) !== placeOf(report);
  }

  // g[impl report.lost-in-turn]
  /** A hub has lost more members than one report holds, and reports the next ones after its shortest rest. */
  #goOnWithLosses({ lost }: Report): void {
    if (this.state.lost.length <= reportLostMax) return;
    this.state.lost = markTold(this.state.lost, lost);
    if (this.#leads || this.state.lost.every(({ isTold }) => isTold)) return;
    this.state.owes ??= 'change';
    this.state.restMs = this.#shortRest;
    this.#wait('report', this.#shortRest);
  }

  /** The leader keeps earlier losses in memory only, and may have missed a report. */
  #tellLossesAgain(): void {
    if (this.state.lost.length <= reportLostMax) return;
    this.state.lost = this.state.lost.map(({ isTold: _, ...link }) => link);
    this.#owe('change');
  }

  // Links.

  #greet({ linkId, fingerprint, readsReports, boot }: Extract<RelayEvent, { type: 'link.greeted' }>): void {
    const loss = this.state.lost.find(({ fp }) => fp === fingerprint);
    const link: RelayLink = {
      linkId,
      fingerprint,
      readsReports,
      ...(boot !== undefined && { witness: { prefix: witnessPrefixOf(fingerprint), boot } }),
      ...(loss !== undefined && { lostMs: loss.sinceMs }),
      leaderCount: 0,
      rank: 0,
      batches: 0,
      unconfirmed: null,
      isSilent: false,
    };
    this.state.links = [...this.state.links, link];
    if (loss !== undefined) this.#endLoss(fingerprint);
    if (fingerprint === this.state.standing?.leaderFingerprint) this.#tellLossesAgain();
    if (readsReports) this.#tellLeaderOver(link);
    if (this.state.askedCount === this.#leaderCount) this.#ask([link]);
    if (this.state.outbox.length > 0) this.#handOnSoon();
  }

  // g[impl report.lost-links]
  /**
   * A site whose only link is back still holds the report that names its hub as lost. If that were the site's last word, the hub's
   * report of its death would read as a broken link between two running members. So a new report takes its place.
   */
  #endLoss(peer: string): void {
    const { fingerprint, standing, links, lost, outbox } = this.state;
    this.state.lost = lost.filter(({ fp }) => fp !== peer);
    const hasWaited = links.length === 1 && outbox.includes(fingerprint);
    const isOutdated = hasWaited && peer !== standing?.leaderFingerprint;
    if (isOutdated) this.state.outbox = outbox.filter((author) => author !== fingerprint);
    this.#owe(isOutdated ? 'publish' : 'change');
  }

  // g[impl report.lost-links]
  #lose(linkId: string, loss: Omit<LostLink, 'fp'> | null): void {
    const link = this.state.links.find((known) => known.linkId === linkId);
    if (link === undefined) return;
    this.state.links = this.state.links.filter((known) => known !== link);
    const unproven = this.state.handed.filter((handed) => handed.linkId === linkId);
    this.state.handed = this.state.handed.filter((handed) => handed.linkId !== linkId);
    this.#handAgain(unproven.filter(({ age }) => age !== 'late'));
    const { fingerprint: fp } = link;
    const isGone = !this.state.links.some(({ fingerprint }) => fingerprint === fp);
    const isMember = this.state.standing !== null && isListed(this.state.standing.members, fp);
    if (loss !== null && isGone && isMember) {
      const others = this.state.lost.filter((lost) => lost.fp !== fp);
      this.state.lost = [...others, { fp, ...loss }];
      this.#owe('change');
    }
    if (this.#isWitness(link) && !this.state.links.some((other) => this.#isWitness(other)))
      this.#owe('change');
    this.#sendAgain(link, loss?.sinceMs ?? null);
  }

  #isWitness(link: RelayLink | undefined): boolean {
    const { witness } = this.state;
    return (
      witness !== undefined && link?.witness?.prefix === witness.prefix && link.witness.boot === witness.boot
    );
  }

  // g[impl report.resend]
  /** What was confirmed may have been lost with the peer's process, also when a link to its next one took the place. */
  #sendAgain({ linkId, fingerprint }: RelayLink, lostMs: number | null): void {
    const { known, ways } = this.state;
    const newest = Math.max(0, ...[...known].map(([, { heardMs }]) => heardMs));
    const since = (lostMs ?? newest) - relayTimes.resend;
    const gone = [...ways].flatMap(([author, way]) => (way === linkId ? [author] : []));
    if (gone.length === 0) return;
    this.state.ways = ways.filter((_, way) => way !== linkId);
    const hasArrived = lostMs === null && fingerprint === this.state.standing?.leaderFingerprint;
    if (hasArrived && this.#up() === undefined) return;
    this.#queue(gone.filter((author) => (known.get(author)?.heardMs ?? 0) >= since));
  }

  // Reports of others.

  #hear({
    linkId,
    rank,
    leaderCount: carriedCount,
    reports,
    repeated,
    recounting = [],
    now,
    batch,
    confirms,
    asks,
  }: Extract<RelayEvent, { type: 'reports.verified' }>): void {
    const { standing } = this.state;
    if (standing === null) return;
    // A node that hands on the leader's report takes the leader for a member, and its rank is towards another leader.
    const leaderCount = batch === undefined ? carriedCount : null;
    if (leaderCount !== null) this.#change(linkId, { leaderCount, rank, isSilent: false });
    const from = this.state.links.find((link) => link.linkId === linkId);
    if (batch !== undefined) {
      // The witness now reaches the leader through this node, and two members must not vouch for each other.
      if (this.#isWitness(from)) this.#owe('change');
      this.#change(linkId, { unconfirmed: batch });
      this.#handOnSoon();
    }
    if (confirms !== undefined) this.#hearConfirmed(linkId, confirms);
    if (asks !== undefined) this.#hearQuestion(linkId, asks, now);
    const { leaderFingerprint: leader } = standing;
    const fresh = reports.filter(
      ({ fingerprint, report }) =>
        report.count > this.#countOf(fingerprint) && (batch === undefined || fingerprint !== leader),
    );
    const reminders = batch === undefined ? fresh.filter((report) => this.#isReminder(report)) : [];
    this.#note(fresh, now, from);
    this.#remind(linkId, recounting);
    for (const { fingerprint } of reminders) this.#passReminder(fingerprint, linkId);
    // This node had lost the count of its reports: it reports again, above the count that others know.
    if (fresh.some(({ fingerprint }) => fingerprint === this.state.fingerprint)) this.#owe('publish');
    // A node that starts again knows the report from its disk, and has no rank yet.
    if (
      !this.#leads &&
      (fresh.some(({ fingerprint }) => fingerprint === leader) ||
        (leaderCount !== null && this.state.rank === null))
    ) {
      this.state.rank = rank + 1;
      this.outputs.push({ do: 'leader-heard' });
      this.#tellLeader(linkId);
    }
    const authors = fresh.map(({ fingerprint }) => fingerprint);
    // A neighbour repeats a report when the link that first carried it has ended.
    const handed = batch === undefined ? authors : [...authors, ...repeated];
    this.#takeBack(handed);
    this.#queue(handed.filter((author) => author !== leader));
    // The leader's report may have shown the way that waiting reports need.
    if (leaderCount !== null && this.state.outbox.length > 0) this.#handOnSoon();
  }

  // g[impl report.reminder]
  /**
   * Sends the newest known reports of these authors back towards them, because nobody takes reports under lower counts. The
   * leader gets its own newest report from every member that opens a link.
   */
  #remind(linkId: string, authors: readonly string[]): void {
    const members = authors.filter((author) => author !== this.state.standing?.leaderFingerprint);
    const entries = fillLine(members.map((author) => this.state.known.get(author)?.report));
    if (entries.length > 0) this.#send(linkId, { entries });
  }

  /** Whether this report reminds its author of a lost count: the author reports a newer version already. */
  #isReminder({ fingerprint, report }: { readonly fingerprint: string; readonly report: Report }): boolean {
    const known = this.state.known.get(fingerprint)?.report;
    return known !== undefined && report.seq < known.seq;
  }

  /** Sends a reminder to the author, or to every neighbour, because one of them handed on the author's last report. */
  #passReminder(author: string, from: string): void {
    const others = this.state.links.filter(({ linkId, readsReports }) => readsReports && linkId !== from);
    const direct = others.filter(({ fingerprint }) => fingerprint === author);
    for (const { linkId } of direct.length > 0 ? direct : others) this.#remind(linkId, [author]);
  }

  // g[impl report.newest]
  #note(
    reports: readonly VerifiedReport[],
    now: number,
    from: Pick<RelayLink, 'fingerprint' | 'witness' | 'lostMs'> | undefined,
  ): void {
    if (reports.length === 0) return;
    const noted = reports.map(({ fingerprint, report, heardMs = now }): [string, KnownReport] => {
      const before = this.state.known.get(fingerprint);
      const isRestarted = before !== undefined && detailsOf(before.report).boot !== detailsOf(report).boot;
      const isRelayed = from?.fingerprint !== fingerprint;
      const ended =
        this.#leads && isRestarted
          ? withEndOf(before, heardMs, isRelayed ? undefined : from.lostMs)
          : before?.ended;
      const earlierLost =
        this.#leads && before !== undefined
          ? earlierLosses(before, report, this.state.known, isRestarted)
          : [];
      const known = {
        report,
        heardMs,
        ...courseOf(before, report, heardMs, this.#leads),
        isRelayed,
        ...(this.#leads && isRelayed && from?.witness !== undefined && { bringer: from.witness }),
        ...(ended !== undefined && { ended }),
        ...(earlierLost.length > 0 && { earlierLost }),
      };
      // This node's own report of an earlier process may come back as a reminder.
      return [fingerprint, fingerprint === this.state.fingerprint ? known : withBoot(known, before)];
    });
    this.#keep(noted);
    if (this.#leads) this.#keep(noted.flatMap((row) => datedByWitness(row, this.state.known)));
  }

  #keep(rows: readonly [string, KnownReport][]): void {
    if (rows.length === 0) return;
    this.state.known = this.state.known.with(rows);
    if (this.state.unsaved.length === 0) this.#wait('save', relayTimes.save);
    this.state.unsaved = withMore(
      this.state.unsaved,
      rows.map(([fingerprint]) => fingerprint),
    );
  }

  /** The leader speaks: that takes a line on every link of the grove. */
  #tellEverybody(): void {
    this.state.told = null;
    this.#tellLeader(null);
    this.state.telling = 'resting';
    this.#wait('telling', relayTimes.leaderRest);
  }

  #tellAgain(): void {
    const { telling } = this.state;
    if (telling === 'owed' && this.#leads) this.#tellEverybody();
    else this.state.telling = 'idle';
    if (telling === 'asked' && this.#leads) this.outputs.push({ do: 'make-report', isForced: true });
  }

  // g[impl report.way-lost]
  /**
   * Asks the leader for a newer report when no neighbour has a lower rank. That report travels over working links, and
   * sets the ranks anew.
   *
   * A question can be lost on a dead link, or reach a hub before that hub has a link with the leader. So each link carries it
   * once, including links that open later. Otherwise the reports would wait for minutes, and their running authors be called off.
   */
  #ask(over: readonly RelayLink[]): void {
    const asks = this.#leaderCount;
    if (asks === undefined) return;
    const unasked = new Set(over.filter((link) => link.readsReports && link.askedCount !== asks));
    for (const { linkId } of unasked) this.#send(linkId, { entries: [], asks });
    this.state.links = this.state.links.map((link) =>
      unasked.has(link) ? { ...link, askedCount: asks } : link,
    );
  }

  #hearQuestion(linkId: string, count: number, now: number): void {
    const { standing, askedCount, told, telling, known } = this.state;
    if (standing === null) return;
    const newest = known.get(standing.leaderFingerprint);
    if (!this.#leads) {
      // Each node passes on one question for each report of the leader.
      if (count !== newest?.report.count || count === askedCount) return;
      this.state.askedCount = count;
      this.#ask(this.state.links.filter((link) => link.linkId !== linkId));
    } else if (count === told?.count && telling !== 'asked') {
      this.state.telling = 'asked';
      this.#wait('telling', Math.max(0, (newest?.heardMs ?? 0) + relayTimes.answerRest - now));
    }
  }

  /** The count of the leader's newest report. */
  get #leaderCount(): number | undefined {
    const { standing, known } = this.state;
    return standing === null ? undefined : known.get(standing.leaderFingerprint)?.report.count;
  }

  #countOf(fingerprint: string): number {
    return this.state.known.get(fingerprint)?.report.count ?? -1;
  }

  // g[impl report.leader]
  /** The leader's report goes on over every link but the one that brought it. */
  #tellLeader(except: string | null): void {
    for (const link of this.state.links)
      if (link.linkId !== except && link.readsReports) this.#tellLeaderOver(link);
  }

  #tellLeaderOver({ linkId }: RelayLink): void {
    const { standing, rank, known, told } = this.state;
    const newest = standing === null ? undefined : known.get(standing.leaderFingerprint)?.report;
    // A newer report on one new link of the leader would be relayed over every link of the grove.
    const report = this.#leads ? (told ?? newest) : newest;
    if (report === undefined || rank === null) return;
    this.state.told = report;
    this.#send(linkId, { entries: [report] });
  }

  #send(linkId: string, fields: Omit<ReportsMessage, 'type' | 'rank'>): void {
    if (!this.#isOfMember(this.state.links.find((link) => link.linkId === linkId))) return;
    this.outputs.push({
      do: 'send',
      linkId,
      message: { type: 'reports', rank: this.state.rank ?? 0, ...fields },
    });
  }

  // g[impl removal.sent-nothing-else]
  /** A removed member may keep a link for a moment. It gets no reports, and is no way to the leader. */
  #isOfMember(link: RelayLink | undefined): boolean {
    const { standing } = this.state;
    return link !== undefined && standing !== null && isListed(standing.members, link.fingerprint);
  }

  #change(linkId: string, changes: Partial<RelayLink>): void {
    this.state.links = this.state.links.map((link) =>
      link.linkId === linkId ? { ...link, ...changes } : link,
    );
  }

  #queue(fingerprints: readonly string[]): void {
    if (this.#leads || fingerprints.length === 0) return;
    this.state.outbox = withMore(this.state.outbox, fingerprints);
    this.#handOnSoon();
  }

  #handOnSoon(): void {
    if (this.state.isSending) return;
    this.state.isSending = true;
    this.#wait('relay', relayTimes.relay);
  }

  // g[impl report.relay]
  #handOn(holdings: Holdings | undefined): void {
    this.state.isSending = false;
    const { known } = this.state;
    this.state.outbox = this.state.outbox.filter((author) => known.get(author) !== undefined);
    if (this.state.outbox.length > 0) {
      this.#keepWatch();
      const up = this.#up(holdings) ?? this.#stepBack();
      // They wait for a link over which the leader can be reached.
      if (up === undefined) return;
      this.#handTo(up);
      if (this.state.lackedWay === true && up.witness !== undefined) this.#owe('change');
    }
    if (this.state.outbox.length > 0) this.#handOnSoon();
    else this.#confirm();
  }

  #handTo({ linkId, batches }: RelayLink): void {
    const { known, outbox } = this.state;
    const handed: HandedBatch[] = [];
    let taken = 0;
    while (handed.length < reportsLinesMax && taken < outbox.length) {
      const authors = outbox.slice(taken, taken + reportsEntriesMax);
      const entries = fillLine(authors.map((author) => known.get(author)?.report));
      taken += entries.length;
      const counts = Object.fromEntries(entries.map(({ count }, index) => [authors[index] ?? '', count]));
      const batch = batches + handed.length + 1;
      handed.push({ linkId, batch, counts, age: 'new' });
      this.#send(linkId, { entries, batch });
    }
    this.#change(linkId, { batches: batches + handed.length });
    this.state.handed = [...this.state.handed, ...handed];
    const gone = outbox.slice(0, taken).map((author): [string, string] => [author, linkId]);
    this.state.ways = this.state.ways.with(gone);
    this.state.outbox = outbox.slice(taken);
  }

  // g[impl report.confirmed]
  /** Everything that came has been handed on. */
  #confirm(): void {
    for (const { linkId, unconfirmed } of this.state.links) {
      if (unconfirmed === null) continue;
      this.#send(linkId, { entries: [], confirms: unconfirmed });
      this.#change(linkId, { unconfirmed: null });
    }
  }

  #hearConfirmed(linkId: string, confirms: number): void {
    this.#change(linkId, { isSilent: false });
    const isProven = (handed: HandedBatch) => handed.linkId === linkId && handed.batch <= confirms;
    const proven = this.state.handed.filter(isProven);
    this.state.handed = this.state.handed.filter((handed) => !isProven(handed));
    // The answer came late, and the same reports wait for another neighbour.
    const late = proven.filter(({ age }) => age === 'late');
    if (late.length === 0) return;
    const isLate = (author: string, count: number) => late.some(({ counts }) => counts[author] === count);
    this.state.outbox = this.state.outbox.filter((author) => !isLate(author, this.#countOf(author)));
    this.#forgetHanded(isLate);
    if (this.state.outbox.length > 0) this.#handOnSoon();
  }

  /**
   * Reports that a neighbour returns are to be handed on again. If that neighbour confirms its batch later, it may have handed
   * the reports on to this very node.
   */
  #takeBack(authors: readonly string[]): void {
    if (authors.length === 0) return;
    const back = new Set(authors);
    const isBack = (author: string) => back.has(author);
    if (this.state.handed.some(({ counts }) => Object.keys(counts).some(isBack))) this.#forgetHanded(isBack);
  }

  #forgetHanded(isGone: (author: string, count: number) => boolean): void {
    this.state.handed = this.state.handed.map((batch) => {
      const counts = Object.entries(batch.counts).filter(([author, count]) => !isGone(author, count));
      return { ...batch, counts: Object.fromEntries(counts) };
    });
  }

  #keepWatch(): void {
    if (this.state.isWatching) return;
    this.state.isWatching = true;
    this.#wait('watch', relayTimes.watch);
  }

  /** Reports that a neighbour did not hand on in time go to the next one. */
  #watch(): void {
    this.state.isWatching = false;
    const { handed, outbox } = this.state;
    const isStuck = outbox.length > 0;
    const silent = new Set(handed.filter(({ age }) => age === 'due').map(({ linkId }) => linkId));
    // Younger batches on a silent link are due as well: their reports may have replaced those of the overdue batch.
    const due = handed.filter(({ linkId, age }) => silent.has(linkId) && age !== 'late');
    this.state.handed = handed.map((batch) => ({
      ...batch,
      age: batch.age === 'new' && !silent.has(batch.linkId) ? 'due' : 'late',
    }));
    for (const linkId of silent) this.#change(linkId, { isSilent: true });
    this.#handAgain(due);
    if (this.state.handed.some(({ age }) => age !== 'late')) this.#keepWatch();
    if ((isStuck || due.length > 0) && (this.#up() ?? this.#stepBack()) === undefined)
      this.#ask(this.state.links);
  }

  #handAgain(batches: readonly HandedBatch[]): void {
    const counts = batches.flatMap((batch) => Object.entries(batch.counts));
    this.#queue(counts.flatMap(([author, count]) => (this.#countOf(author) === count ? [author] : [])));
  }

  // g[impl report.around]
  /**
   * The nearest neighbour to the leader that has the newest version. A peer that vanished keeps its link until the idle
   * time-out, but does not announce new versions, so reports go around it.
   */
  #up(holdings: Holdings = []): RelayLink | undefined {
    const nearer = this.#nearer().filter(({ isSilent }) => !isSilent);
    const seq = this.state.standing?.version.seq ?? 0;
    const isCurrent = (link: RelayLink) =>
      holdings.some(({ linkId, theirs }) => linkId === link.linkId && theirs.seq >= seq);
    return nearestOf(nearer.filter(isCurrent)) ?? nearestOf(nearer);
  }

  // g[impl report.rank]
  /**
   * Neighbours nearer to the leader than this node. They had the same report of the leader with a lower rank, or the same
   * rank and a lower fingerprint: an order that falls with every step ends at the leader.
   */
  #nearer(): readonly RelayLink[] {
    const { standing, rank, fingerprint } = this.state;
    if (standing === null || this.#leads) return [];
    const direct = this.#direct;
    if (direct?.isSilent === false) return [direct];
    const own = { rank: rank ?? 0, fingerprint };
    return this.#informed(standing).filter((link) => isNearer(link, own));
  }

  /** The link with the leader, which may be younger than the report that gave this node its rank. */
  get #direct(): RelayLink | undefined {
    const { standing, links } = this.state;
    return links.find((link) => link.readsReports && link.fingerprint === standing?.leaderFingerprint);
  }

  /** Neighbours that have the leader's newest report, and so know their rank. */
  #informed({ leaderFingerprint }: RelayStanding): readonly RelayLink[] {
    const count = this.#countOf(leaderFingerprint);
    return this.state.links.filter(
      (link) => link.readsReports && link.leaderCount === count && this.#isOfMember(link),
    );
  }

  // g[impl report.step-back]
  /**
   * Without a neighbour nearer to the leader, this node takes the rank after the nearest of those that have the leader's
   * newest report. Neighbours that handed on to this node learn the new rank before reports come back to them.
   */
  #stepBack(): RelayLink | undefined {
    const { standing, rank } = this.state;
    if (standing === null || rank === null || this.#leads) return undefined;
    const nearest = nearestOf(this.#informed(standing).filter(({ isSilent }) => !isSilent));
    if (nearest === undefined || nearest.rank >= 2 * ranksOf(standing.members.length) + 2) return undefined;
    this.state.rank = nearest.rank + 1;
    this.#tellLeader(null);
    return nearest;
  }

  get #leads(): boolean {
    return this.state.standing?.leaderFingerprint === this.state.fingerprint;
  }

  #wait(timer: RelayTimer, ms: number): void {
    this.outputs.push({ do: 'wait', timer, ms });
  }
}

/** The rank of most members in a grove of that size, where the leader has 24 links and each next member passes on to five. */
function ranksOf(members: number): number {
  return 1 + Math.max(0, Math.ceil(Math.log(Math.max(1, members - 1) / leaderLinksMin) / Math.log(5)));
}

function nearestOf(links: readonly RelayLink[]): RelayLink | undefined {
  return links.reduce<RelayLink | undefined>(
    (best, link) => (best === undefined || isNearer(link, best) ? link : best),
    undefined,
  );
}

function isNearer(
  link: Pick<RelayLink, 'rank' | 'fingerprint'>,
  than: Pick<RelayLink, 'rank' | 'fingerprint'>,
): boolean {
  return link.rank < than.rank || (link.rank === than.rank && link.fingerprint < than.fingerprint);
}

/** Adds the process that made the report `last`. `lostMs`: when the leader's own link with it broke. */
function withEndOf(last: KnownReport, replacedMs: number, lostMs = replacedMs): readonly EndedProcess[] {
  const goneMs = lostMs < last.heardMs ? replacedMs : lostMs;
  const process = { boot: detailsOf(last.report).boot ?? '', goneMs, replacedMs };
  return [...(last.ended ?? []), process].slice(-endedProcessesMax);
}

// g[impl report.lost]
/**
 * A report can wait at a hub for as long as the leader is away, so its arrival is no sign of life. When the witness that it names
 * reports the author as lost, the report is older than that loss. Returns such reports, dated back.
 */
function datedByWitness(
  [witness, heard]: readonly [string, KnownReport],
  known: RelayState['known'],
): [string, KnownReport][] {
  return lostLinksOf(heard).flatMap(({ fp, sinceMs }): [string, KnownReport][] => {
    const last = known.get(fp);
    if (last === undefined || last.heardMs <= sinceMs + travelMsMax || last.heardMs > heard.heardMs)
      return [];
    const named = detailsOf(last.report).witness;
    if (named?.prefix !== witnessPrefixOf(witness) || named.boot !== detailsOf(heard.report).boot) return [];
    return [[fp, { ...last, heardMs: sinceMs, sinceMs: Math.min(last.sinceMs, sinceMs) }]];
  });
}

// g[impl report.conflicts]
/** Two copies of a node in a large grove may never meet one peer, but their reports take turns. */
function withBoot(known: KnownReport, before: KnownReport | undefined): KnownReport {
  const { boot } = detailsOf(known.report);
  if (boot === null) return known;
  const { history: boots, conflict } = judgeBoot(before?.boots ?? [], boot);
  const clonedMs = conflict ? known.heardMs : before?.clonedMs;
  return clonedMs === undefined ? { ...known, boots } : { ...known, boots, clonedMs };
}

function withMore(some: readonly string[], more: readonly string[]): readonly string[] {
  return [...new Set([...some, ...more])];
}

/** As many as fit one line; the first always does. */
function fillLine(reports: readonly (Report | undefined)[]): readonly Report[] {
  const entries: Report[] = [];
  let bytes = reportsEnvelopeBytes;
  for (const report of reports) {
    if (report === undefined) continue;
    bytes += utf8Length(reportText(report)) + 1;
    if (bytes > shortLineBytesMax) break;
    entries.push(report);
  }
  return entries;
}
