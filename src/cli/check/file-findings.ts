/**
 * What is wrong with the grove of a params file. A file knows less than the leader: which machines a token
 * has put into a group, and which secrets were set by hand. A finding fails a job for good, so what may be
 * right is only a note.
 */

import {
  type CheckedApps,
  type CheckOptions,
  checkApps,
  findingOf,
  type MembersProblem,
} from '../../deploy/apps/index.ts';
import type { Finding } from '../../deploy/apps/rules/index.ts';
import { allValues, groupsOf, isFingerprint, levelsProblem } from '../../node/protocol/index.ts';
import type { Member, Payload } from '../../node/protocol/types.ts';
import { didYouMeanInstead, editDistance } from '../../support/text/index.ts';
import { refusal } from '../exit.ts';
import { type FileGrove, withGroupJoined } from './file-grove.ts';
import { type Remarks, unfollowedValues } from './unfollowed-values.ts';

const checkWithinMs = 30_000;

export function checkGrove(
  { openSecret, standIns }: FileGrove,
  payload: Payload,
  members?: CheckOptions['members'],
): CheckedApps {
  const checked = checkApps(payload, { openSecret, standIns, members, withinMs: checkWithinMs });
  if (checked.unchecked !== undefined) throw refusal(checked.unchecked.message);
  return checked;
}

/** Without all definitions it is unknown which values the apps follow. */
export function findingsOfFile(grove: FileGrove, hasAllDefinitions: boolean): Remarks {
  const conflict = levelsProblem(grove.payload);
  if (conflict !== null) throw refusal(conflict.reason.message);
  const checked = checkGrove(grove, grove.payload);
  const findings: Finding[] = [...misspeltGroups(grove), ...ofOwnValues(grove, checked).map(findingOf)];
  const notes: string[] = [];
  for (const problem of checked.problems) {
    if (isSecretSetByHand(grove, checked, problem)) {
      notes.push(
        `${problem.app} follows the secret ${problem.name}, which the file lacks: the grove must have it already`,
      );
      continue;
    }
    if (problem.isHarmless === true) {
      notes.push(findingOf(problem).message);
      continue;
    }
    const doubtful = new Set(problem.members.filter((member) => mayHaveValue(grove, problem, member)));
    const certain = problem.members.filter((member) => !doubtful.has(member));
    if (certain.length > 0) findings.push(findingOf({ ...problem, members: certain }));
    if (doubtful.size > 0) {
      const text = `${problem.name} must come from another group or from a member's own value`;
      notes.push(findingOf({ ...problem, members: [...doubtful], text }).message);
    }
  }
  if (!hasAllDefinitions) return { findings, notes };
  const unfollowed = unfollowedValues(grove, findings);
  return { findings: [...findings, ...unfollowed.findings], notes: [...notes, ...unfollowed.notes] };
}

/**
 * A token may have put a member with values of its own into any of its groups, whose apps then get those
 * values.
 */
function ofOwnValues(grove: FileGrove, checked: CheckedApps): readonly MembersProblem[] {
  const { payload, tokenGroups } = grove;
  const levels = new Set(payload.values?.map(({ on }) => on));
  const members = payload.members.filter(({ fp }) => levels.has(fp));
  const keyOf = ({ app, text }: MembersProblem) => `${app} ${text}`;
  const known = new Set(checked.problems.map(keyOf));
  const problems = [...tokenGroups.keys()]
    .flatMap((group) => checkGrove(grove, withGroupJoined(payload, group, members), members).problems)
    .filter(
      (problem) =>
        !lacksValue(problem) &&
        !problem.isHarmless &&
        problem.code !== 'shared-file' &&
        !known.has(keyOf(problem)),
    );
  return [...new Map(problems.map((problem) => [keyOf(problem), problem])).values()];
}

function isSecretSetByHand(
  { payload }: FileGrove,
  { resolved }: CheckedApps,
  { code, app, name = '' }: MembersProblem,
): boolean {
  if (code !== 'unknown-name') return false;
  const params = resolved
    .flatMap(({ apps }) => apps.filter(({ definition }) => definition.name === app))
    .flatMap((one) => one.params);
  const unfollowed = allValues(payload)
    .map((value) => value.name)
    .filter((other) => !params.some(({ follows }) => follows === other));
  return (
    params.some(({ follows, isSecret }) => follows === name && isSecret) &&
    didYouMeanInstead(name, unfollowed) === null
  );
}

function lacksValue({ code, isUnset = false }: MembersProblem): boolean {
  return code === 'no-value' || isUnset;
}

/** Whether a member that lacks a value in the file may have one in the real grove. */
function mayHaveValue(
  { payload, others, tokenGroups, standIns }: FileGrove,
  problem: MembersProblem,
  member: Member,
): boolean {
  const { name } = problem;
  if (!lacksValue(problem) || !allValues(payload).some((value) => value.name === name)) return false;
  if (member.fp === others.fp) return true;
  const { values = [] } = payload;
  const levelsOf = (param?: string) =>
    values.flatMap((value) => (value.name === param ? [value.on ?? ''] : []));
  const mayBeOwn = (level: string) => (standIns.has(member.fp) ? isFingerprint(level) : level === member.fp);
  const groups = groupsOf(payload, member.fp);
  // Groups that set the same param, such as north and south, share only members with an own value of it.
  const canJoin = (group: string) =>
    values
      .filter(({ on }) => on === group)
      .map((value) => levelsOf(value.name))
      .every((levels) => levels.some(mayBeOwn) || !levels.some((level) => groups.includes(level)));
  return levelsOf(name).some((level) => mayBeOwn(level) || (tokenGroups.has(level) && canJoin(level)));
}

/** `site` beside `sites`. One other letter, as in `site-a` and `site-b`, is how groups are told apart. */
function misspeltGroups({ payload: { groups = [] }, standIns }: FileGrove): readonly Finding[] {
  const letters = (name: string) => [...name.toLowerCase().replaceAll(/\d/g, '')];
  const isSlip = (one: string, other: string) =>
    editDistance(letters(one).join(''), letters(other).join('')) === 1 &&
    (one.length !== other.length || letters(one).sort().join() === letters(other).sort().join());
  const empty = groups.filter(({ members }) => members.every((fp) => standIns.has(fp)));
  return empty.flatMap(({ name }, index): Finding[] => {
    // Of two empty groups, the later one is named.
    const meant = groups.find((other) => !empty.slice(index).includes(other) && isSlip(name, other.name));
    if (meant === undefined) return [];
    const message = `the group ${name} has no member in the file: did you mean ${meant.name}?`;
    return [{ code: 'empty-group', name, message }];
  });
}
