/**
 * The leader's requests to members: retry a change that failed or was undone, restart a working app, or
 * resume an app that is on hold.
 *
 * A request has to be signed, reach a member that is off for a month, and survive a change of leader.
 * Payloads already do all of that, so a request is published as a version and stays in the later versions. It
 * can only name an app, a level or a param, and so cannot carry a value or a command.
 *
 * In the signed JSON the requests are nested inside the object `after`, in separate lists for retries,
 * restarts and resumes. A payload that has no real `after` gets the dummy version `noBase` there.
 *
 * What must always hold: only this file knows where the requests are in the JSON. The typed view has the
 * field `retries`, and its `after` names only a version.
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

/** Requests of each kind in one payload. Beyond this number the oldest request is dropped. */
export const retriesMax = 64;

/**
 * Requests are nested in the field `after`, so a payload that has no real `after` gets this dummy version
 * there. It is harmless: unless the leader has raised `issue`, `after` serves only as an upper bound on a
 * version number, and this number is the highest possible.
 */
const noBase: VersionId = { hash: '0'.repeat(64), seq: integerMax };
/**
 * The dummy version that replaces `noBase` in the signed JSON when the payload has rollback marks
 * (`returns.ts`).
 */
const noBaseWithReturns: VersionId = { ...noBase, hash: 'f'.repeat(64) };
/** The placeholder that the signed form has instead of `noBase` when the payload has requests to resume. */
const noBaseWithResumes: VersionId = { ...noBase, hash: 'e'.repeat(64) };

/**
 * Fields that are nested inside `after` in the signed JSON, but have nothing to do with the version that
 * `after` identifies.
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
 * Every release must serialise a stored version exactly as it was signed, so these rules can never change:
 * - The dummy version `noBase` always comes with a `retries` list.
 * - If there are returns or resumes, an empty `retries` list is left out, unless there are also restarts or a
 *   displaced trial.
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
 * Strips the field `after` down to the version that it identifies, by removing the requests, the displaced
 * trial and the rollback marks. If that version is only a dummy, the result has no `after`.
 */
export function afterWithoutRetries(after: VersionId): Pick<Succession, 'after'> {
  if (!('retries' in after || 'resumes' in after || 'returns' in after)) return { after };
  const base = Object.fromEntries(Object.entries(after).filter(([name]) => !guestFields.includes(name)));
  const isPlaceholder = [noBase, noBaseWithReturns, noBaseWithResumes].some(({ hash }) => hash === base.hash);
  return isPlaceholder ? {} : { after: base as VersionId };
}

// g[impl retry.field]
/**
 * Reads a payload's requests, or returns undefined if it has none. Returns null if this program cannot read
 * one of the lists, and the payload then requests nothing.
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
 * the new one's scope includes theirs.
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

/** When a request was published, by the clock of this member. */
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

/** Returns a request's id. It includes the date, because a restored leader may use a version number twice. */
export function retryId({ seq, at }: Retry): string {
  return `${seq} ${at}`;
}

// g[impl retry.scope]
/**
 * Returns a function that tells whether a request is meant for a member. A request for a param is meant for
 * the members that get its value from the level `on`.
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

/** Describes a request in words that follow "retry", such as `shop on clinic-7` or `all apps on north`. */
export function describeRetry({ app, on, param }: RetryScope, { members }: Pick<Payload, 'members'>): string {
  const what = param === undefined ? (app ?? 'all apps') : `the value of ${param}`;
  return on === undefined ? what : `${what} on ${members.find(({ fp }) => fp === on)?.label ?? on}`;
}
