/** The summary of a store's apps, without what only a running node knows. */
import { reportedApps } from '../../src/deploy/apps/actors/app-summary.ts';
import { HealthRecords } from '../../src/deploy/apps/actors/health-records.ts';
import type { DeployStore } from '../../src/deploy/ports.ts';

export function storedApps(store: DeployStore) {
  const live = { seq: 0, refusedFiles: [], checks: new HealthRecords(), nowMs: 0 };
  const { list: _list, ...summary } = reportedApps(store, {
    ...live,
    takenBetween: () => [],
    seal: () => null,
  });
  return summary;
}
