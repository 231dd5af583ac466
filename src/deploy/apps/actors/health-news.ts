/** On the leader: the events about the health of members' apps. */
import { listedAppsOf, type RelayState, unhealthyApps, unhealthyIn } from '../../../node/protocol/index.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';

// g[impl report.health]
/** The apps of a member whose health differs between its last two reports. */
export function healthNews(fp: string, before: RelayState, after: RelayState): readonly DeployEvent[] {
  const report = after.known.get(fp)?.report;
  if (report === undefined) return [];
  const earlier = unhealthyIn(before.known.get(fp));
  const isHealthy = (app: string) =>
    listedAppsOf(report)?.apps.some((one) => one.app === app && one.health === 'healthy');
  return [
    ...unhealthyApps(report).flatMap((app) =>
      earlier.includes(app) ? [] : [{ type: 'grove.app-unhealthy' as const, fp, app }],
    ),
    ...earlier.filter(isHealthy).map((app) => ({ type: 'grove.app-healthy' as const, fp, app })),
  ];
}
