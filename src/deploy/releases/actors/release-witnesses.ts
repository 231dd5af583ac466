/** On the leader: which release of an app each member runs, or has failed with, by its last report. */

import type { Reporter } from '../../../../actors/gossip/reporter.ts';
import type { Notices } from '../../../../actors/notice-board.ts';
import { listedApp, listedAppsOf, type Payload, type ReportFacts } from '../../../node/protocol/index.ts';
import type { DeployStore } from '../../ports.ts';
import { troublesOf } from '../../rollouts/rules/app-troubles.ts';
import { type Witness, witnessOf } from '../../rollouts/rules/definition-outcome.ts';
import { emptyReleaseLog, oldestOpenSeq } from '../rules/release-log.ts';
import { reportedDefinitions } from './reported-definitions.ts';

export interface ReportSources {
  readonly store: DeployStore;
  readonly reportOf: (fingerprint: string) => { readonly report: Omit<ReportFacts, 'lost'> } | undefined;
}

/**
 * The leader's own signed report lags by a second or more, but a wait has seen its present facts. So these
 * stand in for it.
 */
export function presentReports(
  store: DeployStore,
  reporter: Reporter,
  notices: Readonly<Notices>,
): ReportSources {
  const { membership, ownFingerprint } = notices.supervisor;
  const hasApps = reporter.configs.size > 0 || store.apps.appsCount() > 0;
  let own: ReturnType<ReportSources['reportOf']>;
  const reportOf = (fingerprint: string) => {
    if (fingerprint !== ownFingerprint || membership === null || !hasApps)
      return notices.reports?.known.get(fingerprint);
    own ??= { report: reporter.presentReport(membership.version, false) };
    return own;
  };
  return { store, reportOf };
}

/** By fingerprint, without the members that do not have the app. */
export function witnessesOf(
  { store, reportOf }: ReportSources,
  current: Payload,
  app: string,
): ReadonlyMap<string, Witness> {
  const definitionFor = reportedDefinitions(store, current);
  const oldestSeq = oldestOpenSeq(store.releases.releaseLog(app) ?? emptyReleaseLog, app, current);
  const reports = current.members.flatMap(({ fp }) => {
    const report = reportOf(fp)?.report;
    // A restored leader does not know what a later version has assigned.
    return report && report.seq <= current.seq ? [{ fp, report }] : [];
  });
  const witnesses = new Map<string, Witness>();
  for (const { fp, report } of reports.sort((left, right) => right.report.seq - left.report.seq)) {
    const listed = listedApp(report, app);
    const assigned = listed && report.seq >= oldestSeq ? definitionFor(fp, report, app) : undefined;
    if (listed) witnesses.set(fp, witnessOf(listed, troublesOf(report, app), assigned?.digest));
    else if (listedAppsOf(report)?.cutCount) witnesses.set(fp, { isUnclear: true });
  }
  return witnesses;
}
