/**
 * Asks members to try again what they undid or failed: by `retry`, and by `set` of a value that they have
 * undone. `restart` and `apps resume` travel the same way.
 */

import { type ChangeOptions, change, namingTheLeader, numbered } from '../../../node/operator/change.ts';
import { type NamedMember, Names, wantedVersion } from '../../../node/operator/index.ts';
import {
  allValues,
  describeRetry,
  guarded,
  guardTable,
  isSameValue,
  type Objections,
  type Refused,
  refuse,
} from '../../../node/protocol/index.ts';
import type { Payload, Place, Refusal, Result, RetryScope, Value } from '../../../node/protocol/types.ts';
import { didYouMean, naturalOrder } from '../../../support/text/index.ts';
import type { DeployCaller } from '../../method.ts';
import type { RetriedMembers } from '../contract/change-results.ts';
import type { Published, Restarted, Resumed, Retried } from '../contract/publish-results.ts';
import { askedMembers, retriedMembers } from '../fleet/asked-members.ts';
import { readFleet } from '../fleet/read-fleet.ts';
import { type PublishOptions, withNotes } from '../publish/publish.ts';
import { someOfTexts } from '../review/change-effects.ts';

type RetryRequest = ChangeOptions & { readonly app?: string | undefined; readonly on?: string | undefined };
type AppRequest = ChangeOptions & { readonly app: string; readonly on: string };

/**
 * Publishes the request even if no report shows a failure, because a report may be on its way or its member
 * off.
 */
export async function retryApps(
  call: DeployCaller,
  { app, on, ...options }: RetryRequest,
): Promise<Result<Retried, Refusal>> {
  const current = wantedVersion(call.node);
  if (!current.ok) return current;
  const level = new Names(current.value).level(on);
  if (!level.ok) return level;
  const unknown = app === undefined ? null : await unknownApp(call, app);
  const scope = { ...(app !== undefined && { app }), ...level.value };
  const members = await retriedMembers(call.node, scope);
  return publishRetry(call, current.value, scope, members, options, [
    unknown && guarded('unknown-app', unknown),
  ]);
}

/**
 * Publishes the request also for members whose app does not work by their last report: each member decides.
 */
export async function restartApp(
  call: DeployCaller,
  request: AppRequest,
): Promise<Result<Restarted, Refusal>> {
  const published = await publishForApp(call, request, { restart: true });
  if (!published.ok) return published;
  const { app } = request;
  const { skipped, off = [] } = published.value.members;
  const notes = sentence(
    skipped,
    (labels) =>
      `Not restarted, because the app does not work or is held: ${labels}. See \`seedling-ctl apps fleet ${app}\`, which says where a retry helps.`,
  ).concat(
    sentence(
      off,
      (labels) =>
        `${labels} ${off.length === 1 ? 'is' : 'are'} off. A member restarts ${app} when it is back, and after a boot only in the app's window, if it has one.`,
    ),
  );
  return answer(published.value, { restart: published.value.members }, notes);
}

/**
 * Publishes the request also for members whose last report shows no hold, because that report may be
 * outdated.
 */
export async function resumeApp(call: DeployCaller, request: AppRequest): Promise<Result<Resumed, Refusal>> {
  const published = await publishForApp(call, request, { resume: true });
  if (!published.ok) return published;
  const { members } = published.value;
  const notes = [
    ...sentence(members.skipped, (labels) => `No hold of ${request.app} is reported by ${labels}.`),
    ...sentence(members.off ?? [], (labels) => `The hold ends when the member is back: ${labels}.`),
  ];
  return answer(published.value, { resume: members }, notes);
}

async function publishForApp(
  call: DeployCaller,
  { app, on, ...options }: AppRequest,
  kind: { readonly restart: true } | { readonly resume: true },
) {
  const current = wantedVersion(call.node);
  if (!current.ok) return current;
  const level = new Names(current.value).level(on);
  if (!level.ok) return level;
  const scope = { app, ...level.value, ...kind };
  const found = await askedMembers(call.node, scope);
  if (!found.ok) return namingTheLeader(call, found);
  const { clocks, ...sorted } = found.value;
  const isUnknown = sorted.asked.length + sorted.skipped.length === 0;
  const unknown = isUnknown && ((await unknownApp(call, app)) ?? { app, on, hint: 'see `apps fleet`' });
  const objections = unknown ? [guarded('unknown-app', unknown)] : [];
  const wanted = { kind: 'retry', scope: { ...scope, ...(clocks && { clocks }) } } as const;
  const published = await change(call, wanted, options, numbered, objections);
  if (!published.ok) return published;
  const members = { text: describeRetry(scope, current.value), ...sorted };
  return { ok: true, value: { seq: published.value.seq, members } } as const;
}

