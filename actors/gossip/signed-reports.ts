/** Signs, verifies and stores reports for the reports actor. */
import type { ReportsHeard } from '../../machines/gossip-events.ts';
import {
  formatTimestamp,
  isListed,
  type RelayEvent,
  type RelayState,
  signReport,
} from '../../src/protocol/index.ts';
import type { Report, ReportFacts } from '../../src/protocol/types.ts';
import { reportedApps } from '../apps/app-summary.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';

type VerifyReports = { readonly heard: ReportsHeard; readonly relay: RelayState };
type MakeReport = { readonly relay: RelayState; readonly isForced: boolean };
type Verified = Extract<RelayEvent, { type: 'reports.verified' }>;
type Made = Extract<RelayEvent, { type: 'report.made' }>;

// g[impl report.verified]
/** Reports of members that are newer than what is known of them, and genuine. */
export function verifyReports({ ports, work, counters }: Needs<'work' | 'counters', 'signer' | 'clock'>) {
  const { signer, clock } = ports;
  const sha256 = (bytes: Uint8Array) => signer.sha256(bytes);

  return ({ heard: { linkId, message }, relay: { standing, known, links } }: VerifyReports): Verified => {
    const members = standing?.members ?? [];
    let leaderCount: number | null = null;
    const reports: { fingerprint: string; report: Report }[] = [];
    const repeated: string[] = [];
    const recounting = new Set<string>();
    const peer = links.find((link) => link.linkId === linkId)?.fingerprint;
    for (const report of message.entries) {
      const fingerprint = work.authorOf(report.key, sha256);
      if (!isListed(members, fingerprint) || report.grove_id !== standing?.groveId) continue;
      const newest = known.get(fingerprint)?.report;
      const isKnown = newest?.signature === report.signature && newest.count === report.count;
      if (isKnown) repeated.push(fingerprint);
      else {
        const isOlder = newest !== undefined && report.count <= newest.count;
        // A delayed old report names no newer version, and the author's own link never brings it after the newest report.
        const hasLostCount = isOlder && (report.seq > newest.seq || fingerprint === peer);
        if (isOlder && !hasLostCount) continue;
        if (!signer.verify(report.signature, work.reportSignedBytes(report), report.key)) {
          counters.forgedReports += 1;
          continue;
        }
        if (hasLostCount) {
          recounting.add(fingerprint);
          continue;
        }
        reports.push({ fingerprint, report });
      }
      if (fingerprint === standing.leaderFingerprint) leaderCount = report.count;
    }
    const { rank, batch, confirms, asks } = message;
    return {
      type: 'reports.verified',
      linkId,
      rank,
      leaderCount,
      reports,
      repeated,
      recounting: [...recounting],
      now: clock.now(),
      batch,
      confirms,
      asks,
    };
  };
}

// g[impl report.count]
/** This node's own report, unless it would say what the last one said. */
export function makeReport({ ports }: Needs<never, 'signer' | 'clock' | 'store'>) {
  const { signer, clock, store } = ports;
  return ({ relay, isForced }: MakeReport): Made => {
    const now = clock.now();
    const { standing, known, fingerprint, lost, isDegraded } = relay;
    const last = known.get(fingerprint)?.report;
    const said = whenStoreFails(
      () => reportedApps(store),
      () => ({ apps: { followed: 0, waiting: 0, failing: 0 }, problems: ['store-unreadable'] }),
    );
    if (standing === null) return { type: 'report.made', report: null, now };
    const problems = [...(isDegraded ? ['store-degraded'] : []), ...said.problems];
    const { seq, hash } = standing.version;
    const facts: ReportFacts = { seq, hash, lost, apps: said.apps, problems };
    if (!isForced && last !== undefined && isSaid(last, facts))
      return { type: 'report.made', report: null, now };
    // After a clock was set back or a backup restored, the count still exceeds that of earlier reports.
    const count = Math.max(Math.floor(now), (last?.count ?? 0) + 1);
    const about = { groveId: standing.groveId, at: formatTimestamp(now), count };
    return { type: 'report.made', report: signReport(facts, about, signer), now };
  };
}

function isSaid(last: Report, { seq, hash, lost, apps, problems }: ReportFacts): boolean {
  const before = [last.seq, last.hash, last.lost, last.apps, last.problems];
  return JSON.stringify(before) === JSON.stringify([seq, hash, lost, apps, problems]);
}

/** A batch that the store cannot write is dropped: members send new reports anyway. */
export function saveReports({ ports, log }: Needs<'log', 'store'>) {
  return ({ relay, fingerprints }: { relay: RelayState; fingerprints: readonly string[] }): void => {
    const rows = fingerprints.flatMap((fingerprint) => {
      const known = relay.known.get(fingerprint);
      if (known === undefined) return [];
      const { report, heardMs, sinceMs } = known;
      return [{ fingerprint, report, heardAt: formatTimestamp(heardMs), since: formatTimestamp(sinceMs) }];
    });
    const failure = whenStoreFails<string | null>(
      () => {
        ports.store.keepReports(rows);
        return null;
      },
      (detail) => detail,
    );
    if (failure !== null) log.warn('reports of members could not be saved', { detail: failure });
  };
}
