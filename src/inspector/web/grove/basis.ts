/** The version that a dialog opened with. If another operator changed the same param since, the dialog shows that change first. */
import type { Basis } from '../data/changes.ts';
import type { History } from '../data/node.ts';
import { query } from '../data/query.ts';
import { forLevel } from '../params/values.ts';
import { decidedOn } from './dialog-state.ts';
import { authorOf } from './history-words.ts';

const shownCharactersMax = 80;
const versionsCompared = 10;

/** `names`: the params a change is about. Without any, the node itself judges whether the change still fits. */
export function useBasis(names: readonly string[] | null = null): {
  readonly basis: Basis;
  readonly cameFirst: (current: number) => void;
} {
  const seq = decidedOn.value;
  const newest = names === null ? null : query('/grove/history', { limit: versionsCompared });
  // Reading it here keeps the query alive for `changed`.
  void newest?.value;
  const changed = (current: number) =>
    newest === null ? null : changeBetween(seq, current, names ?? [], newest.value.value ?? []);
  const cameFirst = (current: number) => {
    decidedOn.value = current;
  };
  return { basis: { seq, changed }, cameFirst };
}

/** A version between `seen` and `current` that the loaded history lacks counts as a change of the param. */
function changeBetween(
  seen: number,
  current: number,
  names: readonly string[],
  newest: readonly History[],
): string | null {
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
  const count = current - seen;
  return since.length < count ? `${count} versions were published since this dialog opened` : null;
}
