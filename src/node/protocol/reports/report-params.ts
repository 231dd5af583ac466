/**
 * Encodes which grove params a member's apps follow. To save room, a report identifies a param by a
 * five-character digest of its name. The attachment `params` lists these digests for each app. That
 * attachment changes only when an app's definition changes, or when an app starts or stops following a param.
 */
import { encodeBase64url } from '../encoding/base64.ts';
import { isObject } from '../encoding/strict-json.ts';
import { isSealed, oneValueByName } from '../levels/places.ts';
import { memoized } from '../memoized.ts';
import type { Json, Payload, Value } from '../types.ts';
import { attachmentReader, type ReportFields, slicesOf } from './report-attachments.ts';

export const digestCharacters = 5;

/** The params that a member's apps follow. Each list is a string of digests without separators. */
export interface FollowedParams {
  readonly byApp: ReadonlyMap<string, string>;
  readonly follows: string;
  /** The params that an app with a health check follows. */
  readonly checked: string;
  /** The grove params that are mapped to a required param of an app. */
  readonly required: string;
}

/**
 * The attachment `params` has a field `uses`, with one digit for each param. The digit is a bit mask that
 * says whether the param is in the list `checked`, the list `required`, or both.
 */
const useBits = { checked: 1, required: 2 };

// g[impl report.attachments]
/**
 * Builds the attachment `params`. Writing out the lists `follows`, `checked` and `required` would repeat the
 * digests that are already listed for each app. So the attachment has the field `uses` instead, with one
 * digit for each param that says which lists it is in.
 */
export function paramsAttachment({ byApp, follows, ...lists }: FollowedParams): ReportFields {
  // Sort the apps by name. In `byApp`, the apps in trouble come first. With that order, the attachment would
  // change whenever an app fails.
  const apps = Object.fromEntries([...byApp].sort(([left], [right]) => (left < right ? -1 : 1)));
  const ofApps = digestsIn(Object.values(apps).join(''));
  const others = [...digestsIn(follows)].filter((digest) => !ofApps.has(digest));
  const [checked, required] = [digestsIn(lists.checked), digestsIn(lists.required)];
  const uses = [...ofApps, ...others]
    .sort()
    .map((one) => (checked.has(one) ? useBits.checked : 0) | (required.has(one) ? useBits.required : 0));
  return { apps, others: others.join(''), uses: uses.join('') };
}

export const attachedParams = attachmentReader('params', readParams);

export function readParams({ apps, others, uses }: ReportFields): FollowedParams | null {
  if (!isObject(apps) || !isDigests(others) || typeof uses !== 'string') return null;
  const byApp = new Map<string, string>();
  for (const [app, digests] of Object.entries(apps)) {
    if (!isDigests(digests)) return null;
    byApp.set(app, digests);
  }
  const all = [...digestsIn([...byApp.values(), others].join(''))].sort();
  const having = (bit: number) => all.filter((_, index) => Number(uses[index]) & bit).join('');
  return {
    byApp,
    follows: all.join(''),
    checked: having(useBits.checked),
    required: having(useBits.required),
  };
}

/** Whether a report lists the param `name`. A report lists params by short hashes of their names. */
export function listsName(digests: string, name: string): boolean {
  return listsDigest(digests, nameDigest(name));
}

export function listsDigest(digests: string, digest: string): boolean {
  for (let at = digests.indexOf(digest); at !== -1; at = digests.indexOf(digest, at + 1))
    if (at % digestCharacters === 0) return true;
  return false;
}

// g[impl trial.patterns]
/**
 * A report can list a param by its name, or by a pattern that matches the name, such as `flag-*`. This
 * returns all such forms for one param. Patterns for secrets have a form of their own, so `value` is needed
 * to tell a secret from a plain param. Without `value`, the param counts as plain. If the param is a signed
 * app, only its name is returned, because patterns never match signed apps.
 */
export function listedForms(name: string, value: Value | undefined): readonly string[] {
  if (value?.kind === 'app') return [name];
  const patterns = Array.from(name, (_letter, index) => `${name.slice(0, index + 1)}*`);
  // A program that embeds a node can watch only patterns that end in `-*`, so only those can match a plain
  // param. A secret can be matched by more patterns. For example, a program watches `db-*`, but was granted
  // only the secrets `db-pass*`. Its report then lists the narrower pattern `db-pass*`. In such a pattern,
  // the `*` may come anywhere after a dash.
  return value !== undefined && isSealed(value)
    ? [name, ...patterns.filter((pattern) => pattern.includes('-')).map(patternWithSecrets)]
    : [name, ...patterns.filter((pattern) => pattern.endsWith('-*'))];
}

/**
 * Returns `listedForms` for a param that a change touches. The forms depend on the param's kind: plain,
 * secret or signed app. If the change removes the param, the kind is taken from the payload `before` the
 * change.
 */
export function listedFormsIn(name: string, after: Payload, before = after): readonly string[] {
  return listedForms(name, knownValues(after).get(name) ?? knownValues(before).get(name));
}

const knownValues = memoized(oneValueByName);

/**
 * A program that embeds a node can watch a pattern of names, such as `flag-*`. If it also receives the
 * secrets that match, its report lists the pattern in the form that this function returns.
 */
export function patternWithSecrets(pattern: string): string {
  return `secret:${pattern}`;
}

export function digestsIn(digests: string): ReadonlySet<string> {
  return new Set(slicesOf(digests, digestCharacters));
}

export function isDigests(value: Json | undefined): value is string {
  return typeof value === 'string' && value.length % digestCharacters === 0;
}

export function nameDigests(names: readonly string[] = []): string {
  return names.map(nameDigest).join('');
}

/**
 * Returns the upper 30 bits of the name's FNV-1a hash, in base64url. A report has room for about 250 such
 * digests, but for only 20 long names.
 */
export function nameDigest(name: string): string {
  let hash = 0x81_1c_9d_c5;
  for (let index = 0; index < name.length; index += 1)
    hash = Math.imul(hash ^ name.charCodeAt(index), 0x01_00_01_93);
  return encodeBase64url(Uint8Array.of(hash >>> 24, hash >>> 16, hash >>> 8, hash)).slice(0, 5);
}
