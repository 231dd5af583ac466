/**
 * Finds the definitions that a report is about. A member that is off or behind runs what an earlier version
 * assigned.
 */

import { storedPayload } from '../../../../actors/payloads/stored-history.ts';
import { definitionsOf, type Payload, type ReportFacts } from '../../../node/protocol/index.ts';
import type { DeployStore } from '../../ports.ts';
import { appChangesAt } from './app-changes-at.ts';

type Definitions = ReturnType<typeof definitionsOf>;

/**
 * Caches the assigned definitions for each report about an earlier version. They do not hold for the apps in
 * `changed`.
 */
const assignedEarlier = new WeakMap<
  object,
  { definitions: Definitions | null; changed: readonly string[] }
>();

/**
 * Returns a look-up. If it is asked about the newest reports first, it reads at most one version for each
 * change of the app.
 */
export function reportedDefinitions(store: DeployStore, current: Payload) {
  // `payload` assigns what the version `seq` did, except for the apps in `changed`.
  let payload: Payload | null = current;
  let { seq } = current;
  let changed: readonly string[] = [];
  return (fingerprint: string, report: Pick<ReportFacts, 'seq'>, app: string) => {
    if (report.seq >= current.seq) return definitionsOf(current, fingerprint).get(app);
    const known = assignedEarlier.get(report);
    if (known !== undefined && !known.changed.includes(app)) return known.definitions?.get(app);
    for (; payload !== null && seq > report.seq; seq -= 1) {
      const changes = appChangesAt(store, seq);
      if (changes === null || changes.movesMembers) break;
      changed = [...new Set([...changed, ...changes.apps])];
    }
    if (seq !== report.seq || changed.includes(app))
      [payload, seq, changed] = [storedPayload(store, report.seq), report.seq, []];
    const definitions = payload && definitionsOf(payload, fingerprint);
    assignedEarlier.set(report, { definitions, changed });
    return definitions?.get(app);
  };
}
