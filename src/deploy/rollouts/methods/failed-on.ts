/** Answers questions about single changes from the members' reports and the stored history. */

import { currentPayload, knownReports } from '../../../operator/grove-view.ts';
import type { ControlSources } from '../../../operator/node-view.ts';
import { entriesDown } from '../../../operator/read-history.ts';
import { isRequiredBy, requiredOnMembers } from '../../apps/methods/empty-values.ts';
import { repeatedFailures } from '../../releases/methods/repeated-failures.ts';
import { likelyCause } from '../../rules.ts';
import { localWindowFindings, reportedWindows, windowNotes } from '../../windows/methods/reported-windows.ts';
import { verdictsOf } from '../actors/member-verdicts.ts';
import { restartedMembers, resumedMembers, retriedMembers } from './asked-members.ts';
import type { ChangeControl } from './change-results.ts';
import { concerns, followsAnything, takersOf, unfollowed } from './followers.ts';
import { effectReader } from './version-effects.ts';
import { progressOf, versionReader } from './version-progress.ts';

export function changeControl(parts: ControlSources): ChangeControl {
  const sources = { ...parts, newestUpTo: versionReader(parts) };
  return {
    progress: (seq, places) => progressOf(sources, seq, places),
    retried: (scope, before) => retriedMembers(parts, scope, before),
    restarted: (scope) => restartedMembers(parts, scope),
    resumed: (scope) => resumedMembers(parts, scope),
    concerns: (before, after, changes) => concerns(parts, before, after, changes),
    unfollowed: (names) => unfollowed(parts, names),
    takers: (payload, names) => takersOf(parts, payload, names),
    emptyRequired: (payload, names) =>
      requiredOnMembers(parts, payload, (name) => names.includes(name)).map(({ message }) => message),
    requires: (fingerprint, name) => isRequiredBy(parts, fingerprint, name),
    reportedWindows: (fingerprint) => reportedWindows(parts, fingerprint),
    windowNotes: (before, after) =>
      windowNotes(parts, { before, after }, (seq) => sources.newestUpTo(seq)?.payload),
    windowFindings: (payload, names) =>
      followsAnything(knownReports(parts).known) ? localWindowFindings(parts, payload, names) : [],
    repeatedFailures: (before, after, names) => repeatedFailures(parts, before, after, names),
    failedInForce: (before, after) => parts.system.failedInForce(before, after),
    failedOn: async (fingerprint) => failedOn(parts, fingerprint),
    revokedNames: () => revokedNames(parts),
  };
}

function failedOn({ system, clock, store }: ControlSources, fingerprint: string): number | null {
  const verdicts = verdictsOf(system, clock);
  const member = verdicts?.members.find(({ fp }) => fp === fingerprint);
  const cause = verdicts && member && likelyCause(member, verdicts.wanted, effectReader(store));
  return cause?.seq ?? null;
}

/** The former label of a renamed member is left out: a file that still has it would take that member out of its groups. */
async function revokedNames(parts: ControlSources): Promise<readonly string[]> {
  const present = new Set(currentPayload(parts)?.members.map(({ fp }) => fp));
  const lastHolders = new Map<string, string>();
  for await (const { changes } of entriesDown(parts, currentPayload(parts)?.seq ?? 0)) {
    for (const change of changes)
      if (change.change === 'member-removed' && !lastHolders.has(change.label.toLowerCase()))
        lastHolders.set(change.label.toLowerCase(), change.fingerprint);
  }
  const labels = new Set([
    ...parts.store.formerLabels().map((label) => label.toLowerCase()),
    ...lastHolders.keys(),
  ]);
  return [
    ...[...labels].filter(
      (label) => !present.has(lastHolders.get(label) ?? parts.store.labelChosenFor(label) ?? ''),
    ),
    ...parts.store.formerMembers().map(({ fingerprint }) => fingerprint),
  ];
}
