/**
 * `apply --try-on` for a file that also changes groups. A trial holds values only, so the groups go out first, untried, as a version
 * of their own. A member that joins a group thus gets the values that the group runs already, and the changed values are tried after that.
 */
import { allValues, byPlace, describePlaces, placeKey } from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';
import type { PlannedRequest } from '../../settings/index.ts';
import type { PublishedAnswer } from '../answer-types.ts';
import { CtlError, exitCodes } from '../exit.ts';
import type { RequestOptions } from '../released.ts';

type Changed = Pick<PublishedAnswer, 'notes' | 'own_to_try'> & {
  readonly changes: readonly { readonly change: string }[];
};

const untriedNote = 'A trial cannot change groups, so that change goes out first, untried.';

// i[impl ctl.apply-groups-first]
/** Null when the file needs no such version. `isAll`: nothing is left to send. A dry run previews both steps as one. */
export async function sendGroupsFirst<Answer extends Changed>(
  payload: Payload,
  request: PlannedRequest,
  { try_on, waves: _waves, bake_secs: _bake, promote: _promote, ...untried }: RequestOptions,
  send: (request: PlannedRequest, options: RequestOptions) => Promise<Answer>,
): Promise<{ readonly answer: Answer; readonly isAll: boolean } | null> {
  const first = try_on === undefined ? null : groupsRequest(payload, request);
  if (first === null) return null;
  const options = { ...untried, expect_seq: untried.expect_seq ?? payload.seq };
  // A file that the leader refuses must not be published in part.
  const whole = await send(request, { ...options, dry_run: true });
  if (whole.changes.some(({ change }) => change === 'group-removed')) return null;
  const answer = untried.dry_run === true ? whole : await send(first(whole.own_to_try ?? []), options);
  return {
    answer: { ...answer, notes: [...(answer.notes ?? []), untriedNote] },
    isAll: answer.changes.length === whole.changes.length,
  };
}

/**
 * The groups, and the new own values of the members that join one: the group's apps must not start without those. Values of the
 * params `toTry` are left to the trial, unless they exempt the member from an app, or replace what it loses with its former group.
 */
function groupsRequest(
  payload: Payload,
  { groups = [], set }: PlannedRequest,
): ((toTry: readonly string[]) => PlannedRequest) | null {
  const before = new Map(payload.groups?.map(({ name, members }) => [name, new Set(members)]));
  const after = new Map(groups.map(({ name, members }) => [name, new Set(members)]));
  const joining = new Set(
    groups.flatMap(({ name, members }) => members.filter((fp) => !before.get(name)?.has(fp))),
  );
  if (joining.size === 0 && groups.every(({ name, members }) => before.get(name)?.size === members.length))
    return null;
  const present = byPlace(allValues(payload));
  const added = set.filter((value) => !present.has(placeKey(value)));
  const loses = (fp: string, name: string) =>
    [...after].some(
      ([on, members]) => before.get(on)?.has(fp) && !members.has(fp) && present.has(placeKey({ name, on })),
    );
  const late = added.filter(({ name, on = '' }) => [...(after.get(on) ?? [])].some((fp) => loses(fp, name)));
  if (late.length > 0) {
    const message = `a member that changes groups would lack ${describePlaces(payload, late)} until the trial ends: publish that value first, and then move the member`;
    throw new CtlError(exitCodes.refused, 'requirements_invalid', message);
  }
  return (toTry) => ({
    groups,
    set: added.filter(
      ({ name, value, on = '' }) =>
        joining.has(on) && (!toTry.includes(name) || value === '' || loses(on, name)),
    ),
    unset: [],
  });
}
