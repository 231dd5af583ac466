/**
 * The requests that the leader can make to members: retry a change that failed or was undone, restart a
 * working app, or resume an app that is on hold.
 *
 * A request must be signed, must reach a member that is off for a month, and must survive a change of leader.
 * Payloads already do all of that, so a request is published in a version and stays in the later versions. A
 * request can only name an app, a level or a param. It cannot carry a value or a command.
 *
 * In the signed JSON the requests are nested inside the field `after`, in separate lists for retries,
 * restarts and resumes. That field normally names a version. If the payload has no `after` of its own, the
 * dummy version `noBase` is used to hold the requests.
 *
 * What must always hold: only this file knows where the requests are in the JSON. In the typed view of a
 * payload, they are in the field `retries`, and `after` only names a version.
 */

import { sha256Hex } from '../crypto/hash.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { isObject } from '../encoding/strict-json.ts';
import { parseTimestamp } from '../encoding/timestamp.ts';
import { readableValues } from '../levels/member-values.ts';
import { withOnly } from '../levels/narrowed.ts';
import { integerMax } from '../limits.ts';
import type { Json, JsonObject, Payload, Retry, RetryScope, Succession, VersionId } from '../types.ts';
import { isName, labelProblem } from './names.ts';

/**
 * A payload holds at most this many requests of each kind (retry, restart or resume). When there are more,
 * the oldest is dropped.
 */
export const retriesMax = 64;

/**
 * A placeholder for the payload's field `after`. That field normally names the version that was in force when
 * the leader last withdrew the grants of its standbys. Requests to retry, restart or resume are nested in the
 * same field, so a payload with requests needs an `after` even if it has no version to name.
 *
 * The placeholder is harmless. It is used only while the leader has never withdrawn a grant. During that time
 * `after.seq` is read only as an upper bound for a version number, and the placeholder has the highest
 * possible `seq`.
 */
const noBase: VersionId = { hash: '0'.repeat(64), seq: integerMax };
/**
 * A payload that names no real version in `after` uses a dummy version there (see `noBase`). This is the
 * dummy for a payload with rollback marks (`returns.ts`).
 */
const noBaseWithReturns: VersionId = { ...noBase, hash: 'f'.repeat(64) };
/**
 * A payload that names no real version in `after` uses a dummy version there (see `noBase`). This is the
 * dummy for a payload with requests to resume an app.
 */
const noBaseWithResumes: VersionId = { ...noBase, hash: 'e'.repeat(64) };

/**
 * The fields that are nested inside `after` in the signed JSON, although they are unrelated to the version
 * that `after` names.
 */
const guestFields = ['retries', 'restarts', 'resumes', 'displaced', 'returns'];

const requestKinds = ['retry', 'restart', 'resume'] as const;
export type RequestKind = (typeof requestKinds)[number];

export function requestKind({ restart, resume }: RetryScope): RequestKind {
  return restart ? 'restart' : resume ? 'resume' : 'retry';
}

// g[impl retry.field] g[impl resume.field]
/**
 * Builds the field `after` for a payload that has requests, a displaced trial or rollback marks (`returns`).
 *
 * Every release must serialise a stored version exactly as it was signed. So the rule for an empty `retries`
 * list can never change. The empty list is left out only if both of these hold:
 * - The payload has rollback marks or requests to resume.
 * - It has no requests to restart and no displaced trial.
 *
 * The dummy version `noBase` therefore always comes with a `retries` list.
 */
export function afterWithRetries(
  requests: readonly Retry[],
  after: VersionId | undefined,
  displaced: Json | undefined,
  returns: Json | undefined,
): Json {
  const listOf = (kind: RequestKind) =>
    requests.filter((one) => requestKind(one) === kind).map(({ restart: _a, resume: _b, ...entry }) => entry);
  const [retries, restarts, resumes] = [listOf('retry'), listOf('restart'), listOf('resume')];
  const hasOthers = returns !== undefined || resumes.length > 0;
  const needsRetries = !hasOthers || retries.length + restarts.length > 0 || displaced !== undefined;
  return {
    ...(after ?? (resumes.length > 0 ? noBaseWithResumes : hasOthers ? noBaseWithReturns : noBase)),
    ...(needsRetries && { retries }),
    ...(restarts.length > 0 && { restarts }),
    ...(resumes.length > 0 && { resumes }),
    ...(displaced !== undefined && { displaced }),
    ...(returns !== undefined && { returns }),
  };
}

/**
 * The reverse of `afterWithRetries`. Removes the requests, the displaced trial and the rollback marks from
 * the field `after`, which leaves only the id of a version. If that version is a dummy, the result has no
 * `after` at all.
 */
export function afterWithoutRetries(after: VersionId): Pick<Succession, 'after'> {
  if (!('retries' in after || 'resumes' in after || 'returns' in after)) return { after };
  const base = Object.fromEntries(Object.entries(after).filter(([name]) => !guestFields.includes(name)));
  const isPlaceholder = [noBase, noBaseWithReturns, noBaseWithResumes].some(({ hash }) => hash === base.hash);
  return isPlaceholder ? {} : { after: base as VersionId };
}

// g[impl retry.field]
/**
 * Reads a payload's requests to retry, restart or resume apps. Returns undefined if it has none. Returns null
 * if this release cannot read one of the lists, in which case all requests in the payload are ignored.
 */
