/**
 * A params file is the desired state, but it knows nothing of what people have done since its commit. These
 * guards keep the job of the next commit from publishing again what a person took back, and from ending an
 * app that a person deployed.
 */

import { fileRecordAt } from '../../../../actors/index.ts';
import { wantedVersion } from '../../../node/operator/grove-view.ts';
import { namedMember } from '../../../node/operator/settings/views.ts';
import {
  appLine,
  appOfParam,
  appValues,
  arrivingApps,
  byPlace,
  definitionIn,
  describePlaces,
  differsAt,
  groupedBy,
  guarded,
  headingValue,
  inheritedValue,
  isFingerprint,
  isSameValue,
  isSealed,
  leaderAndStandbys,
  leftFor,
  type Objections,
  placeKey,
  placeOf,
  plainValue,
  seatedMember,
  shortDigest,
  someOf,
  stateAt,
  valuesOf,
  versionOfSecret,
  withAllTried,
  withoutTrial,
} from '../../../node/protocol/index.ts';
import type { Payload, Place, TakenBack, Value } from '../../../node/protocol/types.ts';
import { releaseTitle } from '../../../support/text/index.ts';
import type { Finding } from '../../apps/rules/index.ts';
import type { DeployNode } from '../../method.ts';
import { recordedEntries, scopeReleasesAt } from '../../rules.ts';
import { recordedReleases, releasesOf } from '../fleet/releases.ts';
import { changedNamesOf, type Review } from './review.ts';

// g[impl taken-back.values]
export async function takenBack(review: Review): Promise<Objections> {
  const { node, before, after } = review;
  const changed = fileRecordAt(node.store, before).takenBack.filter((one) => differsAt(before, after, one));
  const releases = await returningReleases(review);
  // A release is better known by its title than by its place.
  const isNamed = ({ name }: Place) => releases.some((release) => release.name === name);
  const compared = comparing(review);
  const said = [...groupedBy(changed, ({ seq }) => seq)].flatMap(([seq, some]) => {
    const found = Object.groupBy(some, (one) => (isNamed(one) ? 'other' : compared(one)));
    const [same, unknown] = [found.same, found.unknown].map((places) => places && describe(before, places));
    const taker = seq === 0 ? 'the former grove' : `version ${seq}`;
    return [
      same && `${taker} took back ${same}, and the file still has that change`,
      unknown && `${taker} took back ${unknown}, which this leader cannot open to compare it with the file`,
    ];
  });
  return [
    ...releases.map(({ title, labels }) => `${title} was taken back on ${labels}, and the file still has it`),
    ...said,
  ].flatMap((what) => (what === undefined ? [] : guarded('taken-back', { what })));
}

/** A person who has mended a value deploys the release again, and is only told. */
export async function rolledBackReleases(review: Review): Promise<readonly Finding[]> {
  return (await returningReleases(review)).map(({ name, title, labels }) => ({
    code: 'definition',
    app: appOfParam(name) ?? name,
    name,
    message: `${title} was rolled back on ${labels}, and this change publishes it again`,
  }));
}

type Likeness = 'same' | 'other' | 'unknown';

/** Returns a function that tells whether the change restores a state that a person took back. */
function comparing({ node, before, after, edit, secretValues }: Review): (one: TakenBack) => Likeness {
  const given = byPlace(
    (edit.secrets ?? []).map((one, index) => ({ ...one, text: secretValues[index] ?? '' })),
  );
  const versions = new Map<number, ReturnType<typeof wantedVersion>>();
  const textOf = (payload: Payload, value?: Value) =>
    value && isSealed(value) ? node.system.openSecret(payload, value) : null;
  return (one) => {
    const [seq, present] = [versionOfSecret(one.was), headingValue(before, one)];
    if (seq === undefined) {
      // Repeating a removal that was taken back is harmless if the members then inherit the same value from a
      // wider level.
      const isIdle = one.was === '-' && present && isSameValue(present, inheritedValue(after, one));
      return stateAt(after, one) === one.was && !isIdle ? 'same' : 'other';
    }
    const secret = given.get(placeKey(one));
    if (secret === undefined) return 'other';
    const version = versions.getOrInsertComputed(seq, () => wantedVersion(node, seq));
    if (!version.ok) return 'unknown';
    const earlier = headingValue(version.value, placeIn(version.value, before, one));
    const text = textOf(version.value, earlier);
    if (text === null) return 'unknown';
    if (text !== plainValue(secret.kind, secret.text)) return 'other';
    if (text !== textOf(before, present)) return 'same';
    const [was, is, next] = [earlier, present, headingValue(after, one)].map((value) =>
      readersOf(after, value),
    );
    return next === was && next !== is ? 'same' : 'other';
  };
}

/** A replaced machine is found by its label. */
function placeIn(earlier: Payload, current: Payload, { name, on }: Place): Place {
  const isMember = earlier.members.some(({ fp }) => fp === on);
  const label = isMember ? undefined : current.members.find(({ fp }) => fp === on)?.label;
  return placeOf({ name, on: earlier.members.find((member) => member.label === label)?.fp ?? on });
}

