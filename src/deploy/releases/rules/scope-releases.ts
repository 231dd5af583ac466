/**
 * The releases that one app has had at one place, and what became of each. A rollback chooses from this list.
 *
 * The grove's history says what was published, but only the place's members know what ran. A report tells
 * that only while the member is at rest: a trial or a new value hides it again. So the log collects the
 * members' outcomes while a release is in force, and judges the release when a version replaces it.
 *
 * An entry is "listed" if its release has worked, or may have. The other entries only say why a rollback
 * passes over them.
 *
 * What must always hold: silence, waiting and trials never take a release off the list.
 */
import { groupedBy, shortDigest } from '../../../node/protocol/index.ts';
import type { Witness } from '../../rollouts/rules/definition-outcome.ts';

/** Why a rollback does not take a release. */
export type PassedOver = 'failed' | 'never-ran' | 'unpromoted' | 'taken-back';

interface SignedRelease {
  readonly digest: string;
  /** Names the text with its signature, because two keys may have signed one definition. */
  readonly valueDigest: string;
}

export interface ReleaseEntry extends SignedRelease {
  /** `unknown`: the leader could not see the members while the release was in force. */
  readonly standing: 'worked' | 'unknown' | PassedOver;
  /**
   * The last version that members ran with the release. Without reports, the last version that had it in
   * force.
   */
  readonly workedSeq?: number;
}

export interface ScopeReleases {
  /** Oldest first, with the release in force. */
  readonly entries: readonly ReleaseEntry[];
  readonly inForce?: Outcomes | undefined;
  /** The digest of the release to which a rollback on trial leads. */
  readonly returnsTo?: string | undefined;
}

/** Members are named by label, so that a replaced machine and its successor count once. */
interface Outcomes {
  readonly digest: string;
  readonly ranOn: readonly string[];
  readonly failedOn: readonly string[];
  readonly membersCount: number;
  /** Members may have run the release without the leader's knowledge. */
  readonly isUnclear?: boolean | undefined;
  /** The newest release to which failing members went back, and whether all of those report it unhealthy. */
  readonly fallback?: { readonly digest: string; readonly isUnhealthy: boolean } | undefined;
}

type PlaceMember = Witness & { readonly label: string };

/** A place keeps this many listed entries, and as many unlisted ones. */
const entriesMax = 10;

function isListedRelease({ standing }: ReleaseEntry): boolean {
  return standing === 'worked' || standing === 'unknown';
}

/** Neither a rollback nor a member's own undo changes the standing of such a release. */
function isRuledOut(standing: ReleaseEntry['standing']): boolean {
  return standing === 'failed' || standing === 'unpromoted';
}

/**
 * The newest listed entry that is not in force, the listed entry before it, and the entries after it, newest
 * first. A known failure rules out an unknown entry.
 */
export function wayBack(place: ScopeReleases, knownFailures: readonly string[] = []) {
  const others = releasesAt(place).filter(({ digest }) => digest !== place.inForce?.digest);
  const listed = others.filter(
    ({ standing, digest }) =>
      standing === 'worked' || (standing === 'unknown' && !knownFailures.includes(digest)),
  );
  const [target, fallback] = [listed.at(-1), fallbackAt(place)];
  const passed = others.slice(target ? others.indexOf(target) + 1 : 0).reverse();
  const isUnhealthy = fallback?.isUnhealthy && fallback.digest === target?.digest;
  return { target, isUnhealthy, earlier: listed.at(-2), passed };
}

/**
 * The entries. Once the release in force has failed, the release to which its members went back is listed
 * too.
 */
export function releasesAt(place: ScopeReleases): readonly ReleaseEntry[] {
  const digest = fallbackAt(place)?.digest;
  return place.entries.map((entry) => (entry.digest === digest ? { ...entry, standing: 'worked' } : entry));
}

function fallbackAt(place: ScopeReleases): Outcomes['fallback'] {
  const entry = place.entries.find(({ digest }) => digest === place.inForce?.digest);
  return entry && standingAt(place, entry) === 'failed' ? place.inForce?.fallback : undefined;
}

/** Adds what the place's members report now. A member that has run the release keeps that outcome. */
export function withReports(place: ScopeReleases, members: readonly PlaceMember[]): ScopeReleases {
  const running = groupedBy(members, ({ runs }) => runs);
  const entries = place.entries.map((entry): ReleaseEntry => {
    const seqs = running.get(shortDigest(entry.digest))?.map(({ seq }) => seq ?? 0) ?? [];
    const workedSeq = Math.max(entry.workedSeq ?? 0, ...seqs);
    if (entry.digest === place.inForce?.digest) return { ...entry, workedSeq };
    // The reports of a release's success can arrive after the next release.
    const isLate = entry.standing === 'never-ran' && 2 * seqs.length >= Math.max(1, members.length);
    return isLate ? { ...entry, workedSeq, standing: 'worked' } : entry;
  });
  return { ...place, entries, inForce: place.inForce && addOutcomes(place.inForce, place, members) };
}

function addOutcomes(known: Outcomes, { entries }: ScopeReleases, members: readonly PlaceMember[]): Outcomes {
  const digest = shortDigest(known.digest);
  const labels = (field: keyof Witness) =>
    members.filter((one) => one[field] === digest).map((one) => one.label);
  const ranOn = new Set([...known.ranOn, ...labels('runs')]);
  const failedOn = [...new Set([...known.failedOn, ...labels('failedWith')])].filter(
    (one) => !ranOn.has(one),
  );
  const isAwaited = members.length > 0 && labels('awaits').length === members.length;
  const isUnclear = !isAwaited && (known.isUnclear || members.some((one) => one.isUnclear));
  let { fallback } = known;
  for (const entry of entries.filter(({ standing }) => !isRuledOut(standing))) {
    const back = members.filter(
      (one) => one.failedWith === digest && one.backOn === shortDigest(entry.digest),
    );
    if (back.length > 0)
      fallback = { digest: entry.digest, isUnhealthy: back.every((one) => one.isUnhealthy) };
  }
  return { ...known, ranOn: [...ranOn], failedOn, membersCount: members.length, isUnclear, fallback };
}

