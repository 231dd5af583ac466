/**
 * The way back from a likely cause.
 *
 * `undo` brings back whatever that version has replaced. After two bad values this is the first of them, and
 * an operator who follows such advice alternates between the two for ever. It may also be a password that was
 * changed because it had leaked.
 *
 * What must always hold: no advice leads to a value that has failed or has run nowhere, nor to the earlier
 * text of a secret. The exception is the undo of a version whose releases wait for each other, which have to
 * go back together with their secret.
 */

import {
  type AppTrouble,
  appOfParam,
  detailsOf,
  getOrInsert,
  listedApp,
  memoized,
  paramOfApp,
} from '../../../node/protocol/index.ts';
import { blamesAny, troublesOf } from './app-troubles.ts';
import type { JudgedMember } from './grove-verdicts.ts';
import {
  downFrom,
  type EffectOf,
  failureCauses,
  type LikelyCause,
  type PartialRevert,
  type VersionEffect,
} from './likely-cause.ts';
import type { WantedPayload } from './member-status.ts';

interface History {
  readonly members: readonly JudgedMember[];
  readonly effectOf: EffectOf;
  readonly newestSeq: number;
}

// g[impl report.way-back]
/**
 * What to do in place of an undo of the cause; undefined where the undo is right. `troubles`: none for a lost
 * member.
 */
export function revertInstead(
  cause: LikelyCause,
  troubles: readonly AppTrouble[],
  member: JudgedMember,
  history: History,
): PartialRevert | undefined {
  const { effectOf, newestSeq } = history;
  const [app] = troubles.map((trouble) => trouble.app);
  const ordered = withWaitingApps(member, app);
  if (ordered.some((one) => cause.changed.includes(paramOfApp(one))))
    return revertTogether(cause.seq, ordered, member, history);
  const { heard } = member.evidence;
  const rotated = effectOf(cause.seq)?.rotated() ?? [];
  let names = cause.changed.filter(
    (name) =>
      !rotated.includes(name) &&
      appOfParam(name) === null &&
      (app === undefined || troubles.some((one) => blamesAny(one, [name]))),
  );
  const ranSeq = Math.max(listedApp(heard?.report, app)?.seq ?? cause.seq, heard?.passedSeq ?? 0);
  let firstBad = cause.seq;
  for (const seq of names.length === 0 ? [] : downFrom(effectOf, cause.seq - 1, ranSeq)) {
    const effect = effectOf(seq);
    if (!effect?.changedFor(member.fp, names).length) continue;
    // This member has not run the value, perhaps because it was off. Others may have.
    const hasWorked = !effectOf(firstBad)?.replacesFailed(names) && isRunElsewhere(history, seq, names, app);
    if (hasWorked || effect.rotated().some((name) => names.includes(name))) break;
    firstBad = seq;
    // A secret that was unset and then set anew is rotated too.
    names = names.filter((name) => !effect.unsetSecrets().includes(name));
  }
  if (firstBad === cause.seq && rotated.length === 0) return undefined;
  const since = downFrom(effectOf, newestSeq, firstBad - 1).flatMap((seq) => effectOf(seq) ?? []);
  const levels = onlyLevels(since, member.fp, names);
  return { seq: firstBad - 1, names: levels?.length === 0 ? [] : names, levels };
}

/** The app, followed by all apps that wait for it, directly or indirectly. Empty if no app waits. */
function withWaitingApps({ evidence: { heard } }: JudgedMember, app: string | undefined): readonly string[] {
  if (heard === null || app === undefined) return [];
  const apps = new Set([app]);
  for (const awaited of apps)
    for (const one of troublesOf(heard.report)) if (one.after === awaited) apps.add(one.app);
  return apps.size === 1 ? [] : [...apps];
}

// g[impl order.way-back]
/**
 * An undo is right if one version has brought all these releases. Otherwise it would leave a waiting release,
 * or bring back a failed one. The other `apps` wait for the first.
 */
