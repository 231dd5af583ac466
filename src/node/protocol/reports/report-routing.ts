/**
 * How the reports of members reach the leader.
 *
 * The leader needs a report from every member, but has links with only a few of them, and no node has a map
 * of the grove. Sending every report over every link would cost each member traffic in proportion to the size
 * of the grove.
 *
 * So only the leader's own report is flooded over every link. The number of hops that this report takes to
 * reach a node is that node's rank. The members' reports go the opposite way: a node sends them in numbered
 * batches to one neighbour of lower rank. The neighbour confirms (acknowledges) a batch once it has a route
 * to the leader itself. If no confirmation comes, the batch goes to another neighbour. A node that has no
 * neighbour left to try asks the leader to flood a new report, which recomputes all ranks.
 *
 * What must always hold:
 * - Confirmations give backpressure. The unconfirmed bytes on a link are limited, so the buffer of a slow
 *   connection never overflows.
 * - Reports go only to a neighbour that is nearer to the leader, so they never travel in a circle.
 * - A report stays in `outbox` or `handed` until a neighbour confirms it, or until its author writes a newer
 *   one. The only exception is that a node may drop its own unsent report when it is about to write a newer
 *   one.
 * - Authors sign their reports, so a relaying node can delay a report but cannot change it.
 */
import { utf8Length } from '../encoding/bytes.ts';
import {
  reportChunksMax,
  reportsEntriesMax,
  reportsEnvelopeBytes,
  reportsLinesMax,
  shortLineBytesMax,
} from '../limits.ts';
import type { Report, ReportsMessage } from '../types.ts';
import { ByFingerprint } from './by-fingerprint.ts';
import {
  countOf,
  type Holdings,
  informedLinks,
  isOfMember,
  leaderLinkOf,
  nearestOf,
  nextHopOf,
  ranksOf,
} from './next-hop.ts';
import { type Greeting, isLeading, type RelayLink, RelayPart, type ReportsVerified } from './relay-part.ts';
import { reportText } from './report.ts';
import { carriedChunks, namedChunks } from './report-attachments.ts';
import { detailsOf, upstreamPrefixOf } from './report-details.ts';
import { dismissedIn } from './report-healing.ts';

export interface RoutingState {
  /** The authors whose reports are waiting to be forwarded towards the leader. */
  readonly outbox: readonly string[];
  readonly handed: readonly HandedBatch[];
  /** For each author, the link over which this node last forwarded that author's report. */
  readonly ways: ByFingerprint<string>;
  /** `isSending` says whether the timer `relay` is running, and `isWatching` whether the timer `watch` is. */
  readonly isSending: boolean;
  readonly isWatching: boolean;
  /**
   * A node that has no route asks the leader to flood a new report. When this node forwards such a request,
   * it stores here the serial number (`count`) of the leader's current report. That way it forwards only one
   * request until the leader has reported again.
   */
  readonly askedCount: number;
  /**
   * Whether this node has raised its rank (its hop count from the leader) in order to route through a
   * neighbour that is farther from the leader. It may not do so again until the leader's next report has
   * reset the rank.
   */
  readonly hasSteppedBack: boolean;
  /**
   * Used only on the leader, to limit how often it floods its own report. After each flood, the state is
   * `resting` until the timer `telling` fires. During that time, it becomes `pending` if the leader makes a
   * newer report, or `asked` if a member requests one.
   */
  readonly flood: 'idle' | 'resting' | 'pending' | 'asked';
  /** The report from the leader that this node flooded most recently. */
  readonly flooded: Report | null;
}

/** A batch of reports that was sent to a neighbour, and that the neighbour has not confirmed yet. */
export interface HandedBatch {
  readonly linkId: string;
  readonly batch: number;
  /** The serial number (`count`) of each report in the batch, keyed by the report's author. */
  readonly counts: { readonly [fingerprint: string]: number };
  /**
   * How long the batch has waited for its confirmation. It is `new` until the timer `watch` next fires, and
   * then `due`. `late` means that it has timed out, and that its reports were queued for another neighbour.
   */
  readonly age: 'new' | 'due' | 'late';
  /**
   * The size of the batch, including the chunks of its reports' attachments, which may have to be sent too.
   */
  readonly bytes: number;
  /**
   * How many periods of the timer `watch` have passed since the batch was sent, or since its link last
   * confirmed another batch.
   */
  readonly periods: number;
}

