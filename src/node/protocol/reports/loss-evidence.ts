/**
 * Collects the evidence from which the leader concludes that a member is off (down or unreachable).
 *
 * A member with nothing new to say reports only once an hour, so silence proves nothing. Instead, each node
 * puts two facts in its report:
 * - Its losses: the members to which it has lost its last link.
 * - Its upstream: the neighbour that forwards its reports towards the leader. If the node vanishes, that
 *   neighbour is expected to report the loss.
 *
 * The leader keeps the newest report of each member. From older reports it remembers only losses, and which
 * of the member's processes have ended. `member-losses.ts` and `cut-off.ts` draw the conclusions.
 *
 * What must always hold: a node keeps only one report of each member, the one with the highest serial number
 * (`count`). So none of the relay's lists can grow beyond the size of the grove.
 */
import { reportLostMax } from '../limits.ts';
import { isListed } from '../payload/member-list.ts';
import type { Report } from '../types.ts';
import { judgeBoot } from '../wire/judge-boot.ts';
import { earlierLosses, type LostLink, lostLinksOf, markReported, travelMsMax } from './member-losses.ts';
import { informedLinks, nearestOf, nextHopOf } from './next-hop.ts';
import {
  type EndedProcess,
  isLeading,
  type KnownReport,
  type RelayFacts,
  type RelayLink,
  RelayPart,
  type VerifiedReport,
} from './relay-part.ts';
import { detailsOf, type Upstream, upstreamPrefixOf } from './report-details.ts';
import { reportHistoryOf } from './report-history.ts';

export interface EvidenceState {
  /**
   * The neighbour that this node's report names as its upstream. If this node vanishes, that neighbour is
   * expected to report the loss. Normally it is the next hop towards the leader.
   */
  readonly upstream?: Upstream | undefined;
  /**
   * This node had no route to the leader when it made its last report, so the report could not name the next
   * hop as its upstream. The node reports again once it finds a route.
   */
  readonly lackedRoute: boolean;
  /** The members whose newest report is not saved to the disk yet. */
  readonly unsaved: readonly string[];
}

type Sender = Pick<RelayLink, 'fingerprint' | 'process' | 'lostMs'>;
type Row = [author: string, KnownReport];

/** A new report is saved up to `save` milliseconds later, so that several reports can be written together. */
export const evidenceTimes = { save: 5_000 };
const endedProcessesMax = 4;

export const noEvidence: EvidenceState = { lackedRoute: false, unsaved: [] };

export class Evidence extends RelayPart<EvidenceState, 'save', 'known' | 'lost'> {
  // g[impl report.lost-links]
  /**
   * Handles the end of a link. `loss` is null if the link was closed normally. Otherwise the peer is recorded
   * as lost, unless this node has another link to it.
   *
   * Returns whether this node must report again. It must if a member was lost, or if it has no link left to
   * the upstream neighbour that its last report names.
   */
  noteLinkEnd(link: RelayLink, loss: Omit<LostLink, 'fp'> | null): boolean {
    const { links, membership, lost } = this.facts;
    const { fingerprint: fp } = link;
    const isGone = !links.some(({ fingerprint }) => fingerprint === fp);
    const isLost = loss !== null && isGone && isListed(membership?.members ?? [], fp);
    if (isLost) this.facts.lost = [...lost.filter((other) => other.fp !== fp), { fp, ...loss }];
    return isLost || (this.isUpstream(link) && !links.some((other) => this.isUpstream(other)));
  }

  // g[impl report.too-old]
  /**
   * Records a member as lost because this node has refused it for running too old a release. Returns false if
   * that was already recorded. A refused member dials again and again, and this node should not send a report
   * each time.
   */
  noteTooOld(fp: string, now: number): boolean {
    const { membership, lost, known } = this.facts;
    const noted = lost.find((link) => link.fp === fp && link.isTooOld);
    const isNews = noted === undefined || (known.get(fp)?.heardMs ?? noted.sinceMs) > noted.sinceMs;
    if (!isNews || !isListed(membership?.members ?? [], fp)) return false;
    this.facts.lost = [
      ...lost.filter((link) => link.fp !== fp),
      { fp, sinceMs: now, hasLeft: false, isTooOld: true },
    ];
    return true;
  }

  /**
   * Removes a peer from the list of lost members, because it has a link again. Returns the removed entry, if
   * any.
   */
  endLoss(peer: string): LostLink | undefined {
    const loss = this.facts.lost.find(({ fp }) => fp === peer);
    if (loss !== undefined) this.facts.lost = this.facts.lost.filter(({ fp }) => fp !== peer);
    return loss;
  }

  // g[impl report.lost-in-turn]
  /**
   * A hub can lose more members than one report can list, and must then spread them over several reports.
   * This method marks the lost members that the given report lists. It returns whether unreported ones
   * remain, in which case another report is needed.
   */
  markReported({ lost }: Report): boolean {
    if (this.facts.lost.length <= reportLostMax) return false;
    this.facts.lost = markReported(this.facts.lost, lost);
    return !isLeading(this.facts) && !this.facts.lost.every(({ isTold }) => isTold);
  }

  /**
   * If this node has lost more members than one report can list, marks them all as unreported, so that the
   * next reports list them again. Returns whether it did.
   *
   * This must be repeated from time to time, for two reasons. The leader may have missed one of the reports.
   * And it keeps the losses from older reports only in memory, so it forgets them when it restarts.
   */
  unmarkReported(): boolean {
    if (this.facts.lost.length <= reportLostMax) return false;
    this.facts.lost = this.facts.lost.map(({ isTold: _, ...link }) => link);
    return true;
  }

