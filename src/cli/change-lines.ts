/**
 * The changes of a version as lines for a person: members, groups, values on every level, and the steps of a
 * trial.
 */

import { shownConcern, withoutHashes } from '../deploy/rules.ts';
import { groupedBy } from '../node/protocol/index.ts';
import { releaseName } from '../support/text/index.ts';
import type { ChangeAnswer, PublishedAnswer, SourceAnswer } from './answer-types.ts';
import { labelList, labelsOf, type Output, safe, safeSentence, short } from './output.ts';
import { briefChange, valueChange } from './value-change.ts';

type Change = ChangeAnswer & { readonly old_label?: string; readonly isForeseen?: true };

/** Marks the changes of a dry run, whose lines say what would happen. */
export function inTense<Given extends ChangeAnswer>(
  changes: readonly Given[],
  { dryRun }: { readonly dryRun?: true },
): readonly Given[] {
  return dryRun ? changes.map((change) => ({ ...change, isForeseen: true })) : changes;
}

export function showChanges(
  output: Output,
  changes: readonly ChangeAnswer[],
  indent = '',
  linesOf = valueChange,
): void {
  for (const change of withRenames(changes).filter((one) => !isOfGroupList(one)))
    for (const line of describe(change, namingReleases(change, linesOf))) output.line(`${indent}${line}`);
  for (const line of groupLists(changes)) output.line(`${indent}${line}`);
}

/** The first line of a changed definition has the names of its releases. */
function namingReleases(
  { old_release, new_release }: Change,
  linesOf: typeof valueChange,
): typeof valueChange {
  if (old_release === undefined && new_release === undefined) return linesOf;
  const nameOf = (release: Change['new_release']) =>
    release ? `${releaseName(release)}${release.failed ? ' (failed)' : ''}` : 'no release';
  return (name, from, to, remark) => [
    ...briefChange(
      name,
      from === null ? null : nameOf(old_release),
      to === null ? null : nameOf(new_release),
      remark,
    ),
    ...linesOf(name, from, to, remark).slice(1),
  ];
}

/** Whom a change or a retry concerns. */
export function showConcerned(
  { line }: Output,
  { concerns = [], retry }: Pick<PublishedAnswer, 'concerns' | 'retry'>,
): void {
  for (const text of groupedConcerns(concerns)) line(safeSentence(text));
  if (retry === undefined) return;
  const { failing, held } = retry;
  if (failing.length > 0) line(`asked to try again: ${labelList(labelsOf(failing))}`);
  else if (held.length === 0) line('no member has reported such a failure');
}

/** One sentence for all params with the same counts. */
function groupedConcerns(concerns: NonNullable<PublishedAnswer['concerns']>): readonly string[] {
  const counts = concerns.map(({ following, not_following, unknown, app }) =>
    [following, not_following, unknown, app].join(),
  );
  return concerns.flatMap((concern, index) => {
    const [first, ...others] = concerns.filter((_, other) => counts[other] === counts[index]);
    if (first !== concern) return [];
    const names = others.map(({ name }) => name).join(', ');
    return others.length === 0 ? shownConcern(concern) : `${concern.text}; the same for ${names}`;
  });
}

/** `the group north`, `the member clinic-7` or `the grove`. */
export function levelText(
  { group, member }: Pick<SourceAnswer, 'group' | 'member'>,
  article = 'the ',
): string {
  if (member !== undefined) return `${article}member ${safe(member.label)}`;
  return group === undefined ? `${article}grove` : `${article}group ${safe(group)}`;
}

/** The level of a value, and whether it is on trial. */
export function sourceText(source: SourceAnswer, article?: string): string {
  return `${levelText(source, article)}${source.tried === true ? ', on trial' : ''}`;
}

/** Follows the name of a changed value. Empty for a value of the grove that is in force, without `more`. */
export function levelRemark(source: SourceAnswer, more: readonly string[] = []): string {
  const remarks = [
    ...((source.group ?? source.member) === undefined ? [] : [`for ${levelText(source)}`]),
    ...(source.tried === true ? ['on trial'] : []),
    ...more,
  ];
  return remarks.length === 0 ? '' : ` (${remarks.join(', ')})`;
}