/**
 * The most unconfirmed bytes on one link. This is enough to saturate a connection of 1 Mbit/s with a
 * round-trip time of one second.
 */
const unconfirmedBytesMax = 128 * 1_024;
/**
 * The time-out for a confirmation grows with the link's backlog, so that a slow connection is not mistaken
 * for a dead one. Each `bytesPerPeriod` of unconfirmed data adds one period of the timer `watch`.
 */
const bytesPerPeriod = 2 * shortLineBytesMax;

/** The delays and time-outs for routing reports, in milliseconds. */
export const routingTimes = {
  /**
   * The shortest time between two floods of the leader's report. Floods are expensive, because each sends a
   * message over every link of the grove.
   */
  leaderRest: 60_000,
  /**
   * The shortest time between two floods of the leader's report, when a member has lost its route and has
   * asked for a new flood. It applies instead of `leaderRest`.
   */
  answerRest: 1_000,
  /** A report waits this long before it is forwarded, so that several reports can share one message. */
  relay: 100,
  /**
   * How often this node checks for unconfirmed batches of reports. A batch times out after one to two of
   * these periods, and all unconfirmed batches of its link then go to another neighbour.
   */
  watch: 600,
  /**
   * When a link ends, the reports that were forwarded over it within this time may have been lost, so they
   * are sent again.
   */
  resend: 5 * 60_000,
};

export const idleRouting: RoutingState = {
  outbox: [],
  handed: [],
  ways: ByFingerprint.of([]),
  isSending: false,
  isWatching: false,
  askedCount: -1,
  hasSteppedBack: false,
  flood: 'idle',
  flooded: null,
};

export class Routing extends RelayPart<RoutingState, 'relay' | 'watch' | 'telling', 'links' | 'rank'> {
  // The following methods track links and members.

  addLink({ linkId, fingerprint, boot }: Greeting, lostMs: number | undefined): RelayLink {
    const link: RelayLink = {
      ...{ linkId, fingerprint },
      ...(boot !== undefined && { process: { prefix: upstreamPrefixOf(fingerprint), boot } }),
      ...(lostMs !== undefined && { lostMs }),
      ...{ leaderCount: 0, rank: 0, batches: 0, unconfirmed: null, isSilent: false },
    };
    this.facts.links = [...this.facts.links, link];
    return link;
  }

