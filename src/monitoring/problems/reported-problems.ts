/**
 * What the reports of members show beside their state: problems of their machines, secrets that a program
 * lacks, copied keys, replaced machines that still run, and full hubs.
 */

import { returnedMachines } from '../../../actors/index.ts';
import { currentPayload, knownReports, memberName, type Problem } from '../../node/operator/index.ts';
import {
  conflictsOf,
  detailsOf,
  formatTimestamp,
  isListed,
  listsName,
  type Machine,
  problemOf,
  problemsOfMembers,
  readableValues,
  returnedIn,
  returnShownMs,
  secretNames,
  shortFingerprint,
  someOf,
  withOnly,
} from '../../node/protocol/index.ts';
import type { ControlSources } from './control-sources.ts';

/** Of each sort; more say no more. */
const problemsMax = 10;

/** `missing`: the problems about params that apps follow in vain. */
export function reportedProblems(parts: ControlSources, missing: readonly Problem[]): readonly Problem[] {
  const few = (...sorts: (readonly Problem[])[]) => sorts.flatMap((some) => some.slice(0, problemsMax));
  return [
    ...few(silentHelpers(parts), ofDaemonActors(parts)),
    ...missing,
    ...few(secretsForOthers(parts), identityConflicts(parts), replacedMachines(parts), fullHubs(parts)),
  ];
}

/**
 * One problem for each secret that this node's program watches in vain. The leader has one for the other
 * members too.
 */
function secretsForOthers(parts: ControlSources): readonly Problem[] {
  const { system, ownFingerprint } = parts;
  const payload = currentPayload(parts);
  if (payload === null) return [];
  const reports = system.membership?.role === 'leader' ? [...knownReports(parts).known] : [];
  const watchers = reports.flatMap(([fp, { report }]) => {
    const { watches } = detailsOf(report);
    return fp !== ownFingerprint && typeof watches === 'string' ? [{ fp, watches }] : [];
  });
  if (watchers.length === 0 && system.reporter.watched.begunCount === 0) return [];
  return [...secretNames(payload)].flatMap((name) => {
    const watching = watchers.filter(({ watches }) => listsName(watches, name));
    const isOwn =
      system.reporter.watched.has(name) && isListed(system.membership?.members ?? [], ownFingerprint);
    if (watching.length === 0 && !isOwn) return [];
    const narrowed = withOnly(payload, new Set([name]));
    const lacks = (fp: string) => !readableValues(narrowed, fp).has(name);
    const labels = watching.filter(({ fp }) => lacks(fp)).map(({ fp }) => memberName(parts, fp));
    return [
      ...(isOwn && lacks(ownFingerprint) ? [problemOf('secret-for-others', name, null)] : []),
      ...(labels.length > 0 ? [problemOf('secret-for-others', name, someOf(labels))] : []),
    ];
  });
}

function silentHelpers(parts: ControlSources): readonly Problem[] {
  const labels = othersReporting(parts, 'helper-silent');
  return labels.length === 0 ? [] : [problemOf('helper-silent', someOf(labels))];
}

function ofDaemonActors(parts: ControlSources): readonly Problem[] {
  return problemsOfMembers((code) => {
    const labels = othersReporting(parts, code);
    return labels.length === 0 ? null : someOf(labels);
  });
}

/** On the leader: the labels of the other members that report this problem. */
function othersReporting(parts: ControlSources, code: Problem['code']): readonly string[] {
  const reports = parts.system.membership?.role === 'leader' ? [...knownReports(parts).known] : [];
  return reports.flatMap(([fingerprint, { report }]) =>
    fingerprint !== parts.ownFingerprint && report.problems.includes(code)
      ? [memberName(parts, fingerprint)]
      : [],
  );
}

// g[impl dial.hub-full]
function fullHubs(parts: ControlSources): readonly Problem[] {
  const { system } = parts;
  const others = othersReporting(parts, 'hub-full');
  return [...(system.reporter.isFull ? ['this node'] : []), ...others].map((hub) =>
    problemOf('hub-full', hub),
  );
}

// g[impl report.conflicts]
function identityConflicts(parts: ControlSources): readonly Problem[] {
  const { system, clock, ownFingerprint } = parts;
  const conflicts = conflictsOf(knownReports(parts).known, system.reporter.conflicts(), clock.monotonicMs());
  return [...conflicts].map((fingerprint) => {
    const label = memberName(parts, fingerprint);
    const whose =
      fingerprint === ownFingerprint ? `this node (${label})` : `${label} (${shortFingerprint(fingerprint)})`;
    const copy: Machine = { on: 'member', fingerprint };
    return { ...problemOf('identity-conflict', whose, copy), fingerprints: [fingerprint] };
  });
}

// g[impl report.returned]
/**
 * One problem for each replaced machine that this node has refused, or on the leader, that any member has.
 */
function replacedMachines(parts: ControlSources): readonly Problem[] {
  const { system, clock, ownFingerprint } = parts;
  const reports = system.membership?.role === 'leader' ? [...knownReports(parts).known] : [];
  const refusals = [
    ...returnedMachines(parts).map((one) => ({ ...one, by: ownFingerprint, ageMs: clock.now() - one.atMs })),
    ...reports.flatMap(([by, { report, heardMs }]) =>
      returnedIn(report).flatMap((one) => {
        // The member's clock may be wrong, and a member that is off cannot withdraw its report.
        const ageAtReportMs = Date.parse(report.at) - one.atMs;
        const ageMs = ageAtReportMs + clock.monotonicMs() - heardMs;
        return Math.abs(ageAtReportMs) < returnShownMs && ageMs < returnShownMs
          ? [{ ...one, by, ageMs }]
          : [];
      }),
    ),
  ];
  const members = refusals.length === 0 ? [] : (currentPayload(parts)?.members ?? []);
  const listed = (prefix: string) => members.find(({ fp }) => fp.startsWith(prefix));
  const oldestFirst = refusals.sort((left, right) => right.ageMs - left.ageMs);
  const newest = new Map(oldestFirst.map((one) => [one.former, one]));
  return [...newest.values()].flatMap(({ former, successor, by, atMs }) => {
    const label = listed(successor)?.label;
    if (label === undefined || listed(former) !== undefined) return [];
    const refuser = by === ownFingerprint ? 'this node' : memberName(parts, by);
    return [problemOf('replaced-runs', { label, key: former, refuser, at: formatTimestamp(atMs) })];
  });
}
