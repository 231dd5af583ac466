/**
 * What a dialog's change was decided on: the version that its content came from. Before the page publishes on
 * top of a later version, it looks for the changes of others that it would overwrite, and shows those first.
 */

import type { Signal } from '@preact/signals';
import type { HistoryChange, MemberName } from '../../contract.ts';
import type { Basis, Since } from '../data/changes.ts';
import { forLevel, levelKey, type ValueLevel } from '../params/values.ts';
import { decidedOn } from './dialog-state.ts';
import { authorOf } from './history-words.ts';

type Place = ValueLevel & { readonly name: string };

const shownCharactersMax = 80;
const namedMax = 20;

/**
 * `places`: the values that a change is about. Without any, the node itself judges whether the change still
 * fits.
 */
export function basisOf(places: readonly Place[] | null = null, decided: Signal<number> = decidedOn): Basis {
  return { seq: decided.value, changed: (since) => (places === null ? null : changesOf(places, since)) };
}

export function placesIn(changes: readonly HistoryChange[]): readonly Place[] {
  return changes.filter((change) => 'name' in change);
}

/**
 * Names the newest change of each place; if no place changed, the changes of the same params on other levels.
 * Null if nobody has touched these params. A version that the history lacks may have changed them.
 */
export function changesOf(places: readonly Place[], { versions, isIncomplete }: Since): string | null {
  const keyOf = (place: Place) => `${place.name} ${levelKey(place)}`;
  const [names, keys] = [new Set(places.map(({ name }) => name)), new Set(places.map(keyOf))];
  // A trial has the number of its first version. Once it has ended, its values are gone or have a version of
  // their own.
  const ended = new Set(versions.flatMap(({ changes }) => changes.flatMap(endedTrial)));
  const newest = new Map<string, string>();
  for (const entry of versions.toReversed())
    for (const change of entry.changes)
      if ('name' in change && names.has(change.name) && !(change.tried && ended.has(entry.seq)))
        newest.set(keyOf(change), `${change.name}${forLevel(change)} ${stateOf(change)}, ${authorOf(entry)}`);
  const overwritten = [...newest].filter(([key]) => keys.has(key)).map(([, text]) => text);
  const named = overwritten.length > 0 ? overwritten : [...newest.values()];
  const parts = [
    ...named.slice(0, namedMax),
    ...(named.length > namedMax ? [`${named.length - namedMax} more values changed`] : []),
    ...(isIncomplete ? ['the page cannot tell what some of the versions since changed'] : []),
  ];
  return parts.length === 0 ? null : parts.join('; ');
}

function endedTrial(line: HistoryChange): readonly number[] {
  const hasEnded = line.change === 'trial-promoted' || line.change === 'trial-aborted';
  return hasEnded && line.made_way !== 'displaced' ? [line.trial] : [];
}

/** Names the newest rename or revocation of a member; null without one. */
export function changeOfMember({ fingerprint, label }: MemberName, { versions }: Since): string | null {
  for (const entry of versions) {
    const own = entry.changes
      .filter((line) => 'label' in line)
      .filter((line) => line.fingerprint === fingerprint);
    const added = own.find(({ change }) => change === 'member-added');
    const state = added === undefined ? 'was revoked' : `is called ${added.label} now`;
    if (own.some(({ change }) => change.startsWith('member-')))
      return `${label} ${state}, ${authorOf(entry)}`;
  }
  return null;
}

function stateOf({ change, new_value: value, tried }: Extract<HistoryChange, { name: string }>): string {
  if (tried) return 'is on trial';
  if (change === 'param-unset') return 'was unset';
  const isUnshown = value === null || value.length > shownCharactersMax || value.includes('\n');
  return isUnshown ? 'has another value now' : `is “${value}” now`;
}