  /**
   * Sends the leader's report to a new neighbour. If this node has forwarded a request for a new flood and
   * the leader has not answered yet, the neighbour gets that request too.
   */
  greet(link: RelayLink): void {
    this.#floodOver(link);
    if (this.state.askedCount === this.#leaderReport?.report.count) this.#ask([link]);
    if (this.state.outbox.length > 0) this.#handOnSoon();
  }

  // g[impl report.lost-links]
  /**
   * Called when a lost peer has reconnected. If that peer is a hub and this node's only link, drops this
   * node's own unsent report from the outbox. Returns whether it did.
   *
   * The unsent report still lists the hub as lost. Suppose that this node sent it, and then died before its
   * next report. The hub would report this node as lost, and the leader would see two members that have lost
   * each other. The leader would wrongly conclude that only their link broke, and that both are running.
   */
  withdrawOwn(regainedPeer: string): boolean {
    const { fingerprint, membership, links } = this.facts;
    const hasWaited = links.length === 1 && this.state.outbox.includes(fingerprint);
    if (!hasWaited || regainedPeer === membership?.leaderFingerprint) return false;
    this.state.outbox = this.state.outbox.filter((author) => author !== fingerprint);
    return true;
  }

  removeLink(link: RelayLink): void {
    this.facts.links = this.facts.links.filter((other) => other !== link);
    const unconfirmed = this.state.handed.filter(({ linkId }) => linkId === link.linkId);
    this.state.handed = this.state.handed.filter(({ linkId }) => linkId !== link.linkId);
    this.#handAgain(unconfirmed.filter(({ age }) => age !== 'late'));
  }

  // g[impl report.resend]
  /**
   * Called when a link has ended. Puts the reports that were recently forwarded over the link back into the
   * outbox. This includes reports that the peer has confirmed, because the peer may have crashed before it
   * passed them on. A new link to the peer does not rule out a crash, because the peer may already have
   * restarted.
   */
  resend({ linkId, fingerprint }: RelayLink, lostMs: number | null): void {
    const { known, membership } = this.facts;
    const gone = [...this.state.ways].flatMap(([author, way]) => (way === linkId ? [author] : []));
    if (gone.length === 0) return;
    this.state.ways = this.state.ways.filter((_, way) => way !== linkId);
    const hasArrived = lostMs === null && fingerprint === membership?.leaderFingerprint;
    if (hasArrived && nextHopOf(this.facts) === undefined) return;
    const endMs = lostMs ?? Math.max(0, ...[...known].map(([, { heardMs }]) => heardMs));
    this.#queue(gone.filter((author) => (known.get(author)?.heardMs ?? 0) >= endMs - routingTimes.resend));
  }

  /** Resets all ranks after a change of leader, because they were hop counts from the former leader. */
  turnToNewLeader(): void {
    this.state.flooded = null;
    this.state.hasSteppedBack = false;
    this.facts.links = this.facts.links.map((link) => ({ ...link, leaderCount: 0, rank: 0 }));
    const direct = leaderLinkOf(this.facts);
    this.facts.rank = isLeading(this.facts) ? 0 : direct === undefined ? null : 1;
    // If this node has become the leader, the reports in its outbox have reached their destination, so empty
    // the outbox. The leader has no next hop, so the reports would stay there forever. And while reports are
    // stuck in its outbox, a node does not confirm its neighbours' batches.
    if (isLeading(this.facts)) Object.assign(this.state, { outbox: [], handed: [] });
    // Flood the new leader's report now. The report may have arrived before this node knew that its author is
    // the leader, and in that case it was not flooded on arrival.
    if (direct !== undefined) this.#flood(direct.linkId);
  }

  // g[impl terms.keys-handed-on]
  /**
   * Forwards all known reports to a new leader. The new leader needs the public keys of the members that are
   * off, and can get those keys only from their reports.
   */
  handOnKnown(): void {
    const { known, membership, fingerprint } = this.facts;
    const authors = [...known].map(([author]) => author);
    this.#queue(
      authors.filter((author) => author !== membership?.leaderFingerprint && author !== fingerprint),
    );
  }

  keepOnly(isMember: (fingerprint: string) => boolean): void {
    this.state.ways = this.state.ways.filter(isMember);
    this.state.outbox = this.state.outbox.filter(isMember);
  }

  leave(): void {
    this.facts.rank = null;
    Object.assign(this.state, { outbox: [], handed: [], ways: idleRouting.ways });
  }

  // The following methods handle what a neighbour sends.

  /**
   * Handles everything in a message except its reports: the sender's rank, the batch number, a confirmation,
   * and a request that the leader flood a new report.
   */
  hearNumbers({ linkId, rank, leaderCount, batch, confirms, asks, now }: ReportsVerified): void {
    if (leaderCount !== null) this.#change(linkId, { leaderCount, rank, isSilent: false });
    if (batch !== undefined) {
      this.#change(linkId, { unconfirmed: batch });
      this.#handOnSoon();
    }
    if (confirms !== undefined) this.#hearConfirmed(linkId, confirms);
    if (asks !== undefined) this.#hearQuestion(linkId, asks, now);
  }

