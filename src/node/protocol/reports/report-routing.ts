/**
 * How the reports of members reach the leader.
 *
 * The leader needs a report from every member, but has links with only a few of them, and no node has a map
 * of the grove. Sending every report over every link would cost each member traffic in proportion to the size
 * of the grove.
 *
 * So only the leader's own report is flooded over every link. Each node counts the links that this report
 * took to arrive, and calls the count its rank. Reports of members go the opposite way: a node hands them to
 * one neighbour of lower rank, in numbered batches. The neighbour confirms a batch once it has its own route
 * to the leader for those reports. Without a confirmation the batch goes to another neighbour. A node that
 * has no neighbour left asks the leader for a new report, whose flood recomputes all ranks.
 *
 * What must always hold:
 * - Confirmations set the pace. A link carries a bounded amount of unconfirmed reports, so a slow line never
 *   overflows its buffer.
 * - Reports go only to a neighbour that is nearer to the leader, so they never travel in a circle.
 * - A report stays in `outbox` or `handed` until a neighbour confirms it or a newer report of its author
 *   replaces it. The node may withdraw its own waiting report when a newer report is due.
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
  /** For each author, the link over which its newest report was last handed on. */
  readonly ways: ByFingerprint<string>;
  /** Whether the timers `relay` and `watch` run. */
  readonly isSending: boolean;
  readonly isWatching: boolean;
  /**
   * Set when a neighbour's request for a newer report of the leader has passed through this node. It is the
   * `count` of the leader's report that was the newest then, so that only one request is forwarded for each
   * report.
   */
  readonly askedCount: number;
  /**
   * Whether this node has raised its rank (its hop count from the leader) in order to route through a
   * neighbour that is farther away. It may do so only once, until the leader's next report sets the rank
   * again.
   */
  readonly hasSteppedBack: boolean;
  /**
   * On the leader, the state of flooding its own report. After each flood the leader is `resting` until the
   * timer `telling` fires. During that rest, the state becomes `pending` if the leader has made a newer
   * report, or `asked` if a member has requested one.
   */
  readonly flood: 'idle' | 'resting' | 'pending' | 'asked';
  /** The leader's report that this node sent last. */
  readonly flooded: Report | null;
}

/** Reports that were handed to a neighbour, which has not confirmed them yet. */
export interface HandedBatch {
  readonly linkId: string;
  readonly batch: number;
  /** The count of each report in the batch, keyed by its author. */
  readonly counts: { readonly [fingerprint: string]: number };
  /**
   * How long the batch has waited for its confirmation. It is `new` until the timer `watch` next fires, and
   * then `due`. `late` means that it has timed out, and that its reports were queued for another neighbour.
   */
  readonly age: 'new' | 'due' | 'late';
  /** The size of the batch, including the chunks that the link may have to carry for its reports. */
  readonly bytes: number;
  /**
   * How many periods of the timer `watch` have passed since the batch was sent, or since its link last
   * confirmed another batch.
   */
  readonly periods: number;
}

/**
 * The most unconfirmed bytes on one link. This is enough to fill a line of one megabit with a round trip of
 * one second.
 */
const unconfirmedBytesMax = 128 * 1_024;
/**
 * For every this many unconfirmed bytes on a link, its time-out grows by one period of the timer `watch`.
 * This keeps a slow connection with a backlog from being mistaken for a dead one.
 */
const bytesPerPeriod = 2 * shortLineBytesMax;

