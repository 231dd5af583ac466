/** Finds the definitions that a report is about. A member that is off or behind runs what an earlier version assigned. */
import type { GroveStore } from '../../src/ports/index.ts';
import { definitionsOf, payloadView } from '../../src/protocol/index.ts';
import type { Payload, ReportFacts } from '../../src/protocol/types.ts';

type Definitions = ReturnType<typeof definitionsOf>;

/** Caches the assigned definitions for each report about an earlier version. */
const assignedEarlier = new WeakMap<object, Definitions>();

/** Returns a look-up that reads each stored version once, if it is asked in the order of the reports' versions. */
export function reportedDefinitions(store: GroveStore, current: Payload) {
  let payload: Payload | null = null;
  return (fingerprint: string, report: Pick<ReportFacts, 'seq'>): Definitions => {
    if (report.seq >= current.seq) return definitionsOf(current, fingerprint);
    const known = assignedEarlier.get(report);
    if (known !== undefined) return known;
    if (payload?.seq !== report.seq) {
      const stored = store.payloadAt(report.seq);
      payload = stored && payloadView(stored.signed.payload);
    }
    const definitions = payload === null ? new Map() : definitionsOf(payload, fingerprint);
    assignedEarlier.set(report, definitions);
    return definitions;
  };
}