  /**
   * Passes on the reports of a received message. A new report from the leader is flooded, and the members'
   * reports are queued for the next hop. `fresh` lists the authors whose reports were new to this node.
   */
  relay({ linkId, rank, leaderCount, batch, repeated }: ReportsVerified, fresh: readonly string[]): void {
    const leader = this.facts.membership?.leaderFingerprint ?? '';
    // A node normally sets its rank (hop count from the leader) only when a new report from the leader
    // arrives. After a restart it has no rank, but the leader's report is not new, because it was loaded from
    // the disk. So a node without a rank also takes its rank from a report that it already knows.
    const setsRank = fresh.includes(leader) || (leaderCount !== null && this.facts.rank === null);
    if (setsRank && !isLeading(this.facts)) {
      this.facts.rank = rank + 1;
      this.state.hasSteppedBack = false;
      this.outputs.push({ do: 'leader-heard' });
      this.#flood(linkId);
    }
    // Forward the reports in a batch even if this node already had them. A neighbour sends a report again
    // when a link has ended, because the first copy may have been lost.
    const authors = batch === undefined ? fresh : [...fresh, ...repeated];
    this.#takeBack(authors);
    this.#queue(authors.filter((author) => author !== leader));
    // The leader's report may have given this node a route, so try again to forward the waiting reports.
    if (leaderCount !== null && this.state.outbox.length > 0) this.#handOnSoon();
  }

  // g[impl report.reminder]
  /**
   * A member numbers its reports with a rising `count`. If it loses that counter, it starts again with a
   * lower one, and other nodes ignore its reports as old. This method sends each such member its own newest
   * known report, as a reminder of the count that it must exceed.
   *
   * The leader is skipped, because each member sends the leader's newest report back to it anyway, whenever a
   * link opens.
   */
  remind(linkId: string, authors: readonly string[]): void {
    const members = authors.filter((author) => author !== this.facts.membership?.leaderFingerprint);
    const entries = fillLine(members.map((author) => this.facts.known.get(author)?.report));
    if (entries.length > 0) this.#send(linkId, { entries });
  }

  /**
   * Forwards a reminder. A reminder is an old report that travels back to its author, because the author has
   * lost its report counter. If this node has no link to the author, it sends the reminder to all neighbours
   * except the sender. One of those neighbours has forwarded the author's last report, and so is nearer to
   * the author.
   */
  passReminder(author: string, from: string): void {
    const others = this.facts.links.filter(({ linkId }) => linkId !== from);
    const direct = others.filter(({ fingerprint }) => fingerprint === author);
    for (const { linkId } of direct.length > 0 ? direct : others) this.remind(linkId, [author]);
  }

  // The following methods flood the leader's report over every link.

  // g[impl terms.key-place] g[impl healing.dismissed]
  /**
   * Sends this node's own report. A member queues it for the next hop. The leader floods it over all links,
   * but at most once in `leaderRest`, unless the report is urgent.
   */
  sendOwn(report: Report): void {
    const { flood, flooded } = this.state;
    if (!isLeading(this.facts)) this.#queue([this.facts.fingerprint]);
    else if (flood === 'idle' || isUrgent(report, flooded ?? report)) this.#beginFlood();
    else this.state.flood = 'pending';
  }

  endLeaderRest(): void {
    const flood = isLeading(this.facts) ? this.state.flood : 'idle';
    this.state.flood = 'idle';
    if (flood === 'pending') this.#beginFlood();
    if (flood === 'asked') this.outputs.push({ do: 'make-report', isForced: true });
  }

