/**
 * Adds machines that have presented an enrolment token to the list of members. Each gets a label that is not
 * the name of a group, and that no member has ever had.
 */
import { labelCharactersMax } from '../limits.ts';
import { labelProblem } from '../payload/names.ts';
import type { Member, Newcomer } from '../types.ts';

const fallbackLabel = 'node';

// g[impl enrolment.labels] g[impl enrolment.together]
/**
 * Returns the list of members with the newcomers added. Newcomers beyond `membersMax` are left out. A
 * newcomer that is already a member keeps its label.
 *
 * `reserved` has the names that a new label must avoid: the names of groups, and the labels of former
 * members. `skipsGaps` says that `reserved` may be incomplete. A numbered label such as `clinic-7` then gets
 * a number above the highest one in use, because an unused lower number may have belonged to a former member.
 */
export function withNewcomers(
  members: readonly Member[],
  newcomers: readonly Newcomer[],
  membersMax: number,
  reserved: readonly string[] = [],
  skipsGaps = false,
): readonly Member[] {
  const known = new Set(members.map(({ fp }) => fp));
  const taken = new Set(
    [...members.map(({ label }) => label), ...reserved].map((name) => name.toLowerCase()),
  );
  const after = [...members];
  for (const { fp, wanted, isNumbered } of newcomers) {
    if (after.length >= membersMax) break;
    if (known.has(fp)) continue;
    const stem = labelProblem(wanted) === null ? wanted : fallbackLabel;
    const from = skipsGaps && isNumbered ? highestNumber(stem, taken) + 1 : 1;
    const label = freeLabel(stem, isNumbered, taken, from);
    known.add(fp);
    taken.add(label.toLowerCase());
    after.push({ fp, label });
  }
  return after;
}

/**
 * Finds a label that is not taken. A numbered `clinic-` gives clinic-1, clinic-2 and so on. An unnumbered
 * `web` gives web, web-2, web-3 and so on.
 */
function freeLabel(wanted: string, isNumbered: boolean, taken: ReadonlySet<string>, from: number): string {
  for (let number = from; ; number += 1) {
    const ending = isNumbered ? String(number) : number === 1 ? '' : `-${number}`;
    const label = [...wanted].slice(0, labelCharactersMax - ending.length).join('') + ending;
    if (!taken.has(label.toLowerCase())) return label;
  }
}

function highestNumber(stem: string, taken: ReadonlySet<string>): number {
  const prefix = stem.toLowerCase();
  let highest = 0;
  for (const label of taken) {
    const ending = label.startsWith(prefix) ? label.slice(prefix.length) : '';
    if (/^\d{1,6}$/.test(ending)) highest = Math.max(highest, Number(ending));
  }
  return highest;
}
