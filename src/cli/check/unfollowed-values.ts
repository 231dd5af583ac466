/**
 * The values of a params file that none of its apps follows. A local app may follow such a value, so the
 * value is an error only when an app of the file has an unfollowed param of that name. A similar name proves
 * nothing: `https-proxy` is no misspelt `http-proxy`.
 */
import { followedBy } from '../../deploy/apps/index.ts';
import type { AppDefinition, Finding } from '../../deploy/apps/rules/index.ts';
import { allValues, byPlace, describePlaces, placeKey, readableValues } from '../../node/protocol/index.ts';
import type { Value } from '../../node/protocol/types.ts';
import { didYouMeanInstead, editDistance, nearestNames } from '../../support/text/index.ts';
import { definitionsIn, type FileGrove } from './file-grove.ts';

export interface Remarks {
  readonly findings: readonly Finding[];
  readonly notes: readonly string[];
}

/** `known`: the other findings, which may name the same mistake from the side of the app. */
export function unfollowedValues(grove: FileGrove, known: readonly Finding[]): Remarks {
  const { payload } = grove;
  const definitions = definitionsIn(payload);
  const followed = definitions.flatMap(({ follow = {}, window = [] }) =>
    Object.values(follow).concat(window),
  );
  const namedBy = (wanted: Finding['code']) =>
    known.flatMap(({ code, name = '' }) => (code === wanted ? [name] : []));
  const values = allValues(payload).filter(({ kind }) => kind !== 'app');
  const present = byPlace(values);
  const mayReachApp = reachIn(grove);
  const findings: Finding[] = [];
  const notes: string[] = [];
  for (const name of new Set(values.map((value) => value.name))) {
    if (namedBy('no-follow').includes(name)) continue;
    const places = values.filter((value) => value.name === name);
    const forgotten = definitions.flatMap((definition) => forgottenFollows(definition, name));
    if (followed.includes(name)) {
      notes.push(...forgotten.map(({ message }) => message));
      const unread = places.filter((value) => !mayReachApp(value));
      if (unread.length > 0)
        notes.push(
          `no app follows ${describePlaces(payload, unread)}: the file assigns none there that does`,
        );
      continue;
    }
    const text = `no app of the file follows ${describePlaces(payload, places)}`;
    // `db-host` beside `db-port` on the same levels is a param of its own, and no misspelt override.
    const isSibling = (other: string) =>
      places.every((place) => present.has(placeKey({ ...place, name: other }))) &&
      editDistance(name.toLowerCase(), other.toLowerCase()) > 1;
    const candidates = nearestNames(name, followed).filter((other) => !isSibling(other));
    const slip = didYouMeanInstead(name, candidates);
    if (forgotten.length > 0) findings.push(...forgotten);
    else if (slip === null || didYouMeanInstead(name, namedBy('unknown-name')) !== null) notes.push(text);
    else notes.push(`${text}: ${slip}`);
  }
  return { findings, notes };
}

function forgottenFollows(
  { name: app, params, follow = {} }: AppDefinition,
  name: string,
): readonly Finding[] {
  if (Object.values(follow).includes(name)) return [];
  const isMeant = (own: string) =>
    [own, `${app}-${own}`].some((one) => one.toLowerCase() === name.toLowerCase());
  return params
    .filter((param) => !Object.hasOwn(follow, param.name) && isMeant(param.name))
    .map(({ name: own }) => ({
      code: 'no-follow',
      app,
      name,
      message: `${app}: ${own} follows nothing, and so does not get the value of ${name}: did you mean \`follow: {${own}: ${name}}\`?`,
    }));
}

/**
 * Whether a member with this value may have an app that follows it. A token may have put any member into any
 * of its groups.
 */
function reachIn({ payload, tokenGroups }: FileGrove): (value: Value) => boolean {
  const apps = { ...payload, values: (payload.values ?? []).filter(({ kind }) => kind === 'app') };
  const follows = (fp: string, name: string) =>
    [...readableValues(apps, fp).values()].some(
      ({ kind, value }) => kind === 'app' && followedBy(value).includes(name),
    );
  const standIns = [...tokenGroups.values()].map(({ fp }) => fp);
  return ({ name, on }) => {
    if (on === undefined || tokenGroups.has(on)) return true;
    const members = payload.groups?.find((group) => group.name === on)?.members ?? [on];
    return members.length === 0 || [...standIns, ...members].some((fp) => follows(fp, name));
  };
}