export function revertTogether(
  causeSeq: number,
  apps: readonly string[],
  { fp, evidence: { heard } }: JudgedMember,
  { effectOf, newestSeq }: History,
): PartialRevert | undefined {
  const changes = (seq: number, names: readonly string[]) => effectOf(seq)?.changedFor(fp, names) ?? [];
  const releases = apps.map(paramOfApp);
  const earlier = downFrom(effectOf, causeSeq, heard?.passedSeq ?? causeSeq);
  const brings = (app: string) => (seq: number) => changes(seq, [paramOfApp(app)]).length > 0;
  const [awaited = '', ...waiting] = apps;
  const firstBad = earlier.findLast(brings(awaited)) ?? causeSeq;
  // A waiting release may have been published before the failed release, so the revert may have to go further
  // back.
  const waitingSeqs = waiting.flatMap((app) => {
    const listed = listedApp(heard?.report, app);
    const hasRun = listed?.digest === undefined && listed?.seq !== null;
    return earlier.find((seq) => brings(app)(seq) && (!hasRun || seq > (heard?.report.seq ?? 0))) ?? [];
  });
  const firstSeq = Math.min(firstBad, ...waitingSeqs);
  const since = downFrom(effectOf, newestSeq, firstSeq - 1);
  if (since.every((seq) => seq === causeSeq || changes(seq, releases).length === 0)) return undefined;
  const rotated = effectOf(firstBad)?.rotated() ?? [];
  const values =
    effectOf(firstBad)
      ?.changedFor(fp)
      .filter((name) => !rotated.includes(name)) ?? [];
  const names = [...new Set([...since.flatMap((seq) => changes(seq, releases)), ...values])];
  const effects = since.flatMap((seq) => effectOf(seq) ?? []);
  return { seq: firstSeq - 1, names, levels: onlyLevels(effects, fp, names) };
}

/**
 * The levels whose last change reached the member, if that of another level did not. `versions`: the newest
 * first.
 */
function onlyLevels(versions: readonly VersionEffect[], fingerprint: string, names: readonly string[]) {
  const isOwn = new Map<string, boolean>();
  for (const effect of versions.toReversed()) {
    const own = effect.changedFor(fingerprint, names).length > 0 ? effect.levelsOf(names, fingerprint) : [];
    for (const level of effect.levelsOf(names)) isOwn.set(level, own.includes(level));
  }
  const levels = [...isOwn.keys()].filter((level) => isOwn.get(level));
  return levels.length < isOwn.size ? levels : undefined;
}

/** By the members of one answer, so that a thousand failing members cost one search. */
const searched = memoized((_members: readonly JudgedMember[]) => new Map<string, boolean>());

/** Whether the app runs, on some member, the values of `names` that this version gave it. */
function isRunElsewhere(
  { members, effectOf }: History,
  seq: number,
  names: readonly string[],
  app: string | undefined,
): boolean {
  const runsIt = ({ fp, evidence }: JudgedMember) =>
    seq ===
    downFrom(effectOf, listedApp(evidence.heard?.report, app)?.seq ?? 0, seq - 1).find(
      (one) => effectOf(one)?.changedFor(fp, names).length,
    );
  return getOrInsert(searched(members), `${seq} ${app} ${names}`, () => members.some(runsIt));
}

/** The causes of the member's failures by app, each with its way back. */
export function causesWithWayBack(
  member: JudgedMember,
  wanted: WantedPayload,
  history: Omit<History, 'newestSeq'>,
): ReadonlyMap<string, LikelyCause> {
  const { heard } = member.evidence;
  const reported = heard === null ? [] : detailsOf(heard.report).troubles;
  return new Map(
    [...failureCauses(member, wanted, history.effectOf)].map(([app, cause]) => {
      const own = reported.filter((trouble) => trouble.app === app);
      const revert = revertInstead(cause, own, member, { ...history, newestSeq: wanted.newest.seq });
      return [app, { ...cause, revert }];
    }),
  );
}
