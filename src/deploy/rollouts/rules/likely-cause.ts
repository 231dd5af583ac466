/**
 * Which version is the likely cause that a member fails or has vanished.
 *
 * The newest version is a bad guess: it may be an enrolment, or a change for another group, and an operator
 * who undoes it has two problems. So a version is a suspect only if it came after this member joined, gave it
 * another value, and had not passed there before the trouble began. For a lost member, the version must also
 * have been published shortly before the loss. For a failure the report has to name one of the values that it
 * changed. Apps fail independently, so each failing app has a cause of its own.
 *
 * What must always hold: `undo` is advised and offered only for the version that this file names.
 */

import { type AppTrouble, detailsOf, hasPassed, listedAppsOf } from '../../../node/protocol/index.ts';
import { awaitsCure, blamesAny } from './app-troubles.ts';
import type { JudgedMember } from './grove-verdicts.ts';
import type { WantedPayload } from './member-status.ts';

/** What a stored version did. */
export interface VersionEffect {
  /** Fingerprints of the members that it added. */
  readonly added: ReadonlySet<string>;
  /**
   * The params whose value the version changed for this member. `among` limits the search, which is cheaper.
   */
  changedFor(fingerprint: string, among?: readonly string[]): readonly string[];
  /**
   * False for a change of the members, the abort of a trial, and a version whose predecessor is not stored.
   */
  canBeUndone(): boolean;
  /**
   * The levels on which the version has changed one of these params: groups, fingerprints, and '' for the
   * grove. With a fingerprint: only that member's.
   */
  levelsOf(names: readonly string[], fingerprint?: string): readonly string[];
  /** The secrets that the version has given another text, and the certificates that came with them. */
  rotated(): readonly string[];
  unsetSecrets(): readonly string[];
  /** Whether the version has replaced a failed value of one of these params. */
  replacesFailed(names: readonly string[]): boolean;
}

/** Null for a number that the history does not have. */
export interface EffectOf {
  (seq: number): VersionEffect | null;
  /** The number before a version's, which is far below after a takeover. */
  readonly previousSeq?: (seq: number) => number;
}

export interface LikelyCause {
  readonly seq: number;
  /** The params that it changed for the member. */
  readonly changed: readonly string[];
  /**
   * A later version has given the member other values of all these params, so an undo would change nothing.
   */
  readonly isReplaced: boolean;
  /** Set where an undo would lead to a failed value, or to an old secret. */
  readonly revert?: PartialRevert | undefined;
}

/**
 * Reverts only `names`, to the version in which they last worked. Empty `names` mean that no revert helps.
 */
export interface PartialRevert {
  readonly seq: number;
  readonly names: readonly string[];
  /** The only levels to revert, where changes for other members must stay. */
  readonly levels?: readonly string[] | undefined;
}

/** Versions that are searched. */
export const suspectsMax = 50;
/** A member that vanishes this long after its apps took a version may have vanished because of it. */
const justBeforeMs = 15 * 60_000;

// g[impl report.likely-cause]
/** The likely cause of the member's loss, or else of its latest failure. */
export function likelyCause(
  member: JudgedMember,
  wanted: WantedPayload,
  effectOf: EffectOf,
): LikelyCause | null {
  if (member.verdict.lostAfter === null)
    return [...failureCauses(member, wanted, effectOf).values()][0] ?? null;
  const seq = lossSuspects(member, wanted).find((suspect) => effectOf(suspect)?.changedFor(member.fp).length);
  return causeAt(seq, member, wanted, effectOf);
}

/** The likely causes by app, latest first. Omits apps whose failure no version caused. */
export function failureCauses(
  member: JudgedMember,
  wanted: WantedPayload,
  effectOf: EffectOf,
): ReadonlyMap<string, LikelyCause> {
  const { heard } = member.evidence;
  if (heard === null || heard.report.apps.failing === 0) return new Map();
  const blaming = detailsOf(heard.report).troubles.filter(({ code }) => code !== 'key-awaited');
  const causes = [...new Set(blaming.map(({ app }) => app))].flatMap((app) => {
    const troubles = blaming.filter((trouble) => trouble.app === app);
    const cause = causeAt(startOfFailure(member.fp, heard, troubles, effectOf), member, wanted, effectOf);
    return cause === null ? [] : [[app, cause] as const];
  });
  return new Map(causes.sort(([, left], [, right]) => right.seq - left.seq));
}

// g[impl report.failure-order]
/**
 * First the apps that fail with one of `params`, then failing apps whose cure waits, then those with the
 * latest cause. Otherwise the most severe stay first.
 */