/** For a request that only reads, and so has no guard to accept. */
export async function refuseUnknownApp(call: DeployCaller, app: string): Promise<Refused | null> {
  const unknown = await unknownApp(call, app);
  return unknown && refuse('not_found', guardTable['unknown-app'].words(unknown).text);
}

/**
 * Finds a mistyped name. Any name passes while a member's list is incomplete, or a refused definition may
 * have that name.
 */
async function unknownApp(
  { node }: DeployCaller,
  app: string,
): Promise<{ app: string; hint: string } | null> {
  const fleet = await readFleet(node, { members_limit: 0, members_offset: 0 }, false);
  if (fleet?.ok !== true) return null;
  const { apps, gaps } = fleet.value;
  const mayExist = apps.some((one) => one.app === app || 'refused' in one.states);
  if (mayExist || gaps.some(({ cause }) => cause !== 'without')) return null;
  const known = apps.map((one) => one.app);
  return { app, hint: didYouMean(app, known) ?? 'see `apps fleet`' };
}

/**
 * Follows a `set`, whose answer is `set`, with a retry if members have undone that very value. They had it
 * already when the `set` changed nothing, or when it gave a group or a member the value that they got from
 * another level.
 */
export async function retryValue(
  call: DeployCaller,
  current: Payload,
  place: Place | Value,
  set: Published,
  options: PublishOptions,
): Promise<Result<Published, Refusal>> {
  const { name, on } = place;
  const ofSet = { ok: true, value: set } as const;
  const isUnchanged = set.changes.length === 0;
  if (!isUnchanged && !(set.seq > current.seq && isOnOtherLevel(place, current))) return ofSet;
  const scope = { param: name, ...(on !== undefined && { on }) };
  const members = await retriedMembers(call.node, scope, current);
  const { failing } = members;
  // A hold may have ended since the member's report, so the member decides.
  if (failing.length + members.held.length === 0 || options.dry_run === true) {
    const preview = sentence(failing, (labels) => `Would be asked to try this value again: ${labels}.`);
    return withNotes(ofSet, [...preview, ...obstacleNotes(members)]);
  }
  if (isUnchanged) return publishRetry(call, current, scope, members, options);
  // `expect_seq` and `request_id` were for the version of the `set`.
  const retried = await publishRetry(call, current, scope, members, { accept: options.accept });
  if (!retried.ok) return withNotes(ofSet, [`No member was asked to try again: ${retried.reason.message}.`]);
  const { seq, retry, notes = [] } = retried.value;
  return withNotes({ ok: true, value: { ...set, seq, retry } }, notes);
}

function isOnOtherLevel(place: Place | Value, current: Payload): boolean {
  if (place.on === undefined || !('value' in place)) return false;
  return allValues(current).some((other) => other.name === place.name && isSameValue(other, place));
}

async function publishRetry(
  call: DeployCaller,
  current: Payload,
  scope: RetryScope,
  members: RetriedMembers,
  options: PublishOptions,
  objections: Objections = [],
): Promise<Result<Retried, Refusal>> {
  const published = await change(call, { kind: 'retry', scope }, options, numbered, objections);
  if (!published.ok) return published;
  const retry = { text: describeRetry(scope, current), ...members };
  return answer(published.value, { retry }, obstacleNotes(members));
}

/** A request changes no value. */
function answer<Asked>({ seq }: { readonly seq: number }, asked: Asked, notes: readonly string[]) {
  return { ok: true, value: { seq, changes: [], ...asked, ...(notes.length > 0 && { notes }) } } as const;
}

function obstacleNotes({ held, hurried = [], skips_wait_for }: RetriedMembers): readonly string[] {
  return [
    ...(skips_wait_for
      ? [`The retry skips the wait for ${skips_wait_for}: the change that waits runs now.`]
      : []),
    ...sentence(
      hurried.map((one) => ({ ...one, label: `${one.app} on ${one.label}` })),
      (apps) => `The retry skips the window of ${apps}: a change that waits there runs now.`,
    ),
    ...sentence(held, (labels) => `An app that is held on site stays held: ${labels}.`),
  ];
}

/** No sentence without members. */
function sentence(members: readonly NamedMember[], words: (labels: string) => string): readonly string[] {
  return members.length === 0
    ? []
    : [words(someOfTexts(members.map(({ label }) => label).sort(naturalOrder)))];
}
