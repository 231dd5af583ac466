/** Which signed apps a payload assigns to which member. */
import type { Payload, Value } from '../types.ts';
import { likenessIn, valuesOf } from './member-values.ts';
import { narrowedTo } from './narrowed.ts';

const isApp = ({ kind }: Value) => kind === 'app';

/** Also true for an empty value, whose kind keeps an older program from leading. */
export function usesApps({ params, values = [], trial }: Payload): boolean {
  return params.some(isApp) || values.some(isApp) || trial?.set.some(isApp) === true;
}

/** The values of the kind `app` on all levels and in the trial. */
export function appValues({ params, values = [], trial }: Payload): readonly Value[] {
  return [params, values, trial?.set ?? []].flatMap((level) => level.filter(isApp));
}

/** Signed definitions by the names of their params. */
export type AssignedApps = ReadonlyMap<string, string>;

/** By payload, which never changes: the members are judged far more often than a payload is published. */
const lookups = new WeakMap<Payload, (fingerprint: string) => AssignedApps>();

/** An empty value exempts a member, and is left out. */
export function assignedApps(payload: Payload, fingerprint: string): AssignedApps {
  const lookup = lookups.get(payload) ?? lookupIn(payload);
  lookups.set(payload, lookup);
  return lookup(fingerprint);
}

const noApps: AssignedApps = new Map();

function lookupIn(payload: Payload): (fingerprint: string) => AssignedApps {
  if (!usesApps(payload)) return () => noApps;
  const narrowed = narrowedTo(payload, new Set(appValues(payload).map(({ name }) => name)));
  const likenessOf = likenessIn(payload);
  const byLikeness = new Map<string, AssignedApps>();
  const appsOf = (fp: string) =>
    valuesOf(narrowed(fp), fp).filter((value) => isApp(value) && value.value !== '');
  return (fp) => {
    const likeness = likenessOf(fp);
    const apps = byLikeness.get(likeness) ?? new Map(appsOf(fp).map(({ name, value }) => [name, value]));
    byLikeness.set(likeness, apps);
    return apps;
  };
}

/** The definitions that are new or changed for a member. */
export function arrivingApps(before: Payload, after: Payload, fingerprint: string): AssignedApps {
  const earlier = assignedApps(before, fingerprint);
  return new Map(
    [...assignedApps(after, fingerprint)].filter(([name, value]) => earlier.get(name) !== value),
  );
}

/**
 * Whether a member will follow a param once it runs these apps. No report can say so before the apps arrive, and these
 * rules parse no definition. So a name counts when it stands after a colon, as it does under `follow`.
 */
export function willFollow(
  apps: Iterable<readonly [param: string, definition: string]>,
  name: string,
): boolean {
  return [...apps].some(
    ([param, definition]) =>
      param === name || new RegExp(`:\\s*["']?${name}["']?[ \\t]*[\\n,}#]`).test(definition),
  );
}
