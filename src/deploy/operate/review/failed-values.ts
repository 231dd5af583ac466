/**
 * The guard `failed-value`: what has failed before reaches members again only through a trial that really
 * tries it.
 *
 * A value that reaches nobody passes its trial without evidence, and stays suspect. So the guard also meets
 * the later change that brings a member to that value, such as the first `group add`.
 */

import {
  accepts,
  appOfParam,
  byPlace,
  ctlStep,
  definitionIn,
  describePlaces,
  groupedBy,
  guarded,
  isFingerprint,
  isSameValue,
  type Objections,
  placeKey,
  type Refused,
  say,
  someOf,
  trialsOf,
  valueAt,
  type Wording,
} from '../../../node/protocol/index.ts';
import type { Payload, Place, Value } from '../../../node/protocol/types.ts';
import { releaseTitle } from '../../../support/text/index.ts';
import {
  comingIntoForce,
  type FailedValue,
  isSameFailure,
  reachesAny,
  scopeReleasesAt,
} from '../../rules.ts';
import { levelArguments, recordedReleases, releasesOf, rollbackFinder } from '../fleet/releases.ts';
import type { GuardVerdict, Review } from './review.ts';

/** A value, or the place of a removal. */
type Entry = Value | Place;

// g[impl trial.remembered] g[impl trial.unreached]
/** The values that have failed on trial, and that members would get without another one. */
export function failedOnTrial(review: Review): readonly GuardVerdict[] {
  const { node, wanted, edit, before, after, changes, options } = review;
  if (changes.length === 0) return [];
  const names = new Set(node.system.failures().map(({ name }) => name));
  if (names.size === 0) return [];
  // A replaced machine and a renamed group only take their values along.
  const isGiven = wanted.kind === 'settings' && edit.renames === undefined;
  const given = isGiven ? node.system.failedValues(before, after) : [];
  const uncovered = comingIntoForce(before, after, names).set.filter((value) =>
    isSameValue(valueAt(before, value), value),
  );
  const [ofUncovered, ofUntried] = [failing(review, uncovered), failingBesideTrial(review, names)];
  const objections = [
    refuseFailed(given),
    refuseFailed(
      ofUncovered.failures,
      say`No member has had it since. Unset ${ofUncovered.places}, repeat this command, and then try a value with --try-on`,
    ),
    refuseFailed(
      ofUntried.failures,
      say`No member of the trial gets ${ofUntried.places}: try it on one that does, or take that value out`,
    ),
  ];
  const accepted = accepts(options, 'failed-value') ? [...given, ...ofUncovered.failures] : [];
  return [...objections, ...accepted.map((failed) => ({ note: `This ${failureText(failed)}.` }))];
}

// g[impl trial.own-value]
/** What the change makes a promotion give to members, although no member of the trial tries it. */
function failingBesideTrial(review: Review, names: ReadonlySet<string>) {
  const { tried, untried } = entriesOfTrials(review.after, names);
  const earlier = byPlace(entriesOfTrials(review.before, names).untried);
  const triedNames = new Set(tried.map(({ name }) => name));
  const added = untried.filter((entry) => {
    const known = earlier.get(placeKey(entry));
    if (known !== undefined && isSameValue(asValue(known), asValue(entry))) return false;
    // Own values differ from site to site, so one site that tries its own speaks for the others.
    return !isFingerprint(entry.on ?? '') || !triedNames.has(entry.name);
  });
  const retried = added.length === 0 ? [] : failuresOf(review, tried);
  return failing(review, added, retried);
}

/**
 * The entries of the trials for these params, by whether a member of their trial gets them, or only others
 * do.
 */
function entriesOfTrials(payload: Payload, names: ReadonlySet<string>) {
  const tried: Entry[] = [];
  const untried: Entry[] = [];
  for (const { set, unset, members } of trialsOf(payload))
    for (const entry of [...set, ...unset].filter(({ name }) => names.has(name))) {
      if (reachesAny(payload, entry, members)) tried.push(entry);
      else if (reachesAny(payload, entry)) untried.push(entry);
    }
  return { tried, untried };
}