export function orderedTroubles(
  troubles: readonly AppTrouble[],
  causes: ReadonlyMap<string, LikelyCause>,
  params: readonly string[],
): readonly AppTrouble[] {
  const asked = new Set(troubles.filter((trouble) => blamesAny(trouble, params)).map(({ app }) => app));
  const cured = new Set(troubles.filter((one) => awaitsCure(one, troubles)).map(({ app }) => app));
  const rankOf = ({ app }: AppTrouble) =>
    asked.has(app) || cured.has(app)
      ? Number.MAX_SAFE_INTEGER - Number(!asked.has(app))
      : (causes.get(app)?.seq ?? 0);
  return troubles.toSorted((left, right) => rankOf(right) - rankOf(left));
}

function causeAt(
  seq: number | undefined,
  { fp, evidence }: JudgedMember,
  { newest }: WantedPayload,
  effectOf: EffectOf,
): LikelyCause | null {
  const effect = seq === undefined ? null : effectOf(seq);
  if (seq === undefined || effect?.canBeUndone() !== true) return null;
  if (
    seq <= joinedSeq(evidence) ||
    downFrom(effectOf, newest.seq, seq).some((later) => effectOf(later)?.added.has(fp))
  )
    return null;
  const changed = effect.changedFor(fp);
  const isSetAgain = (name: string) =>
    downFrom(effectOf, newest.seq, seq).some((later) => effectOf(later)?.changedFor(fp, [name]).length);
  return { seq, changed, isReplaced: changed.every(isSetAgain) };
}

/**
 * The version with which the member joined, which may be long after its invite; 0 when that is unknown. A new
 * leader also hears old members for the first time, but a failing app of theirs runs an earlier version.
 */
function joinedSeq({ heard }: JudgedMember['evidence']): number {
  const firstSeq = heard?.firstSeq ?? 0;
  const apps = (heard && listedAppsOf(heard.report))?.apps;
  return apps?.every(({ seq }) => seq === null || seq >= firstSeq) ? firstSeq : 0;
}

/** The versions that came just before a member vanished and had not passed there, newest first. */
export function lossSuspects(
  { evidence: { heard, cutOff = null }, verdict: { lostAfter, sinceMs } }: Omit<JudgedMember, 'fp' | 'label'>,
  { versions }: WantedPayload,
): readonly number[] {
  if (lostAfter === null || cutOff !== null) return [];
  const takesMs = heard === null ? 0 : detailsOf(heard.report).takesSeconds * 1_000;
  const isKnownVersion = versions.some(({ hash }) => hash === heard?.report.hash);
  const passedSeq =
    heard !== null && isKnownVersion && hasPassed(heard.report) ? heard.report.seq : (heard?.passedSeq ?? 0);
  const suspects = versions.filter(({ seq, publishedMs }, index) => {
    const previousMs = versions[index - 1]?.publishedMs ?? publishedMs;
    // A member whose report never came was heard for as long as its link lasted, so only its last version is
    // a suspect.
    const wasHeard =
      heard === null ? seq === lostAfter.seq : heard.report.seq >= seq - 1 || heard.heardMs >= previousMs;
    const isJustBefore = (sinceMs ?? publishedMs) - publishedMs < justBeforeMs + takesMs;
    return seq <= lostAfter.seq && seq > passedSeq && wasHeard && isJustBefore;
  });
  return suspects
    .map(({ seq }) => seq)
    .slice(-suspectsMax)
    .reverse();
}

/** The oldest of the values that an app could not take began the failure, and the others came on top. */
function startOfFailure(
  fingerprint: string,
  heard: NonNullable<JudgedMember['evidence']['heard']>,
  blaming: readonly AppTrouble[],
  effectOf: EffectOf,
): number | undefined {
  const open = new Set(blaming.flatMap(({ params = [] }) => params));
  // A health check notices late, so the member had called the version good. It names only values that no
  // check has passed with.
  const isLate = blaming.some(({ code, params }) => code === 'app-unhealthy' && params !== undefined);
  let found: number | undefined;
  for (const seq of downFrom(effectOf, heard.report.seq, isLate ? 0 : (heard.passedSeq ?? 0))) {
    if (open.size === 0) break;
    for (const name of effectOf(seq)?.changedFor(fingerprint, [...open]) ?? [])
      if (open.delete(name)) found = seq;
  }
  return found;
}

/** From `newest` down to the number after `floor`, at most `suspectsMax`. */
export function downFrom({ previousSeq }: EffectOf, newest: number, floor: number): readonly number[] {
  const seqs: number[] = [];
  for (let seq = newest; seq > floor && seqs.length < suspectsMax; seq = previousSeq?.(seq) ?? seq - 1)
    seqs.push(seq);
  return seqs;
}
