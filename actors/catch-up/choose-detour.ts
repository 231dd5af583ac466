/** Finds the newest earlier state that a restored app has not failed with. The functions are pure. */
import {
  type AppDefinition,
  type AppParam,
  appValueProblem,
  boundValueProblem,
  hasSameSignedContent,
} from '../../src/apps/rules/index.ts';
import { paramOfApp } from '../../src/protocol/index.ts';
import type { FollowedState } from './detours.ts';
import type { OwnVersion, VersionSpan } from './missed-versions.ts';

export interface Search {
  /** The app's present definition, with its mappings as `follow`. */
  readonly definition: AppDefinition;
  readonly good: FollowedState | null;
  /** The verifier's answers by signed text; null for a refusal. */
  readonly verified: ReadonlyMap<string, AppDefinition | null>;
  /** False for a version from after the restore, whose values wait for the app's window. */
  readonly mayHaveRun: (version: OwnVersion) => boolean;
  readonly isBad: (state: FollowedState) => boolean;
}

type Unknown =
  /** The answer depends on versions below the span. */
  { readonly is: 'unread' } | { readonly is: 'unverified'; readonly text: string };

export type Choice =
  | Unknown
  | { readonly is: 'detour'; readonly seq: number; readonly state: FollowedState }
  /** `isProven`: no version that could have a better state is lost. */
  | { readonly is: 'none'; readonly isProven: boolean };

// g[impl catch-up.detour]
export function chooseDetour(span: VersionSpan, search: Search): Choice {
  const { good } = search;
  for (const version of span.versions) {
    const { seq } = version;
    const found = stateAt(seq, span, search);
    if (found === null) continue;
    if ('is' in found) return found;
    const { state, oldestSeq } = found;
    if (good !== null && isSameState(state, good)) return { is: 'none', isProven: span.gapSeq <= oldestSeq };
    if (search.mayHaveRun(version) && !search.isBad(state)) return { is: 'detour', seq, state };
  }
  return span.next === null ? { is: 'none', isProven: span.gapSeq === 0 } : { is: 'unread' };
}

/** Compares only the params that `state` has. Extra params in `other`, such as those set on site, are ignored. */
export function isSameState(state: FollowedState, other: FollowedState): boolean {
  return (
    hasSameSignedContent(state.definition, other.definition) &&
    state.definition.params.every(
      ({ name, default_value }) =>
        state.values[name] === undefined ||
        (state.values[name] ?? default_value) === (other.values[name] ?? default_value),
    )
  );
}

/**
 * The state that the version `seq` gave the app; null if the app could not run then.
 *
 * A refused definition or an unfit value leaves the previous definition or value in force. So each part comes from the
 * newest version up to `seq` in which it is usable, or else from the last good state. No part goes back: if a newer version has the
 * part that already works, that part stays. `oldestSeq` is the oldest version that has supplied a part, or 0 if the span lacks one.
 */
function stateAt(
  seq: number,
  { versions, next }: VersionSpan,
  search: Search,
): { readonly state: FollowedState; readonly oldestSeq: number } | Unknown | null {
  const isEligible = (version: OwnVersion) => version.seq <= seq && search.mayHaveRun(version);
  const signed = definitionIn(versions, isEligible, search);
  if (signed === null || 'is' in signed) return signed;
  const { definition } = signed;
  let oldestSeq = signed.seq;
  let lacksValue = false;
  const values: { [appParam: string]: string | null } = {};
  for (const param of definition?.params ?? []) {
    const followed = definition?.follow?.[param.name];
    if (followed === undefined) continue;
    const good = search.good?.values[param.name];
    const valueIn = (version: OwnVersion) => version.values.get(followed)?.value;
    const isGood = (version: OwnVersion) => (valueIn(version) ?? param.default_value) === good;
    const source = versions.find(
      (version) => (isGood(version) || isEligible(version)) && fits(param, version, followed),
    );
    const value = (source === undefined ? lastGoodValue(param, search) : valueIn(source)) ?? null;
    values[param.name] = value;
    lacksValue ||= value === null && needsValue(param);
    oldestSeq = Math.min(oldestSeq, source?.seq ?? 0);
  }
  if (oldestSeq === 0 && next !== null) return { is: 'unread' };
  return definition === undefined || lacksValue ? null : { state: { definition, values }, oldestSeq };
}

/** Null if the app was not assigned. */
function definitionIn(
  versions: readonly OwnVersion[],
  isEligible: (version: OwnVersion) => boolean,
  { definition, good, verified }: Search,
): { readonly definition: AppDefinition | undefined; readonly seq: number } | Unknown | null {
  if (definition.signed === undefined) return { definition, seq: Number.POSITIVE_INFINITY };
  for (const version of versions) {
    const { seq, values } = version;
    const assigned = values.get(paramOfApp(definition.name));
    const text = assigned?.kind === 'app' ? assigned.value : '';
    if (good?.definition.signed?.value === text) return { definition: good.definition, seq };
    if (!isEligible(version)) continue;
    if (text === '') return null;
    const known = definition.signed.value === text ? definition : verified.get(text);
    if (known === undefined) return { is: 'unverified', text };
    if (known !== null) return { definition: known, seq };
  }
  return { definition: good?.definition, seq: 0 };
}

/** Null if the value does not fit this param, which may be of another definition. A secret never becomes a plain value. */
function lastGoodValue(param: AppParam, { good }: Search): string | null {
  const value = good?.values[param.name] ?? null;
  const wasSecret = good?.definition.params.some(({ name, secret }) => secret && name === param.name);
  return value === null || (wasSecret && !param.secret) || appValueProblem(param, value) !== null
    ? null
    : value;
}

function fits(param: AppParam, { values }: OwnVersion, followed: string): boolean {
  const value = values.get(followed);
  return value === undefined ? !needsValue(param) : boundValueProblem(param, value) === null;
}

function needsValue({ required, default_value }: AppParam): boolean {
  return required && default_value === null;
}