/** The failures of these entries apart from the `excused` ones, and words for their places. */
function failing(review: Review, entries: readonly Entry[], excused: readonly FailedValue[] = []) {
  const counted = (some: readonly Entry[]) =>
    failuresOf(review, some).filter((one) => !excused.some((other) => isSameFailure(one, other)));
  const failures = counted(entries);
  const places = entries.filter(
    (entry) => failures.some(({ name }) => name === entry.name) && counted([entry]).length > 0,
  );
  return { failures, places: describePlaces(review.after, places) };
}

function failuresOf({ node, before, after }: Review, entries: readonly Entry[]): readonly FailedValue[] {
  const set = entries.flatMap((entry) => asValue(entry) ?? []);
  const unset = entries.filter((entry) => asValue(entry) === undefined);
  return entries.length === 0 ? [] : node.system.failedValues(before, after, { set, unset });
}

function asValue(entry: Entry): Value | undefined {
  return 'value' in entry ? entry : undefined;
}

/** Names every failure, because one `--accept` lets all of them through. */
function refuseFailed(all: readonly FailedValue[], remedy?: Wording): Refused | null {
  const [first] = all;
  if (first === undefined) return null;
  const { name, trial, reason } = first;
  const others = all.slice(1).map((failed) => `${failed.name} in trial ${failed.trial}`);
  const failures = `this ${failureText(first)}${others.length === 0 ? '' : ` (also failed: ${someOf(others)})`}`;
  return guarded('failed-value', { failures, ...(remedy && { remedy }) }, { name, trial, reason });
}

function failureText({ name, digest, trial, reason }: FailedValue): string {
  return `${digest === null ? 'removal' : 'value'} of ${name} failed in trial ${trial}: ${reason}`;
}

/** For going back: the values that failed while they were in force, and ran nowhere. */
export function objectToFailedInForce({ node, before, after }: Review): Objections {
  return node.system
    .failedInForce(before, after)
    .map(({ name, members }) =>
      guarded('failed-value', { failures: `this value of ${name} has failed on ${members}` }, { name }),
    );
}

/** The failed releases that an undo or a rollback puts back. A trial may try any release. */
export async function objectToFailedReleases({ node, wanted, edit, before }: Review): Promise<Objections> {
  if (wanted.kind === 'settings' && wanted.tryOn !== undefined) return [];
  const restored = (edit.set ?? []).filter(({ kind }) => kind === 'app');
  const canRollBack = rollbackFinder(node);
  const objections: Refused[] = [];
  for (const [name, values] of groupedBy(restored, (one) => one.name)) {
    const app = appOfParam(name) ?? name;
    const failed = (await releasesOf(node, app)).filter((release) => release.failed);
    if (failed.length === 0) continue;
    const { releaseLog } = await recordedReleases(node, app);
    for (const place of values) {
      const release = failed.find(({ digest }) => digest === definitionIn(before, place.value)?.digest);
      if (release === undefined) continue;
      // For a rollback, a failure at another place says nothing against a release that has worked here.
      const { entries } = scopeReleasesAt(releaseLog, app, before, place.on);
      const { standing } = entries.find(({ digest }) => digest === release.digest) ?? {};
      if (edit.isRollback && standing === 'worked') continue;
      const failures = `${releaseTitle(release)} of ${app} has failed before`;
      const rollback = ctlStep('apps rollback', app, ...levelArguments(before, place));
      const remedy = say`Go back to a good release with ${rollback}, or try this one again with --try-on`;
      objections.push(
        guarded('failed-value', { failures, ...(canRollBack(app, place.on) && { remedy }) }, { name }),
      );
    }
  }
  return objections;
}
