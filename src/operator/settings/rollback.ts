/**
 * Takes one app at one place back to an earlier release: a revert of one value, to a version that the leader chooses.
 *
 * The choice needs no record of earlier rollbacks. Walking back through the history, a release counts only if it is older than every
 * release that followed it at that place. This skips each release that a rollback, an undo or a revert has replaced.
 */

import { setImmediate } from 'node:timers/promises';
import {
  allValues,
  appOfParam,
  appValues,
  ctlStep,
  definitionIn,
  guarded,
  isFingerprint,
  labelWord,
  type Objections,
  paramOfApp,
  placeKey,
  placeOf,
  refusalOf,
  refuseField,
  refuseWithSteps,
  say,
  someOf,
  withoutTrial,
} from '../../protocol/index.ts';
import type { Payload, Place, Refusal, Result, Value } from '../../protocol/types.ts';
import { didYouMean, releaseName, releaseTitle } from '../../text/index.ts';
import { type Caller, namingTheLeader } from '../change.ts';
import type { ParamsOf } from '../contract/methods.ts';
import type { RolledBack } from '../contract/results.ts';
import type { CompleteControl } from '../control.ts';
import { type Refused, refuse } from '../errors.ts';
import type { Release } from '../fleet-control.ts';
import { defaultPlace } from './default-place.ts';
import { withKeptValues } from './kept-values.ts';
import { Names } from './names.ts';
import type { TryOptions } from './plan-trial.ts';
import { publishSettings } from './publish.ts';
import { renameBetween } from './rename-group.ts';
import { versionsOf } from './revert.ts';
import { untrustedDefinitions } from './revert-warnings.ts';
import { refuseTried } from './trial.ts';
import { namedMember, sourceOf, valuesOn } from './views.ts';

type RollbackRequest = ParamsOf<'/grove/rollback'>;

interface Search {
  readonly control: CompleteControl;
  readonly held: Payload;
  readonly app: string;
  readonly place: Place;
  readonly releases: readonly Release[];
}

/** A release with its signed text. */
interface Target {
  readonly release: Release;
  readonly value: string;
  /** The last version in which the release worked at the place. */
  readonly workedSeq?: number;
}

// i[impl release.rollback]
export async function rollBack(call: Caller, request: RollbackRequest): Promise<Result<RolledBack, Refusal>> {
  const search = await searchFor(call, request);
  if (!search.ok) return search;
  const { control, held, app, place } = search.value;
  const target = await (request.to === undefined ? previous(search.value) : named(search.value, request.to));
  if (!target.ok) return target;
  const { release, value } = target.value;
  const set = [{ ...place, kind: 'app' as const, value }];
  const objections = await refuseFailedReleases(control, held, set, request);
  const published = await publishSettings(
    call,
    held,
    { edit: { set, derivedFrom: 'history' }, secretValues: [], objections },
    {
      ...request,
      // Two colleagues who roll back at the same moment must not go back by two releases.
      expect_seq: request.expect_seq ?? held.seq,
      message: request.message ?? `Roll ${app} back to ${releaseName(release)}`,
    },
  );
  if (!published.ok) return published;
  const findings = [...(published.value.findings ?? []), ...untrustedDefinitions(control, held, set)];
  const replaced = inForce(search.value, held)?.release;
  return {
    ok: true,
    value: {
      ...withKeptValues(published.value, held, place),
      ...(findings.length > 0 && { findings }),
      release,
      ...(replaced && { replaced }),
      place: sourceOf(held, place),
    },
  };
}

async function searchFor(call: Caller, request: RollbackRequest): Promise<Result<Search, Refusal>> {
  const { control } = call;
  const { app } = request;
  const version = control.version();
  if (!version.ok) return version;
  const held = version.value;
  if (held.leader_fp !== control.ownFingerprint)
    return { ok: false, reason: namingTheLeader(call, refusalOf('not-leader', held.leader_fp).reason) };
  const tried = refuseTried(held, ({ name }) => name === paramOfApp(app));
  if (tried !== null) return tried;
  const releases = await control.releases(app);
  if (releases.length === 0) {
    const apps = appValues(held).flatMap(({ name }) => appOfParam(name) ?? []);
    const hint = didYouMean(app, [...new Set(apps)]) ?? 'see `apps fleet`';
    return refuse('not_found', `the history has no release of ${app}: ${hint}`);
  }
  const level = levelOf(held, request);
  if (!level.ok) return level;
  const place = placeOf({ name: paramOfApp(app), on: level.value.on });
  return { ok: true, value: { control, held, app, place, releases } };
}

function levelOf(held: Payload, { app, on, on_all }: RollbackRequest): Result<Pick<Place, 'on'>, Refusal> {
  if (on !== undefined && on_all) return refuseField('on_all', 'not together with on');
  if (on !== undefined || on_all) return new Names(held).level(on);
  const values = allValues(held).filter(({ name }) => name === paramOfApp(app));
  return defaultPlace(values, (places) =>
    places.length === 0
      ? `${app} is not set anywhere`
      : `${app} is set for ${someOf(places.map((one) => levelText(held, one)))}`,
  );
}

