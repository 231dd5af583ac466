/** The version that a dialog opened with. If another operator changed the same param since, the dialog shows that change first. */
import { useState } from 'preact/hooks';
import type { Basis } from '../data/changes.ts';
import { type History, status } from '../data/node.ts';
import { query } from '../data/query.ts';
import { forLevel } from '../params/values.ts';
import { authorOf } from './history-words.ts';

const shownCharactersMax = 80;
const versionsCompared = 10;

/** `names`: the params a change is about. Without any, the node itself judges whether the change still fits. */
export function useBasis(names: readonly string[] | null = null): {
  readonly basis: Basis;
  readonly cameFirst: () => void;
} {
  const [seq, look] = useState(currentSeq);
  const newest =
    names === null ? null : query<readonly History[]>('/grove/history', { limit: versionsCompared });
  // Reading it here keeps the query alive for `changed`.
  void newest?.value;
  const changed = () => (newest === null ? null : changeSince(seq, names ?? [], newest.value.value ?? []));
  return { basis: { seq, changed }, cameFirst: () => look(currentSeq()) };
}

function currentSeq(): number {
  return status.value?.is_member === true ? status.value.current_seq : 0;
}

function changeSince(seen: number, names: readonly string[], newest: readonly History[]): string | null {
  const since = newest.filter(({ seq, hash }) => seq > seen && hash === undefined);
  for (const entry of since) {
    const change = entry.changes.find((one) => 'name' in one && names.includes(one.name));
    if (change === undefined || !('name' in change)) continue;
    const { name, new_value: value } = change;
    const isUnshown = value === null || value.length > shownCharactersMax || value.includes('\n');
    const what =
      change.change === 'param-unset'
        ? 'was unset'
        : isUnshown
          ? 'has another value now'
          : `is “${value}” now`;
    return `${name}${forLevel(change)} ${what}, ${authorOf(entry)}`;
  }
  const count = currentSeq() - seen;
  return since.length < count ? `${count} versions were published since this dialog opened` : null;
}
