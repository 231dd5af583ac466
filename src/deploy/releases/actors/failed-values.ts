/**
 * On the leader: the values that have failed outside trials, for the guard `failed-value` and the advised way
 * back.
 *
 * Reports blame a value only while the grove has it. So the leader judges a value in the transaction of the
 * version that replaces or hides it, as `failed-releases.ts` does with definitions. The list decides nothing
 * on a member.
 */

import { declareNote, type NoteChanges } from '../../../node/ports/index.ts';
import {
  allValues,
  differenceOf,
  isSameValue,
  listedAppsOf,
  meaningOf,
  paramOfApp,
  payloadView,
  placeKey,
  placeOf,
  type RelayState,
  someOf,
  valuesOf,
  withOnly,
  withoutTrial,
} from '../../../node/protocol/index.ts';
import type { Payload, ReportFacts, Value } from '../../../node/protocol/types.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import { mayFollow } from '../../apps/rules/windows/window-waits.ts';
import { blamesAny, reportsWithTroubles, troublesOf } from '../../rollouts/rules/app-troubles.ts';
import { digestIn } from '../../trials/actors/trial-memory.ts';
import { type DigestedValue, isSameFailure } from '../../trials/rules/trial-notes.ts';
import type { ReportSources } from './release-witnesses.ts';

/** A value that had failed, outside a trial, when a version replaced it. */
export type FailedInForce = DigestedValue & {
  readonly replacedSeq: number;
  /** Words for the members on which it had failed. */
  readonly members: string;
  /** Another member ran it. */
  readonly hasRun: boolean;
};

/** On the leader: the values that had failed when a version replaced them, oldest first. */
export const failedValuesNote = declareNote<readonly FailedInForce[]>('failedValues', []);

type Ports = Pick<DeployPorts, 'store' | 'signer'>;

/** More than the history has versions. */
const failedMax = 256;
/** Earlier versions that one publish reads, for the reports of members that are behind. */
const earlierReadMax = 5;

/** The notes that change in the transaction of `after`. */
export function valueNotesAfter(
  ports: Ports,
  reports: RelayState['known'] | undefined,
  reportOf: ReportSources['reportOf'],
  before: Payload | null,
  after: Payload,
): NoteChanges {
  if (before === null || reports === undefined) return {};
  const known = ports.store.note(failedValuesNote);
  const asked = [before.leader_fp, ...reportsWithTroubles(reports).map(([fp]) => fp)];
  const troubled = asked.flatMap((fp) => reportOf(fp)?.report ?? []).flatMap(blamedBy);
  const suspects = new Set([...known.map(({ name }) => name), ...troubled]);
  const replaced = gainedValues(after, before, suspects);
  if (replaced.length === 0) return {};
  const witnesses = before.members.flatMap(({ fp, label }) => {
    const report = reportOf(fp)?.report;
    return report === undefined || report.seq > before.seq
      ? []
      : { fp, label, report, blamed: blamedBy(report) };
  });
  witnesses.sort((left, right) => right.report.seq - left.report.seq);
  const hadValue = valueReader(ports, before, suspects);
  let failed = known;
  for (const value of replaced) {
    const takers = witnesses.filter(({ fp, report }) => hadValue(fp, report.seq, value));
    const blaming = takers.filter(({ blamed }) => blamed.includes(value.name));
    const hasRun = takers.some(
      ({ report, blamed }) =>
        !blamed.includes(value.name) &&
        listedAppsOf(report)?.apps.some((app) => app.seq === report.seq && mayFollow(app, value.name)),
    );
    const digested = { ...placeOf(value), digest: digestIn(ports, before)(value) };
    if (hasRun) failed = failed.filter((one) => !isSameFailure(one, digested));
    if (blaming.length === 0) continue;
    const members = someOf(blaming.map(({ label }) => label));
    failed = [...failed, { ...digested, replacedSeq: after.seq, members, hasRun }];
  }
  return failedValuesNote.of(failed.slice(-failedMax));
}

/** A release that fails says nothing about its values. */
function blamedBy(report: Pick<ReportFacts, 'seq' | 'apps'>): readonly string[] {
  return (report.apps.failing === 0 ? [] : troublesOf(report))
    .filter((one) => meaningOf(one).isFailure && !blamesAny(one, [paramOfApp(one.app)]))
    .flatMap(({ params = [] }) => params);
}

/**
 * The values of `names` that a member has in `to` and not in `from`, trials aside. A value on another level
 * may have hidden them.
 */
function gainedValues(from: Payload, to: Payload, names: ReadonlySet<string>): readonly Value[] {
  if (names.size === 0) return [];
  const [before, after] = [withoutTrial(withOnly(from, names)), withoutTrial(withOnly(to, names))];
  const { set, unset } = differenceOf(allValues(before), allValues(after));
  if (set.length + unset.length === 0) return [];
  const gained = to.members.flatMap(({ fp }) => differenceOf(valuesOf(before, fp), valuesOf(after, fp)).set);
  return [...new Map(gained.map((value) => [placeKey(value), value])).values()];
}

/**
 * Whether a member had the value, from the same place and not on trial, in the version that it has reported.
 */
function valueReader({ store }: Ports, current: Payload, names: ReadonlySet<string>) {
  const versions = new Map<number, Payload | null>([[current.seq, withOnly(current, names)]]);
  return (fingerprint: string, seq: number, value: Value): boolean => {
    if (!versions.has(seq) && versions.size <= earlierReadMax) {
      const stored = store.payloadAt(seq);
      versions.set(seq, stored && withOnly(payloadView(stored.signed.payload), names));
    }
    const version = versions.get(seq);
    return (version ? valuesOf(version, fingerprint) : []).some(
      (one) => placeKey(one) === placeKey(value) && !one.isTried && isSameValue(one, value),
    );
  };
}

/** The values that `after` puts in force, and that have failed and run nowhere. */
export function failedInForce(ports: Ports, before: Payload, after: Payload): readonly FailedInForce[] {
  const failed = ports.store.note(failedValuesNote).filter(({ hasRun }) => !hasRun);
  return gainedValues(before, after, new Set(failed.map(({ name }) => name))).flatMap((value) => {
    const digest = digestIn(ports, after)(value);
    return failed.findLast((one) => one.name === value.name && one.digest === digest) ?? [];
  });
}