  #beginFlood(): void {
    this.state.flooded = null;
    this.#flood(null);
    this.state.flood = 'resting';
    this.wait('telling', routingTimes.leaderRest);
  }

  // g[impl report.leader]
  #flood(except: string | null): void {
    for (const link of this.facts.links) if (link.linkId !== except) this.#floodOver(link);
  }

  #floodOver({ linkId }: RelayLink): void {
    // When a new link opens, the leader sends the report that it flooded last, even if it has made a newer
    // one since. If it sent the newer one, the peer would pass it on, and each new link could start a flood
    // of the whole grove.
    const report = (isLeading(this.facts) ? this.state.flooded : null) ?? this.#leaderReport?.report;
    if (report === undefined || this.facts.rank === null) return;
    this.state.flooded = report;
    this.#send(linkId, { entries: [report] });
  }

  // g[impl report.way-lost]
  /**
   * Asks the leader to flood a new report, because this node has no working neighbour that is nearer to the
   * leader. The flood travels only over working links, and so gives every node a usable rank again.
   *
   * The request can be lost on a dead link, or reach a hub that has no link with the leader yet. So it is
   * sent once over every link, including links that open later. If it were lost, reports would wait for
   * minutes, and the leader would consider their authors to be off.
   */
  #ask(over: readonly RelayLink[]): void {
    const asks = this.#leaderReport?.report.count;
    if (asks === undefined) return;
    const unasked = new Set(over.filter((link) => link.askedCount !== asks));
    for (const { linkId } of unasked) this.#send(linkId, { entries: [], asks });
    this.facts.links = this.facts.links.map((one) => (unasked.has(one) ? { ...one, askedCount: asks } : one));
  }

  #hearQuestion(linkId: string, count: number, now: number): void {
    const { askedCount, flooded, flood } = this.state;
    const newest = this.#leaderReport;
    if (!isLeading(this.facts)) {
      // A request for a new flood says which report from the leader the asking node already has. Drop the
      // request if that is not the newest one, or if this node has already forwarded a request for the same
      // report.
      if (count !== newest?.report.count || count === askedCount) return;
      this.state.askedCount = count;
      this.#ask(this.facts.links.filter((link) => link.linkId !== linkId));
    } else if (count === flooded?.count && flood !== 'asked') {
      this.state.flood = 'asked';
      this.wait('telling', Math.max(0, (newest?.heardMs ?? 0) + routingTimes.answerRest - now));
    }
  }

  get #leaderReport() {
    return this.facts.known.get(this.facts.membership?.leaderFingerprint ?? '');
  }

  // The following methods forward the members' reports in batches.

  #queue(authors: readonly string[]): void {
    if (isLeading(this.facts) || authors.length === 0) return;
    this.state.outbox = [...new Set([...this.state.outbox, ...authors])];
    this.#handOnSoon();
  }

  #handOnSoon(): void {
    if (!this.state.isSending) this.wait('relay', routingTimes.relay);
    this.state.isSending = true;
  }

  // g[impl report.relay]
  /**
   * Sends the waiting reports to the next hop, and returns the link to that hop, if there is one.
   *
   * It also confirms the batches that this node has received, even if their reports are still queued for a
   * slow connection. Otherwise every site behind a hub would time out and send its report again.
   */
  handOn(holdings: Holdings | undefined): RelayLink | undefined {
    this.state.isSending = false;
    this.state.outbox = this.state.outbox.filter((author) => this.facts.known.get(author) !== undefined);
    let hop: RelayLink | undefined;
    if (this.state.outbox.length > 0) {
      this.#keepWatch();
      hop = nextHopOf(this.facts, holdings) ?? this.#stepBack();
      if (hop === undefined) return undefined;
      this.#handTo(hop);
    }
    if (this.state.outbox.length > 0) this.#handOnSoon();
    this.#confirmAll();
    return hop;
  }

  #confirmAll(): void {
    const { links } = this.facts;
    if (links.every(({ unconfirmed }) => unconfirmed === null)) return;
    for (const { linkId, unconfirmed } of links)
      if (unconfirmed !== null) this.#send(linkId, { entries: [], confirms: unconfirmed });
    this.facts.links = links.map((link) =>
      link.unconfirmed === null ? link : { ...link, unconfirmed: null },
    );
  }

  // g[impl report.paced]
  #handTo({ linkId, batches }: RelayLink): void {
    const { outbox } = this.state;
    const underWay = this.#handedOver(linkId);
    let room = unconfirmedBytesMax - bytesOf(underWay);
    if (room <= 0 && underWay.some(({ age }) => age !== 'late')) return;
    const handed: HandedBatch[] = [];
    let [taken, lines] = [0, 0];
    const chunks = new Set<string>();
    do {
      // Without `room`, the link has reached its limit of unconfirmed bytes, and all of its batches have
      // timed out. The peer may have forgotten which batches it has to confirm. Confirmations are cumulative,
      // so send an empty batch: when the peer confirms it, that confirms all earlier ones too.
      const authors = room > 0 ? outbox.slice(taken, taken + reportsEntriesMax) : [];
      const entries = fillLine(authors.map((author) => this.facts.known.get(author)?.report));
      taken += entries.length;
      let bytes = entries.reduce((sum, report) => sum + reportText(report).length, reportsEnvelopeBytes);
      for (const [digest, text] of entries.flatMap(carriedChunks)) {
        if (!chunks.has(digest)) bytes += text.length;
        chunks.add(digest);
      }
      room -= bytes;
      lines += Math.ceil(bytes / shortLineBytesMax);
      const counts = Object.fromEntries(entries.map(({ count }, index) => [authors[index] ?? '', count]));
      const batch = batches + handed.length + 1;
      handed.push({ linkId, batch, counts, age: 'new', bytes, periods: 0 });
      this.#send(linkId, { entries, batch });
    } while (room > 0 && lines < reportsLinesMax && taken < outbox.length);
    this.#change(linkId, { batches: batches + handed.length });
    this.state.handed = [...this.state.handed, ...handed];
    this.state.ways = this.state.ways.with(outbox.slice(0, taken).map((author) => [author, linkId] as const));
    this.state.outbox = outbox.slice(taken);
  }

  #handedOver(linkId: string): readonly HandedBatch[] {
    return this.state.handed.filter((handed) => handed.linkId === linkId);
  }

  // g[impl report.confirmed]
  #hearConfirmed(linkId: string, confirms: number): void {
    this.#change(linkId, { isSilent: false });
    const ofLink = this.#handedOver(linkId);
    if (!ofLink.some(({ batch }) => batch <= confirms)) return;
    // The confirmation shows that the link works, so restart the time-outs of the batches that are still in
    // transit.
    const underWay = ofLink.filter(({ batch }) => batch > confirms);
    this.state.handed = [
      ...this.state.handed.filter((handed) => handed.linkId !== linkId),
      ...underWay.map((handed) => ({ ...handed, age: 'new' as const, periods: 0 })),
    ];
    if (underWay.length > 0) this.#keepWatch();
    const late = ofLink.filter(({ age }) => age === 'late');
    if (late.length === 0) return;
    // When these batches timed out, their reports were queued for another neighbour. This link works after
    // all, so take them out of the queue again.
    const isIn = (batches: readonly HandedBatch[], author: string, count: number) =>
      batches.some(({ counts }) => counts[author] === count);
    this.state.outbox = this.state.outbox.filter(
      (author) => !isIn(late, author, countOf(this.facts, author)),
    );
    const arrived = late.filter(({ batch }) => batch <= confirms);
    this.#forgetHanded((author, count) => isIn(arrived, author, count));
    if (this.state.outbox.length > 0) this.#handOnSoon();
  }

  /**
   * Removes these authors' reports from the batches that still await confirmation. A neighbour that has lost
   * its route to the leader may send back reports that this node forwarded to it. If that neighbour later
   * confirms the original batch, the returned reports must not count as delivered.
   */
  #takeBack(authors: readonly string[]): void {
    const back = new Set(authors);
    const isBack = (author: string) => back.has(author);
    if (back.size > 0 && this.state.handed.some(({ counts }) => Object.keys(counts).some(isBack)))
      this.#forgetHanded(isBack);
  }

  #forgetHanded(isGone: (author: string, count: number) => boolean): void {
    this.state.handed = this.state.handed.map((batch) => {
      const counts = Object.entries(batch.counts).filter(([author, count]) => !isGone(author, count));
      return { ...batch, counts: Object.fromEntries(counts) };
    });
  }

  #keepWatch(): void {
    if (!this.state.isWatching) this.wait('watch', routingTimes.watch);
    this.state.isWatching = true;
  }

  /**
   * Finds the batches that a neighbour has not confirmed in time, and queues their reports for another
   * neighbour.
   */
  watch(): void {
    this.state.isWatching = false;
    const { handed, outbox } = this.state;
    const isOverdue = ({ age, periods, linkId }: HandedBatch) =>
      age === 'due' && periods > Math.floor(bytesOf(this.#handedOver(linkId)) / bytesPerPeriod);
    const silent = new Set(handed.filter(isOverdue).map(({ linkId }) => linkId));
    // When one batch on a link times out, give up on all unconfirmed batches of that link. Only an author's
    // newest report is ever sent again, and that report may be in a later batch. Requeuing just the overdue
    // batch would then send nothing for that author.
    const due = handed.filter(({ linkId, age }) => silent.has(linkId) && age !== 'late');
    const nextAge = ({ age, linkId }: HandedBatch) =>
      age !== 'late' && !silent.has(linkId) ? 'due' : 'late';
    this.state.handed = handed.map((batch) => ({
      ...batch,
      age: nextAge(batch),
      periods: batch.periods + 1,
    }));
    for (const linkId of silent) this.#change(linkId, { isSilent: true });
    this.#handAgain(due);
    if (this.state.handed.some(({ age }) => age !== 'late')) this.#keepWatch();
    const needsRoute = outbox.length > 0 || due.length > 0;
    if (needsRoute && (nextHopOf(this.facts) ?? this.#stepBack()) === undefined) this.#ask(this.facts.links);
  }

  #handAgain(batches: readonly HandedBatch[]): void {
    const counts = batches.flatMap((batch) => Object.entries(batch.counts));
    this.#queue(counts.flatMap(([author, count]) => (countOf(this.facts, author) === count ? [author] : [])));
  }

  // g[impl report.step-back]
  /**
   * Finds a detour when no working neighbour is nearer to the leader than this node. Among the neighbours
   * that have the leader's newest report, it picks the one with the lowest rank (hop count). This node's rank
   * becomes that neighbour's rank plus one. The node announces its new rank to all neighbours before it sends
   * any reports back to them.
   *
   * A node does this only once for each report from the leader. While the leader is off, the neighbours raise
   * their ranks too, and each further raise would send all waiting reports back and forth again. If the
   * detour fails as well, the node asks the leader to flood a new report instead.
   */
  #stepBack(): RelayLink | undefined {
    if (this.facts.rank === null || isLeading(this.facts) || this.state.hasSteppedBack) return undefined;
    const nearest = nearestOf(informedLinks(this.facts).filter(({ isSilent }) => !isSilent));
    if (nearest === undefined || nearest.rank >= 2 * ranksOf(this.facts) + 2) return undefined;
    this.facts.rank = nearest.rank + 1;
    this.state.hasSteppedBack = true;
    this.#flood(null);
    return nearest;
  }

  #send(linkId: string, fields: Omit<ReportsMessage, 'type' | 'rank'>): void {
    if (!this.facts.links.some((link) => link.linkId === linkId && isOfMember(this.facts, link))) return;
    const message: ReportsMessage = { type: 'reports', rank: this.facts.rank ?? 0, ...fields };
    this.outputs.push({ do: 'send', linkId, message });
  }

  #change(linkId: string, changes: Partial<RelayLink>): void {
    this.facts.links = this.facts.links.map((one) => (one.linkId === linkId ? { ...one, ...changes } : one));
  }
}

/**
 * Whether the leader must flood its new report immediately. It must in two cases: the report names a new
 * location of the recovery key, or it lists a member's data loss that an operator has just dismissed. The
 * next leader needs both facts, so they must spread before this leader can fail.
 */
function isUrgent(report: Report, earlier: Report): boolean {
  const keyPlaceOf = (one: Report) => JSON.stringify(detailsOf(one).recoveryKey);
  const reported = dismissedIn(earlier);
  return (
    keyPlaceOf(report) !== keyPlaceOf(earlier) || dismissedIn(report).some((id) => !reported.includes(id))
  );
}

function bytesOf(batches: readonly HandedBatch[]): number {
  return batches.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns as many of the reports as fit in one message. The first one always fits. */
function fillLine(reports: readonly (Report | undefined)[]): readonly Report[] {
  const entries: Report[] = [];
  const chunks = new Set<string>();
  let bytes = reportsEnvelopeBytes;
  for (const report of reports) {
    if (report === undefined) continue;
    bytes += utf8Length(reportText(report)) + 1;
    for (const digest of namedChunks(report)) chunks.add(digest);
    if (bytes > shortLineBytesMax || chunks.size > reportChunksMax) break;
    entries.push(report);
  }
  return entries;
}