async function previous(search: Search): Promise<Result<Target, Refusal>> {
  const { held, app, place } = search;
  let oldest = inForce(search, held)?.release;
  let reachedSeq = held.seq;
  const seen = new Set([oldest]);
  for await (const { seq, target } of walkBack(search)) {
    reachedSeq = seq;
    if (target === undefined || seen.has(target.release)) continue;
    seen.add(target.release);
    if (oldest !== undefined && !(await isOlder(search, target.release, oldest))) continue;
    if (!target.release.failed) return { ok: true, value: target };
    oldest = target.release;
  }
  const level = levelText(held, place);
  return offerChoice(
    search,
    reachedSeq === 1
      ? `the history has no earlier good release of ${app} for ${level}`
      : `this leader lacks version ${reachedSeq - 1}, so it cannot tell which release of ${app} ${level} had before`,
  );
}

/** Two releases can date from one version, as after a gap in the history. Their order in the history of the place then decides. */
async function isOlder(search: Search, release: Release, other: Release): Promise<boolean> {
  if (release.since_seq !== other.since_seq) return release.since_seq < other.since_seq;
  let first = other;
  for await (const { target } of walkBack(search))
    if (target?.release === release || target?.release === other) first = target.release;
  return first === release;
}

async function named(search: Search, to: number | string): Promise<Result<Target, Refusal>> {
  const meant = meantBy(search, to);
  if (meant === undefined) return offerChoice(search, `the history has no release ${to} of ${search.app}`);
  // A definition may have been signed again since, with the key that this place trusts.
  for await (const { seq, target } of walkBack(search)) {
    if (target?.release === meant.release) return { ok: true, value: target };
    if (seq <= meant.release.since_seq) break;
  }
  return { ok: true, value: meant };
}

/** A version that published no release of the app, or several, stands for the one that it has at the place. */
function meantBy(search: Search, to: number | string): Target | undefined {
  const isDigest = typeof to === 'string';
  const fitting = search.releases.filter(({ seq, digest }) =>
    isDigest ? digest.startsWith(to) : seq === to,
  );
  const seq = isDigest ? fitting[0]?.since_seq : to;
  const version = seq === undefined ? null : search.control.version(seq);
  if (!version?.ok) return undefined;
  const payload = version.value;
  if (fitting.length === 0) return inForce(search, payload);
  if (fitting.length > 1) {
    const tried = payload.trial?.set.find((value) => placeKey(value) === placeKey(search.place));
    return tried ? targetOf(search, payload, tried) : inForce(search, payload);
  }
  return appValues(payload)
    .map((value) => targetOf(search, payload, value))
    .find((target) => target?.release === fitting[0]);
}

/** The release at the place in each version, from the one in force down to a gap or the first version. */
async function* walkBack(search: Search) {
  let [payload, { on }] = [search.held, search.place];
  while (true) {
    yield { seq: payload.seq, target: inForce(search, payload, on) };
    // Reading a version of a large grove takes ten milliseconds.
    await setImmediate();
    const earlier = search.control.version(payload.seq - 1);
    if (!earlier.ok) return;
    on &&= formerLevel(earlier.value, payload, on);
    payload = earlier.value;
  }
}

/** A place keeps its past when its group is renamed, or its machine is replaced. */
function formerLevel(earlier: Payload, later: Payload, on: string): string {
  if (isFingerprint(on))
    return [...versionsOf(earlier, later).successors].find(([, successor]) => successor === on)?.[0] ?? on;
  const renamed = renameBetween(earlier, later);
  return renamed?.to === on ? renamed.from : on;
}

/** A place without a value of its own has the release that it inherits. A tried value is not in force. */
function inForce(search: Search, payload: Payload, on = search.place.on): Target | undefined {
  const values = on === undefined ? payload.params : valuesOn(withoutTrial(payload), on);
  const value = values.find(({ name }) => name === search.place.name);
  return value && targetOf(search, payload, value);
}

function targetOf(
  { releases }: Pick<Search, 'releases'>,
  payload: Payload,
  { value }: Value,
): Target | undefined {
  const digest = definitionIn(payload, value)?.digest;
  const release = releases.find((one) => one.digest === digest);
  return release && { release, value };
}

function offerChoice({ held, app, place }: Search, why: string): Refused {
  const rollback = ctlStep('apps rollback', app, '--to', 'N', ...levelArguments(held, place));
  return refuseWithSteps(
    'not_found',
    say`${why}. Choose a release from ${ctlStep('grove history', app)}, and run ${rollback}`,
  );
}

// i[impl release.failed]
/** The guard for each failed release among the values that an undo or a rollback puts back. A trial may try any release. */
export async function refuseFailedReleases(
  control: CompleteControl,
  held: Payload,
  restored: readonly Value[],
  { try_on }: TryOptions,
): Promise<Objections> {
  const objections: Refused[] = [];
  for (const value of try_on === undefined ? restored : []) {
    const app = value.kind === 'app' ? appOfParam(value.name) : null;
    if (app === null) continue;
    const release = targetOf({ releases: await control.releases(app) }, held, value)?.release;
    if (!release?.failed) continue;
    const failures = `${releaseTitle(release)} of ${app} has failed before`;
    const wayBack = ctlStep('apps rollback', app, ...levelArguments(held, value));
    objections.push(guarded('failed-value', { failures, wayBack }, { name: value.name }));
  }
  return objections;
}

function levelText(held: Payload, { on }: Place): string {
  if (on === undefined) return 'the grove';
  return isFingerprint(on) ? `the member ${namedMember(held, on).label}` : `the group ${on}`;
}

function levelArguments(held: Payload, { on }: Place) {
  if (on === undefined) return ['--on-all'];
  return ['--on', isFingerprint(on) ? namedMember(held, on) : labelWord(on, 'GROUP')];
}
