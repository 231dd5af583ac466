/** Adds machines that came with an enrolment token to the members, each under a label that no member or group has. */
import { labelCharactersMax } from '../limits.ts';
import { labelProblem } from '../payload/names.ts';
import type { Member, Newcomer } from '../types.ts';

const fallbackLabel = 'node';

// g[impl enrolment.labels] g[impl enrolment.together]
/** All members afterwards. Newcomers beyond `membersMax` are left out, and those who are members already keep their label. */
export function withNewcomers(
  members: readonly Member[],
  newcomers: readonly Newcomer[],
  membersMax: number,
  groupNames: readonly string[] = [],
): readonly Member[] {
  const known = new Set(members.map(({ fp }) => fp));
  const taken = new Set(
    [...members.map(({ label }) => label), ...groupNames].map((name) => name.toLowerCase()),
  );
  const after = [...members];
  for (const { fp, wanted, isNumbered } of newcomers) {
    if (after.length >= membersMax) break;
    if (known.has(fp)) continue;
    const label = freeLabel(labelProblem(wanted) === null ? wanted : fallbackLabel, isNumbered, taken);
    known.add(fp);
    taken.add(label.toLowerCase());
    after.push({ fp, label });
  }
  return after;
}

/** `clinic-` numbered: clinic-1, clinic-2, …; `web` not numbered: web, web-2, web-3, … */
function freeLabel(wanted: string, isNumbered: boolean, taken: ReadonlySet<string>): string {
  for (let number = 1; ; number += 1) {
    const ending = isNumbered ? String(number) : number === 1 ? '' : `-${number}`;
    const label = [...wanted].slice(0, labelCharactersMax - ending.length).join('') + ending;
    if (!taken.has(label.toLowerCase())) return label;
  }
}