/** Whether the value is the grove's, and in force. The line then needs no level. */
export function isOfGrove({ group, member, tried }: SourceAnswer): boolean {
  return group === undefined && member === undefined && tried !== true;
}

/** The node lists a new label as the removal and the addition of one member. */
function withRenames(changes: readonly ChangeAnswer[]): readonly Change[] {
  const oldLabels = new Map(
    changes.flatMap(({ change, fingerprint, label = '' }, index) =>
      change === 'member-removed' &&
      changes[index + 1]?.change === 'member-added' &&
      changes[index + 1]?.fingerprint === fingerprint
        ? [[fingerprint, label] as const]
        : [],
    ),
  );
  return changes.flatMap((change) => {
    const old_label = change.change.startsWith('member-') ? oldLabels.get(change.fingerprint) : undefined;
    if (old_label === undefined) return [change];
    return change.change === 'member-added' ? [{ ...change, old_label }] : [];
  });
}

function isOfGroupList({ change }: ChangeAnswer): boolean {
  return change === 'group-joined' || change === 'group-left';
}

/** One line for all members that joined a group, and one for those that left it. */
function groupLists(changes: readonly ChangeAnswer[]): readonly string[] {
  const startOf = ({ change, group = '' }: ChangeAnswer) =>
    `${change === 'group-joined' ? '+' : '-'} in the group ${safe(group)}`;
  return [...groupedBy(changes.filter(isOfGroupList), startOf)].map(([start, listed]) => {
    const labels = listed.map(({ label = '' }) => label);
    return `${start}: ${labelList(labels, labels.length)}`;
  });
}

const trialSteps: { readonly [change: string]: string } = {
  'trial-started': 'began on',
  'trial-asked': 'has baked, and the leader asked again:',
  'trial-widened': 'was widened to',
  'trial-resumed': 'was resumed on',
  'trial-promoted': 'was promoted, after it ran on',
  'trial-aborted': 'was aborted on',
  displaced: 'was overtaken, and goes on afterwards on',
  joined: 'became part of the new trial, after it waited on',
};

/** The steps that a change of values can bring about. */
const foreseenSteps: typeof trialSteps = {
  'trial-started': 'would begin on',
  'trial-resumed': 'would be resumed on',
  'trial-promoted': 'would be promoted, after it ran on',
  'trial-aborted': 'would be aborted on',
  displaced: 'would be overtaken, and go on afterwards on',
  joined: 'would become part of the new trial, after it waited on',
};

function describe(change: Change, linesOf: typeof valueChange): readonly string[] {
  const { change: what, label = '', fingerprint = '', group = '', trial, members = [] } = change;
  if (change.old_label !== undefined)
    return [`~ member ${safe(change.old_label)} → ${safe(label)} (${short(fingerprint)})`];
  if (what === 'member-added') return [`+ member ${safe(label)} (${short(fingerprint)})`];
  if (what === 'member-removed') return [`- member ${safe(label)} (${short(fingerprint)})`];
  if (what === 'group-added') return [`+ group ${safe(group)}`];
  if (what === 'group-removed') return [`- group ${safe(group)}`];
  if (what === 'param-set' || what === 'param-unset') return describeValue(change, linesOf);
  const step = (change.isForeseen ? foreseenSteps : trialSteps)[change.made_way ?? what];
  // A newer node may know other changes.
  if (step === undefined) return [`~ ${safe(what)}`];
  return [`trial ${trial} ${step} ${labelList(members.map((member) => member.label))}`];
}

function describeValue(change: Change, linesOf: typeof valueChange): readonly string[] {
  const { name = '', old_value = null, new_value = null } = change;
  const remark = levelRemark(change);
  const named = `${safe(name)}${remark}`;
  if (change.change === 'param-set' && new_value === null)
    return [`~ ${named}: a secret ${change.isForeseen ? 'would be' : 'was'} set`];
  if (old_value === null && new_value === null) return [`- ${named}, a secret`];
  if (change.file_lines === undefined) return linesOf(name, old_value, new_value, remark);
  const [from, to] = [withoutHashes(old_value), withoutHashes(new_value)];
  return [
    ...(from === to ? [`~ ${named}:`] : linesOf(name, from, to, remark)),
    ...change.file_lines.map((line) => `    ${safeSentence(line)}`),
  ];
}