/** The times of the routing of reports, in milliseconds. */
export const routingTimes = {
  /**
   * The rest between two floods of the leader's report. Each flood sends a line over every link of the grove.
   */
  leaderRest: 60_000,
  /**
   * When a member has asked for a new report of the leader, the rest between two floods is shortened to this.
   */
  answerRest: 1_000,
  /** A report waits this long before it is forwarded, so that several reports can share one message. */
  relay: 100,
  /**
   * When a batch stays unconfirmed for one to two of these periods, all batches of its link go to another
   * neighbour.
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
   * Sends a new neighbour the leader's report, and any request for a newer one that the leader has not
   * answered yet.
   */
  greet(link: RelayLink): void {
    this.#floodOver(link);
    if (this.state.askedCount === this.#leaderReport?.report.count) this.#ask([link]);
    if (this.state.outbox.length > 0) this.#handOnSoon();
  }

  // g[impl report.lost-links]
  /**
   * Removes this node's own unsent report from the outbox when its only link, to a hub, comes back. Returns
   * whether it did.
   *
   * That report still lists the hub as lost. Suppose that it were sent, and this node then died before its
   * next report. The hub would report this node as lost, and the leader would see two members that have lost
   * each other. It would conclude that only their link broke, and that both are running.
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
   * When a link has ended, queues the reports that were recently forwarded over it again. This includes
   * confirmed reports, because the peer's process may have died before it forwarded them. That is possible
   * even if the peer's next process has already opened a new link.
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

  /** Forgets the ranks, which were distances to the former leader. */
  turnToNewLeader(): void {
    const { membership, links } = this.facts;
    this.state.flooded = null;
    this.state.hasSteppedBack = false;
    this.facts.links = links.map((link) => ({ ...link, leaderCount: 0, rank: 0 }));
    const direct = links.find(({ fingerprint }) => fingerprint === membership?.leaderFingerprint);
    this.facts.rank = isLeading(this.facts) ? 0 : direct === undefined ? null : 1;
    // If this node is the new leader, its waiting reports have reached their destination, so it empties its
    // outbox. A leader has no next hop, and a node whose reports wait for a next hop confirms no batches.
    if (isLeading(this.facts)) Object.assign(this.state, { outbox: [], handed: [] });
    // Flood the new leader's report now. That report may have arrived before the version that made its author
    // the leader, in which case it was not flooded then.
    if (direct !== undefined) this.#flood(direct.linkId);
  }

  // g[impl terms.keys-handed-on]
  /**
   * Hands all known reports on to a new leader. It needs the public keys of the members that are off, and
   * only their reports have those keys.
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
   * Handles the numeric fields of a message: the sender's rank, its batch number, a confirmation, and a
   * request for a newer report of the leader.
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
   * Floods a new report of the leader, and queues those of members. `fresh`: the authors whose reports were
   * new here.
   */
  relay({ linkId, rank, leaderCount, batch, repeated }: ReportsVerified, fresh: readonly string[]): void {
    const leader = this.facts.membership?.leaderFingerprint ?? '';
    // A node normally takes its rank only from a new report of the leader. But a restarted node has loaded
    // the leader's report from its disk and has no rank, so it also takes the rank from a report that it
    // already knows.
    const setsRank = fresh.includes(leader) || (leaderCount !== null && this.facts.rank === null);
    if (setsRank && !isLeading(this.facts)) {
      this.facts.rank = rank + 1;
      this.state.hasSteppedBack = false;
      this.outputs.push({ do: 'leader-heard' });
      this.#flood(linkId);
    }
    // Repeated reports in a batch are handed on too, because a neighbour repeats a report when the link that
    // first carried it has ended.
    const authors = batch === undefined ? fresh : [...fresh, ...repeated];
    this.#takeBack(authors);
    this.#queue(authors.filter((author) => author !== leader));
    // The leader's report may have shown the route that waiting reports need.
    if (leaderCount !== null && this.state.outbox.length > 0) this.#handOnSoon();
  }

  // g[impl report.reminder]
  /**
   * Reminds authors that have lost their report counter, by sending their newest known reports back over this
   * link. They must continue above that count, because no node accepts a report with a lower one. The leader
   * needs no reminder, because every member that opens a link to it sends it the leader's newest report
   * anyway.
   */
  remind(linkId: string, authors: readonly string[]): void {
    const members = authors.filter((author) => author !== this.facts.membership?.leaderFingerprint);
    const entries = fillLine(members.map((author) => this.facts.known.get(author)?.report));
    if (entries.length > 0) this.#send(linkId, { entries });
  }

  /**
   * Forwards an old report back to its author, which has lost its report counter and learns the count from
   * it. If this node has no link to the author, the report goes to every other neighbour, because one of them
   * forwarded the author's last report.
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
   * but if its last flood was recent, a report that is not urgent waits until the rest between floods is
   * over.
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
    // Over a new link, the leader sends the report that it flooded last, even if it has made a newer one
    // since. The peer would forward a newer report, which would start a flood over every link of the grove.
    const report = (isLeading(this.facts) ? this.state.flooded : null) ?? this.#leaderReport?.report;
    if (report === undefined || this.facts.rank === null) return;
    this.state.flooded = report;
    this.#send(linkId, { entries: [report] });
  }

  // g[impl report.way-lost]
  /**
   * Asks the leader for a newer report when no neighbour has a lower rank. That report travels over working
   * links, and so recomputes the ranks.
   *
   * The request can be lost on a dead link, or reach a hub before that hub has a link with the leader. So it
   * is sent once over every link, including links that open later. Otherwise the reports would wait for
   * minutes, and their authors would count as off although they run.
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
      // A member forwards a request for a newer report of the leader only if it refers to the newest one, and
      // only once.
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
   * Hands the waiting reports to the next hop, if there is one, and returns its link. Received batches are
   * confirmed even while their reports wait for a slow line, because otherwise every site behind a hub would
   * send its report again.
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
      // If the link has reached its limit of unconfirmed bytes and all its batches have timed out, send an
      // empty batch. The peer may have lost the numbers of the earlier batches, and confirming the empty one
      // confirms them all.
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
    // The link works, so its later batches are on their way, and their time-outs start again.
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
   * When reports that this node has forwarded come back to it, removes them from its unconfirmed batches. The
   * neighbour may confirm those batches only because it has returned the reports, so its confirmation must
   * not count as their delivery.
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
    // When one batch of a link times out, requeue the link's later batches too, because they may hold newer
    // reports that have replaced those of the overdue batch.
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
   * Raises this node's rank when no neighbour is nearer to the leader. The new rank is one above that of the
   * nearest neighbour which has the leader's newest report. The new rank is sent to all neighbours at once,
   * so that they know it before this node returns any of their reports.
   *
   * A node does this only once for each report of the leader. While the leader is off, the neighbours raise
   * their ranks too, and each further raise would send all waiting reports back and forth again. A node that
   * loses a second route asks the leader for a new report instead.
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
 * Whether the leader's report must be flooded immediately. That is so when the recovery key has moved, or
 * when an operator has dismissed a member's data loss, because the next leader must know both.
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

/** Returns as many of the reports as fit in one line. The first one always fits. */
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
