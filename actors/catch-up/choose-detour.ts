/** Finds the newest earlier state that a restored app has not failed with. The functions are pure. */
import {
  type AppDefinition,
  type AppParam,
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
  readonly failed: readonly FollowedState[];
  /** The verifier's answers by signed text; null for a refusal. */
  readonly verified: ReadonlyMap<string, AppDefinition | null>;
  readonly mayTry: (seq: number, state: FollowedState) => boolean;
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
export function chooseDetour(search: Search, span: VersionSpan): Choice {
  const { good, failed } = search;
  for (const [index, { seq }] of span.versions.entries()) {
    const found = stateAt(search, span.versions.slice(index), span.next === null);
    if (found === null) continue;
    if ('is' in found) return found;
    const { state, oldestSeq } = found;
    if (good !== null && isSameState(state, good)) return { is: 'none', isProven: span.gapSeq <= oldestSeq };
    if (search.mayTry(seq, state) && !failed.some((bad) => isSameState(state, bad)))
      return { is: 'detour', seq, state };
  }
  return span.next === null ? { is: 'none', isProven: span.gapSeq === 0 } : { is: 'unread' };
}

/** Compares only the params that `state` has. `other` may also have the values that were set on the machine. */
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
 * The state that the first of these versions gave the app; null if the app could not run then.
 *
 * An app keeps its definition when the next one is refused, and a value when the next one does not fit. So each part comes from the
 * newest version in which it is usable, or else from the last good state. `oldestSeq` is the oldest of those versions, or 0.
 */
function stateAt(
  search: Search,
  versions: readonly OwnVersion[],
  isComplete: boolean,
): { readonly state: FollowedState; readonly oldestSeq: number } | Unknown | null {
  const signed = definitionAt(search, versions);
  if (signed === null || 'is' in signed) return signed;
  const { definition } = signed;
  let oldestSeq = signed.seq;
  let lacksValue = false;
  const values: { [appParam: string]: string | null } = {};
  for (const param of definition?.params ?? []) {
    const followed = definition?.follow?.[param.name];
    if (followed === undefined) continue;
    const source = versions.find((version) => fits(param, version, followed));
    const value = source === undefined ? search.good?.values[param.name] : source.values.get(followed)?.value;
    values[param.name] = value ?? null;
    lacksValue ||= value == null && needsValue(param);
    oldestSeq = Math.min(oldestSeq, source?.seq ?? 0);
  }
  if (oldestSeq === 0 && !isComplete) return { is: 'unread' };
  return definition === undefined || lacksValue ? null : { state: { definition, values }, oldestSeq };
}

/** Null if the app was not assigned. */
function definitionAt(
  { definition, good, verified }: Search,
  versions: readonly OwnVersion[],
): { readonly definition: AppDefinition | undefined; readonly seq: number } | Unknown | null {
  if (definition.signed === undefined) return { definition, seq: Number.POSITIVE_INFINITY };
  for (const { seq, values } of versions) {
    const assigned = values.get(paramOfApp(definition.name));
    if (assigned?.kind !== 'app' || assigned.value === '') return null;
    const text = assigned.value;
    const known =
      [definition, good?.definition].find((one) => one?.signed?.value === text) ?? verified.get(text);
    if (known === undefined) return { is: 'unverified', text };
    if (known !== null) return { definition: known, seq };
  }
  return { definition: good?.definition, seq: 0 };
}

function fits(param: AppParam, { values }: OwnVersion, followed: string): boolean {
  const value = values.get(followed);
  return value === undefined ? !needsValue(param) : boundValueProblem(param, value) === null;
}

function needsValue({ required, default_value }: AppParam): boolean {
  return required && default_value === null;
}