  // g[impl report.upstream]
  chooseUpstream(): void {
    const { facts } = this;
    const hop = nextHopOf(facts);
    this.state.lackedRoute = hop === undefined;
    this.state.upstream = isLeading(facts) ? undefined : (hop ?? nearestOf(informedLinks(facts)))?.process;
  }

  isUpstream(link: RelayLink | undefined): boolean {
    const [named, process] = [this.state.upstream, link?.process];
    return named !== undefined && process?.prefix === named.prefix && process.boot === named.boot;
  }

  // g[impl report.newest]
  /** Stores each of these reports in place of the previous report of its author. */
  keep(reports: readonly VerifiedReport[], now: number, from: Sender | undefined): void {
    const leads = isLeading(this.facts);
    const rows = reports.map(({ fingerprint, report, heardMs = now }): Row => {
      const before = this.facts.known.get(fingerprint);
      const isRestarted = before !== undefined && detailsOf(before.report).boot !== detailsOf(report).boot;
      const isRelayed = from?.fingerprint !== fingerprint;
      const lostMs = isRelayed ? undefined : from.lostMs;
      const ended = leads && isRestarted ? withEndOf(before, heardMs, lostMs) : before?.ended;
      const earlierLost = leads && before ? earlierLosses(before, report, this.facts.known, isRestarted) : [];
      const known = {
        report,
        heardMs,
        ...reportHistoryOf(before, report, heardMs, leads),
        isRelayed,
        ...(leads && isRelayed && from?.process !== undefined && { deliveredBy: from.process }),
        ...(ended !== undefined && { ended }),
        ...(earlierLost.length > 0 && { earlierLost }),
      };
      // Skip clone detection for this node's own reports. If this node has lost its report counter, a peer
      // sends it a report from one of its earlier processes. The old boot number in that report would be
      // mistaken for a clone.
      return [fingerprint, fingerprint === this.facts.fingerprint ? known : withBoot(known, before)];
    });
    this.#write(rows);
    if (leads) this.#write(rows.flatMap((row) => datedByUpstream(row, this.facts.known)));
  }

  #write(rows: readonly Row[]): void {
    if (rows.length === 0) return;
    this.facts.known = this.facts.known.with(rows);
    if (this.state.unsaved.length === 0) this.wait('save', evidenceTimes.save);
    this.state.unsaved = [...new Set([...this.state.unsaved, ...rows.map(([author]) => author)])];
  }

  save(): void {
    if (this.state.unsaved.length === 0) return;
    this.outputs.push({ do: 'save', fingerprints: this.state.unsaved });
    this.state.unsaved = [];
  }

  keepOnly(isMember: (fingerprint: string) => boolean): void {
    this.facts.known = this.facts.known.filter(isMember);
    this.facts.lost = this.facts.lost.filter(({ fp }) => isMember(fp));
    this.state.unsaved = this.state.unsaved.filter(isMember);
  }
}

/**
 * Called when a member has restarted. Returns the member's list of ended processes, with the process that
 * wrote the report `last` added. `replacedMs` is when the new process first reported. `lostMs` is when the
 * leader lost its link to the old process, if there was such a link.
 */
function withEndOf(last: KnownReport, replacedMs: number, lostMs = replacedMs): readonly EndedProcess[] {
  const goneMs = lostMs < last.heardMs ? replacedMs : lostMs;
  const process = { boot: detailsOf(last.report).boot ?? '', goneMs, replacedMs };
  return [...(last.ended ?? []), process].slice(-endedProcessesMax);
}

// g[impl report.lost]
/**
 * Corrects the arrival time of delayed reports, and returns the corrected rows.
 *
 * A report can wait at a hub for as long as the leader is away, so its late arrival does not prove that its
 * author is still alive. Suppose that member A names B as its upstream neighbour, and B's report (`heard`)
 * lists A as lost. Then A wrote its report before that loss, so A's report is backdated to the time of the
 * loss.
 */
function datedByUpstream([upstream, heard]: Row, known: RelayFacts['known']): Row[] {
  return lostLinksOf(heard).flatMap(({ fp, sinceMs }): Row[] => {
    const last = known.get(fp);
    if (last === undefined || last.heardMs <= sinceMs + travelMsMax || last.heardMs > heard.heardMs)
      return [];
    const named = detailsOf(last.report).upstream;
    if (named?.prefix !== upstreamPrefixOf(upstream) || named.boot !== detailsOf(heard.report).boot)
      return [];
    return [[fp, { ...last, heardMs: sinceMs, sinceMs: Math.min(last.sinceMs, sinceMs) }]];
  });
}

// g[impl report.conflicts]
/**
 * Remembers the report's boot number, which identifies the author's process, in order to detect a cloned
 * node. In a large grove, two copies of a node may never connect to the same peer. But their reports show it,
 * because the two boot numbers alternate.
 */
function withBoot(known: KnownReport, before: KnownReport | undefined): KnownReport {
  const { boot } = detailsOf(known.report);
  if (boot === null) return known;
  const { history: boots, conflict } = judgeBoot(before?.boots ?? [], boot);
  const clonedMs = conflict ? known.heardMs : before?.clonedMs;
  return clonedMs === undefined ? { ...known, boots } : { ...known, boots, clonedMs };
}
