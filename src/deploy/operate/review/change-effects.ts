/**
 * What a change does that its operator may not expect: values that change with a group, new names that no app
 * follows, and empty values.
 */

import {
  changedNames,
  fewOf,
  groupsOf,
  isSealed,
  likenessIn,
  listedValue,
  memoized,
  printable,
  readableValues,
  valueNames,
} from '../../../node/protocol/index.ts';
import type { Payload, Value } from '../../../node/protocol/types.ts';
import { naturalOrder, secretIn } from '../../../support/text/index.ts';
import { followedBy } from '../../apps/index.ts';
import type { DeployNode } from '../../method.ts';
import type { UnfollowedName } from '../contract/change-results.ts';
import { requiredOnMembers } from '../fleet/empty-values.ts';
import { unfollowed } from '../fleet/followers.ts';
import type { Review } from './review.ts';

/** Notes about one change, and the members and the params in one note. */
const namedMax = 20;
const valueCharactersMax = 48;

export function unfollowedNames({ node, before, changes }: Review): readonly UnfollowedName[] {
  const names = new Set(
    changes.flatMap((change) =>
      change.change === 'param-set' && change.old_value === null ? [change.name] : [],
    ),
  );
  if (names.size === 0) return [];
  for (const name of valueNames(before)) names.delete(name);
  const ofApps = changes.flatMap((one) =>
    one.change === 'param-set' && one.kind === 'app' ? [one.name, ...followedBy(one.new_value ?? '')] : [],
  );
  const others = [...names].filter((name) => !ofApps.includes(name));
  return unfollowed(node, others);
}

export function emptyRequired({ node, after, changes }: Review): readonly string[] {
  const names = changes.flatMap((one) =>
    one.change === 'param-set' && one.new_value === '' ? [one.name] : [],
  );
  const advice = names.length === 0 ? [] : requiredOnMembers(node, after, (name) => names.includes(name));
  return advice.map(({ message }) => message);
}

/** The values that change for each member whose groups change. Members with the same changes share a note. */
export function regroupedNotes({ node, before, after, changes }: Review): readonly string[] {
  if (!changes.some(({ change }) => change.startsWith('group-'))) return [];
  const [likenessBefore, likenessAfter] = [likenessIn(before), likenessIn(after)];
  const listed = new Set(before.members.map(({ fp }) => fp));
  const textsByLikeness = new Map<string, string>();
  const labelsByText = new Map<string, string[]>();
  for (const { fp, label } of after.members.filter(({ fp }) => listed.has(fp))) {
    const likeness = `${likenessBefore(fp)} ${likenessAfter(fp)}`;
    const text = textsByLikeness.getOrInsertComputed(likeness, () =>
      changedValuesText(node, before, after, fp),
    );
    if (text !== '') labelsByText.getOrInsert(text, []).push(label);
  }
  const notes = [...labelsByText].map(
    ([text, labels]) => `For ${someOfTexts(labels.sort(naturalOrder))}: ${text}.`,
  );
  return notes.length > namedMax
    ? [...notes.slice(0, namedMax), 'Values change for further members: see `params --on MEMBER`.']
    : notes;
}

function changedValuesText(node: DeployNode, before: Payload, after: Payload, fp: string): string {
  if (groupsOf(before, fp).join() === groupsOf(after, fp).join()) return '';
  const [earlier, later] = [readableValues(before, fp), readableValues(after, fp)];
  const open = (payload: Payload, value: Value | undefined) =>
    value !== undefined && isSealed(value) ? node.system.openSecret(payload, value) : null;
  const texts = changedNames(before, after, fp).flatMap((name) => {
    const [was, is] = [earlier.get(name), later.get(name)];
    // A renamed group has its secrets sealed anew.
    const secret = open(before, was);
    if (secret !== null && secret === open(after, is)) return [];
    return `${name} changes from ${was ? shown(was) : 'no value'} to ${is ? shown(is) : 'no value'}`;
  });
  return someOfTexts(texts);
}

/** Once for each value, because a group may have 2,000 members, and a definition is hashed. */
const shown = memoized((value: Value): string => {
  const level = value.on ?? 'the grove';
  if (isSealed(value)) return `the secret of ${level}`;
  if (value.kind === 'app') return listedValue(value);
  return secretIn(value.name, value.value) === null
    ? `"${printable(value.value, valueCharactersMax)}"`
    : `the value of ${level}`;
});

export function someOfTexts(texts: readonly string[]): string {
  return fewOf(texts, namedMax);
}