export function readRetries({ after }: JsonObject): readonly Retry[] | null | undefined {
  if (!isObject(after) || (after.retries === undefined && after.resumes === undefined)) return undefined;
  const { retries = [], restarts = [], resumes = [] } = after;
  if (!isListOf(retries, isRetry) || !isListOf(restarts, isRestart) || !isListOf(resumes, isResume))
    return null;
  const requests = [
    ...retries,
    ...restarts.map((request) => ({ ...request, restart: true as const })),
    ...resumes.map((request) => ({ ...request, resume: true as const })),
  ];
  return requests.length === 0 ? undefined : requests;
}

function isListOf(list: Json, isRequest: (entry: Json) => boolean): list is readonly Retry[] {
  return Array.isArray(list) && list.length <= retriesMax && list.every(isRequest);
}

// g[impl restart.field]
function isRestart(entry: Json): boolean {
  if (!isObject(entry)) return false;
  const { group = '', ...request } = entry;
  return (
    typeof group === 'string' &&
    'app' in request &&
    'on' in request &&
    !('param' in request) &&
    isRetry(request)
  );
}

function isResume(entry: Json): boolean {
  if (!isObject(entry)) return false;
  const { clocks = {}, ...request } = entry;
  return isObject(clocks) && Object.values(clocks).every(Number.isSafeInteger) && isRestart(request);
}

function isRetry(entry: Json): entry is Retry {
  if (!isObject(entry)) return false;
  const { seq, at, app, on, param, ...others } = entry;
  return (
    Object.keys(others).length === 0 &&
    Number.isSafeInteger(seq) &&
    typeof at === 'string' &&
    parseTimestamp(at) !== null &&
    [app, param].every((name) => name === undefined || isName(name)) &&
    (on === undefined || (typeof on === 'string' && labelProblem(on) === null))
  );
}

// g[impl retry.kept]
/**
 * Adds a retry, restart or resume request to the payload. Earlier requests of the same kind are dropped if
 * the new request covers them. For example, a retry of all apps replaces a retry of one app.
 */
export function withRetry(payload: Payload, retry: Retry): Payload {
  const others = (payload.retries ?? []).filter((earlier) => !covers(retry, earlier));
  const group = requestKind(retry) !== 'retry' && groupDigest(payload, retry.on);
  const all = [...others, { ...retry, ...(group && { group }) }];
  const newest = (kind: RequestKind) => all.filter((one) => requestKind(one) === kind).slice(-retriesMax);
  return { ...payload, retries: requestKinds.flatMap(newest) };
}

/** Returns a short digest of the members of the group `on`, or undefined if `on` is not a group. */
export function groupDigest({ groups }: Payload, on: string | undefined): string | undefined {
  const members = groups?.find(({ name }) => name === on)?.members;
  return members && sha256Hex(utf8Bytes(members.join())).slice(0, 8);
}

function covers(later: RetryScope, earlier: RetryScope): boolean {
  const { app, on, param } = later;
  if (requestKind(later) !== requestKind(earlier)) return false;
  if (param !== undefined) return param === earlier.param && on === earlier.on;
  return (app === undefined || app === earlier.app) && (on === undefined || on === earlier.on);
}

export function clockKey(fingerprint: string): string {
  return fingerprint.slice(0, 12);
}

/** Returns the time at which a request was published, converted to the given member's clock. */
export function askedAtMs({ at, clocks }: Retry, fingerprint: string): number {
  return (parseTimestamp(at) ?? 0) + (clocks?.[clockKey(fingerprint)] ?? 0) * 1_000;
}

/**
 * Returns the retry, restart or resume request that is new in this version, if any. Requests carried over
 * from earlier versions do not count.
 */
export function retryOf({ retries, seq, created_at }: Payload): Retry | undefined {
  return retries?.find((retry) => retry.seq === seq && retry.at === created_at);
}

/**
 * Returns a request's id. The id includes the date, because a leader that was restored from a backup may use
 * a version number twice.
 */
export function retryId({ seq, at }: Retry): string {
  return `${seq} ${at}`;
}

// g[impl retry.scope]
/**
 * Returns a function that tells whether a retry, restart or resume request applies to a member. A request may
 * name a param and a level (`on`). It then applies to the members that get that param's value from that
 * level.
 */
export function askedBy({ on, param }: RetryScope, payload: Payload): (fingerprint: string) => boolean {
  if (param === undefined) {
    const group = new Set(payload.groups?.find(({ name }) => name === on)?.members);
    return (fp) => on === undefined || on === fp || group.has(fp);
  }
  const narrowed = withOnly(payload, new Set([param]));
  return (fp) => {
    const value = readableValues(narrowed, fp).get(param);
    return value !== undefined && value.on === on;
  };
}

/**
 * Describes the scope of a request, for use after the word "retry". Examples are `shop on clinic-7` and `all
 * apps on north`.
 */
export function describeRetry({ app, on, param }: RetryScope, { members }: Pick<Payload, 'members'>): string {
  const what = param === undefined ? (app ?? 'all apps') : `the value of ${param}`;
  return on === undefined ? what : `${what} on ${members.find(({ fp }) => fp === on)?.label ?? on}`;
}
