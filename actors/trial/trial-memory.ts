/** On the leader: keeps its notes on trials up to date, and finds the values in a change that have failed on trial. */
import type { PublishRequest } from '../../machines/publisher-machine.ts';
import type { GroveNotes } from '../../src/ports/index.ts';
import {
  allValues,
  detailsOf,
  differenceOf,
  digestedValues,
  type FailedValue,
  isSameFailure,
  isSealed,
  type KnownReport,
  listedApp,
  nextTrialNotes,
  noTrialNotes,
  type TesterReason,
  utf8Bytes,
} from '../../src/protocol/index.ts';
import type { Payload, Trial, Value } from '../../src/protocol/types.ts';
import { secretText } from '../apps/grove-value.ts';
import type { NodePorts } from '../grove-ports.ts';

type ReportOf = (fingerprint: string) => KnownReport | undefined;
type MemoryPorts = Pick<NodePorts, 'store' | 'signer'>;

/** The notes that change in the transaction of `after`. */
export function trialNotesAfter(
  ports: MemoryPorts,
  { change }: PublishRequest,
  before: Payload | null,
  after: Payload,
  reportOf: ReportOf,
): GroveNotes {
  if (change.kind === 'found' || before === null || (before.trial ?? after.trial) === undefined) return {};
  const publish = { change, before, after, digestOf: digestIn(ports, before) };
  const trials = nextTrialNotes(ports.store.notes().trials ?? noTrialNotes, publish);
  if (trials === null) return {};
  const hasFailed = change.kind === 'trial' && change.failed !== undefined;
  return {
    trials: hasFailed && before.trial ? { ...trials, reasons: reasonsIn(before.trial, reportOf) } : trials,
  };
}

const reasonsMax = 3;

// i[impl fleet.output]
function reasonsIn({ id, members }: Trial, reportOf: ReportOf): readonly TesterReason[] {
  const reasons = members.flatMap((fingerprint) => {
    const report = reportOf(fingerprint)?.report;
    const app = report && detailsOf(report).trial?.trouble?.app;
    if (report === undefined || app === undefined) return [];
    const listed = listedApp(report, app);
    const hasOutput = listed?.sealedReason !== undefined && (listed.tellsLeader || !listed.hasOwnReason);
    return hasOutput ? [{ ...listed, trial: id, fingerprint }] : [];
  });
  return reasons.slice(0, reasonsMax);
}

// g[impl trial.remembered]
/** The failures of the values that `after` puts in force. */
export function failedValuesIn(ports: MemoryPorts, before: Payload, after: Payload): readonly FailedValue[] {
  const values = digestedValues(differenceOf(allValues(before), allValues(after)), digestIn(ports, after));
  const { failed } = ports.store.notes().trials ?? noTrialNotes;
  return failed.filter((known) => values.some((value) => isSameFailure(value, known)));
}

/**
 * A secret is signed before it is hashed, so that nobody can test guesses against its digest without the node's key. Ed25519 gives
 * the same signature each time.
 */
function digestIn({ signer }: MemoryPorts, payload: Payload): (value: Value) => string {
  return (value) => {
    if (!isSealed(value)) return signer.sha256(utf8Bytes(value.value));
    const text = secretText({ signer }, payload, value) ?? value.value;
    return signer.sha256(utf8Bytes(signer.sign(utf8Bytes(`bes.grove/failed-secret\0${text}`))));
  };
}