/** Notes that the release was in force in the version `seq`, whose reports this leader has not seen. */
export function withoutReports(place: ScopeReleases, seq: number): ScopeReleases {
  const { inForce } = place;
  const entries = place.entries.map((one) =>
    one.digest === inForce?.digest ? { ...one, workedSeq: seq } : one,
  );
  return { ...place, entries, inForce: inForce && { ...inForce, isUnclear: true } };
}

/** The part of the log that a lower level begins with. A failure here need not have been a failure there. */
export function inherited(place: ScopeReleases): ScopeReleases {
  const { inForce } = place;
  const entries = releasesAt(place).filter((one) => isListedRelease(one) || one.digest === inForce?.digest);
  return { entries, inForce };
}

/** Keeps only the outcomes of the members with these labels. */
export function withOutcomesOf(place: ScopeReleases, labels: ReadonlySet<string>): ScopeReleases {
  const { inForce } = place;
  if (inForce === undefined) return place;
  const kept = (some: readonly string[]) => some.filter((label) => labels.has(label));
  return { ...place, inForce: { ...inForce, ranOn: kept(inForce.ranOn), failedOn: kept(inForce.failedOn) } };
}

/** Further reports can still change the standing of the release in force. */
export function isUndecided({ inForce }: ScopeReleases): boolean {
  return (
    inForce !== undefined && inForce.membersCount > 0 && 2 * inForce.ranOn.length <= inForce.membersCount
  );
}

/** The standing that an entry has, or would get if a version replaced it now. */
export function standingAt({ inForce }: ScopeReleases, entry: ReleaseEntry): ReleaseEntry['standing'] {
  if (inForce?.digest !== entry.digest) return entry.standing;
  const { ranOn, failedOn, membersCount, isUnclear } = inForce;
  if (ranOn.length >= Math.max(1, failedOn.length)) return 'worked';
  const isJudged = entry.standing === 'worked' || entry.standing === 'failed';
  if (failedOn.length === 0) return isUnclear && !isJudged ? 'unknown' : entry.standing;
  // For a release that has worked here before, members without an outcome still count in its favour.
  return entry.standing === 'worked' && 2 * failedOn.length < membersCount ? 'worked' : 'failed';
}

interface PlaceVersion {
  readonly release: SignedRelease | undefined;
  readonly tried: SignedRelease | undefined;
  readonly membersCount: number;
  /** Null for a missed version, which counts as a rollback if it returns to a listed release. */
  readonly isRollback: boolean | null;
  /** The place's trial began in an earlier version, and still runs or waits. */
  readonly keepsTrial: boolean;
}

/** The log after a version. */
export function withVersion(place: ScopeReleases, version: PlaceVersion): ScopeReleases {
  const { release, tried, membersCount, isRollback, keepsTrial } = version;
  const stays = release?.digest === place.inForce?.digest;
  const isReturn = (to: SignedRelease | undefined) =>
    isRollback ?? place.entries.some((entry) => entry.digest === to?.digest && isListedRelease(entry));
  const returnsTo = isReturn(tried) ? tried?.digest : undefined;
  const entries = stays
    ? place.entries.map((entry) => (entry.digest === release?.digest ? { ...entry, ...release } : entry))
    : replacedBy({ ...place, entries: releasesAt(place) }, release, isReturn(release));
  if (tried !== undefined && !entries.some(({ digest }) => digest === tried.digest))
    entries.push({ ...tried, standing: 'unpromoted' });
  const earlier = entries.filter(({ digest }) => digest !== release?.digest);
  const tooOld = [true, false].flatMap((isListed) =>
    earlier.filter((entry) => isListedRelease(entry) === isListed).slice(0, -entriesMax),
  );
  return {
    entries: entries.filter((entry) => !tooOld.includes(entry)),
    inForce: release && {
      digest: release.digest,
      ranOn: [],
      failedOn: [],
      ...(stays && place.inForce),
      membersCount,
    },
    returnsTo: keepsTrial ? place.returnsTo : returnsTo,
  };
}

/**
 * Judges the release in force, and puts the next one at the end. A rollback to a listed release takes back
 * all entries after it. A rollback to an unlisted release takes back only the release that it leaves. A
 * failed or unpromoted entry keeps that better reason.
 */
function replacedBy(
  place: ScopeReleases,
  next: SignedRelease | undefined,
  isRollback: boolean,
): ReleaseEntry[] {
  const known = place.entries.find(({ digest }) => digest === next?.digest);
  const dropped = known && isListedRelease(known) ? place.entries.slice(place.entries.indexOf(known)) : [];
  const others = place.entries
    .filter((entry) => entry !== known)
    .map((entry): ReleaseEntry => {
      const standing = standingAt(place, entry);
      const isLeft = entry.digest === place.inForce?.digest && !isListedRelease(entry);
      const isTakenBack = isRollback && (isLeft || dropped.includes(entry)) && !isRuledOut(standing);
      return { ...entry, standing: isTakenBack ? 'taken-back' : standing };
    });
  if (next === undefined) return others;
  const standing = known === undefined || known.standing === 'unpromoted' ? 'never-ran' : known.standing;
  return [...others, { ...known, ...next, standing }];
}
