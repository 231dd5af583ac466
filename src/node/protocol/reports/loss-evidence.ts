/**
 * The evidence from which the leader concludes that a member is off.
 *
 * A quiet member reports once an hour, so silence proves nothing. Instead each node puts two facts in its
 * report: the members whose links it lost, and its upstream, which is the neighbour that takes its reports
 * towards the leader and would report the loss of this node. The leader keeps the newest report of each
 * member, together with the losses and ended processes that only earlier reports showed. `member-losses.ts`
 * and `cut-off.ts` draw the conclusions.
 *
 * What must always hold: a node keeps one report of each member, the one with the highest count. So no list
 * of the relay can grow beyond the size of the grove.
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
   * The neighbour that this node's report names as its upstream. It is the next hop towards the leader, if
   * the node had a route when it made the report.
   */
  readonly upstream?: Upstream | undefined;
  /**
   * This node had no route to the leader when it chose the upstream for its report. The report then names
   * another neighbour instead, and is made again once the node finds a route.
   */
  readonly lackedRoute: boolean;
  /** Authors whose reports are not saved yet. */
  readonly unsaved: readonly string[];
}

type Sender = Pick<RelayLink, 'fingerprint' | 'process' | 'lostMs'>;
type Row = [author: string, KnownReport];

/** New reports wait for `save` milliseconds, so that they are saved together. */
export const evidenceTimes = { save: 5_000 };
const endedProcessesMax = 4;

export const noEvidence: EvidenceState = { lackedRoute: false, unsaved: [] };

export class Evidence extends RelayPart<EvidenceState, 'save', 'known' | 'lost'> {
  // g[impl report.lost-links]
  /**
   * Handles the end of a link. If the link was lost, and was the last one to its member, records that member
   * as lost. Returns whether this node's report is now outdated, either because of that loss or because the
   * link to its upstream has ended.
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
   * Records a member as lost after this node has refused it because its release is too old. Returns whether
   * the loss is new. Such a member dials again and again, and not every refusal should cause a report.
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

  /** Forgets the loss of a peer that is linked again, and returns that loss if there was one. */
  endLoss(peer: string): LostLink | undefined {
    const loss = this.facts.lost.find(({ fp }) => fp === peer);
    if (loss !== undefined) this.facts.lost = this.facts.lost.filter(({ fp }) => fp !== peer);
    return loss;
  }

  // g[impl report.lost-in-turn]
  /**
   * A hub can lose more members than one report can list. In that case, this marks the losses that the given
   * report has listed, and returns whether others remain for a further report.
   */
  markReported({ lost }: Report): boolean {
    if (this.facts.lost.length <= reportLostMax) return false;
    this.facts.lost = markReported(this.facts.lost, lost);
    return !isLeading(this.facts) && !this.facts.lost.every(({ isTold }) => isTold);
  }

  /**
   * Marks all losses as unreported, if there are more than one report can list, and returns whether it did.
   * They must be reported again from time to time, because the leader may have missed a report, and keeps the
   * losses from earlier reports only in memory.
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
      // Do not look for a cloned node in this node's own reports. If this node has lost its report counter, a
      // peer sends back a report from its earlier process, whose old boot number would look like a clone.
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
 * Adds the process that made the report `last` to the member's ended processes. `lostMs` is when the leader's
 * own link to that process broke.
 */
function withEndOf(last: KnownReport, replacedMs: number, lostMs = replacedMs): readonly EndedProcess[] {
  const goneMs = lostMs < last.heardMs ? replacedMs : lostMs;
  const process = { boot: detailsOf(last.report).boot ?? '', goneMs, replacedMs };
  return [...(last.ended ?? []), process].slice(-endedProcessesMax);
}

// g[impl report.lost]
/**
 * Backdates reports that are older than their arrival time suggests, and returns the changed rows. A report
 * can wait at a hub for as long as the leader is away, so its arrival does not prove that the author is
 * alive. If the author's upstream neighbour reports the author as lost, the author's report must be older
 * than that loss.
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
 * Records the report's boot number, to detect a cloned node. Two copies of a node in a large grove may never
 * meet the same peer, but the boot numbers in their reports alternate.
 */
function withBoot(known: KnownReport, before: KnownReport | undefined): KnownReport {
  const { boot } = detailsOf(known.report);
  if (boot === null) return known;
  const { history: boots, conflict } = judgeBoot(before?.boots ?? [], boot);
  const clonedMs = conflict ? known.heardMs : before?.clonedMs;
  return clonedMs === undefined ? { ...known, boots } : { ...known, boots, clonedMs };
}