/**
 * The readers of a grove-level secret, without the leader and standbys. Undefined if it is meant for all
 * members, and for any other value.
 */
function readersOf(payload: Payload, value: Value | undefined): string | undefined {
  if (value === undefined || !isSealed(value) || value.on !== undefined) return undefined;
  const readers = value.readers ?? value.for?.map(({ fp }) => fp);
  return readers?.filter((fp) => !leaderAndStandbys(payload).includes(fp)).join();
}

function describe(current: Payload, entries: readonly TakenBack[]): string {
  const { values, removals, seats } = Object.groupBy(entries, (one) =>
    seatedMember(one) !== undefined ? 'seats' : one.was.startsWith('-') ? 'removals' : 'values',
  );
  const moves = seats?.map((one) => {
    const { label } = namedMember(current, seatedMember(one) ?? '');
    return `${label} ${one.was === '+' ? 'into' : 'out of'} ${one.on}`;
  });
  return [
    ...(values ? [`the value of ${describePlaces(current, values)}`] : []),
    ...(removals ? [`the removal of ${describePlaces(current, removals)}`] : []),
    ...(moves ? [`the move of ${someOf(moves)}`] : []),
  ].join(' and ');
}

// g[impl taken-back.deployed]
/**
 * An app that has left the file is meant to end. Of one that no file has named, the file's author may not
 * know.
 */
export function prunedDeploys({ node, before, after, edit }: Review): Objections {
  const unnamed = fileRecordAt(node.store, before).deployed.filter((name) => !edit.file?.apps.includes(name));
  if (unnamed.length === 0) return [];
  const places = byPlace(appValues(withAllTried(before)).filter(({ name }) => unnamed.includes(name)));
  const ending = [...places.values()].filter((one) => headingValue(before, one) && !headingValue(after, one));
  return ending.map(({ name, on }) => {
    const app = appOfParam(name) ?? name;
    const label = on !== undefined && isFingerprint(on) ? namedMember(before, on).label : undefined;
    const level = on === undefined ? '' : label === undefined ? `groups.${on}.` : `members.${label}.`;
    const line = `\`${appLine(name)}\` under \`${level}set\``;
    return guarded('ended-app', { app, labels: label ?? on ?? 'all members', line });
  });
}

// g[impl taken-back.releases]
/** The releases that members would get again, although their place has gone back from them. */
async function returningReleases(review: Review) {
  const { node, before: current, next: after } = review;
  // An ordinary file costs no look at the members.
  if (![...changedNamesOf(review)].some((name) => hasGoneBack(review, name))) return [];
  const before = withoutTrial(current);
  const tried = new Set(withAllTried(current).trial?.set.map(({ value }) => value));
  const verdicts = new Map<string, Promise<string | null>>();
  const returning = new Map<string, { name: string; labels: string[] }>();
  for (const { fp, label } of after.members)
    for (const [name, value] of arrivingApps(before, after, fp)) {
      const held = valuesOf(before, fp).find((one) => one.name === name);
      if (held === undefined || tried.has(value)) continue;
      const digest = definitionIn(after, value)?.digest ?? '';
      const title = await verdicts.getOrInsertComputed(`${placeKey(held)} ${digest}`, () =>
        titleIfTakenBack(node, current, held, digest),
      );
      if (title !== null)
        returning.getOrInsertComputed(title, () => ({ name, labels: [] })).labels.push(label);
    }
  return [...returning].map(([title, { name, labels }]) => ({ name, title, labels: someOf(labels) }));
}

function hasGoneBack({ node, before }: Review, name: string): boolean {
  const app = appOfParam(name);
  if (app === null) return false;
  const entries = recordedEntries(node.store.releases.releaseLog(app) ?? { places: [] });
  const isMarked = before.returns?.some((mark) => mark.app === app);
  return isMarked || entries.some(({ standing }) => standing === 'taken-back');
}

/** `held`: the value that the members have now. */
async function titleIfTakenBack(node: DeployNode, current: Payload, held: Value, digest: string) {
  const app = appOfParam(held.name) ?? held.name;
  const { entries } = scopeReleasesAt((await recordedReleases(node, app)).releaseLog, app, current, held.on);
  const { standing } = entries.find((entry) => entry.digest === digest) ?? {};
  // Check `standing` too: a rollback's mark also lists later releases that this place never ran, such as a
  // release on staging.
  const isLeft =
    standing !== undefined &&
    standing !== 'unpromoted' &&
    leftFor(current, app, definitionIn(current, held.value)?.digest ?? '').includes(shortDigest(digest));
  if (standing !== 'taken-back' && !isLeft) return null;
  const release = (await releasesOf(node, app)).find((one) => one.digest === digest);
  return release === undefined ? null : `${releaseTitle(release)} of ${app}`;
}
