/** What an operator is told when a params file and the grove have different sites. */
import {
  type Accepting,
  guarded,
  type Refused,
  refuseWithSteps,
  say,
  someOf,
  step,
  unacceptedGuards,
  type Wording,
} from '../node/protocol/index.ts';
import type { Member } from '../node/protocol/types.ts';
import { describeProblems } from '../support/text/yaml/index.ts';
import type { SettingsPlan } from './plan-settings.ts';

type Plan = Required<SettingsPlan>;

/** The members that one command names. */
const namedMax = 10;

/**
 * Null if the file may be applied without the sites that have not joined. `name`: of the file, for its lines.
 */
export function refuseNotJoined(plan: Plan, accepting: Accepting, name: string | null): Refused | null {
  const { notJoined, strangers, mistaken } = plan;
  if (notJoined.length === 0) return null;
  const lines = describeProblems(strangers, name);
  const details = { not_joined: notJoined, problems: strangers.map((problem) => ({ ...problem })) };
  if (mistaken.length === 0) return unacceptedGuards(accepting, [guarded('not-joined', { lines }, details)]);
  return refuseWithSteps(
    'requirements_invalid',
    say`${lines.replace(/(?<![.?])$/, '.')} The file would take values or groups from ${labelsOf(mistaken)}, so correct a misspelt or renamed label. If the loss is meant, keep an entry for each of these below \`members\`, such as \`LABEL: {}\`, or a row in the table. ${closingAdvice(plan) ?? ''}`,
    { ...details, members: mistaken.map(({ fp }) => fp) },
  );
}

/** Names the sites that have not joined, and the machines that stay in their tokens' groups. */
export function siteNotes({ notJoined, unnamedOfTokens }: Plan): readonly string[] {
  const sites =
    notJoined.length === 1
      ? '1 site has not joined yet, and is'
      : `${notJoined.length} sites have not joined yet, and are`;
  const stay = `A machine stays in its token's groups until the file names it: ${labelsOf(unnamedOfTokens)}.`;
  return [
    ...(notJoined.length === 0 ? [] : [`${sites} left out: ${someOf(notJoined)}.`]),
    ...(unnamedOfTokens.length === 0 ? [] : [stay]),
  ];
}

/**
 * A closed site is still a member, and cannot confirm the loss of its values. Null if the file drops no
 * member.
 */
export function closingAdvice({ dropped }: Plan): Wording | null {
  if (dropped.length === 0) return null;
  const named =
    dropped.length > namedMax ? ['MEMBER'] : dropped.map(({ fp, label }) => ({ fingerprint: fp, label }));
  const which = dropped.length === 1 ? 'that site has' : 'those sites have';
  return say`The file no longer names ${labelsOf(dropped)}. If ${which} closed, run ${step('grove revoke', ...named)} as an admin, then run the job again.`;
}

function labelsOf(members: readonly Member[]): string {
  return someOf(members.map(({ label }) => label));
}
