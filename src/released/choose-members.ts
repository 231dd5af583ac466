/** Released exports of `src/fleet/trials/choose-members.ts`, which Grove no longer uses. */
import type { Choosing } from '../fleet/trials/choose-members.ts';
import { forEachPlace } from '../fleet/trials/choose-members.ts';

export interface TrialChoice extends Omit<Choosing, 'changed'> {
  /** The params whose value the change alters for a member. */
  readonly changedFor: (fingerprint: string) => readonly string[];
}

/** @deprecated Use `firstWave`, which finds members for each level of a param. */
export function chooseMembers(choice: TrialChoice, count: number): readonly string[] {
  const all = [...new Set(choice.members.flatMap(({ fp }) => choice.changedFor(fp)))].map((name) => ({
    name,
  }));
  const of = (fp: string) => all.filter(({ name }) => choice.changedFor(fp).includes(name));
  const choosing = { ...choice, changed: { all, of } };
  return [...new Set([...forEachPlace(choosing, 1).keys(), ...forEachPlace(choosing, count).keys()])].slice(
    0,
    count,
  );
}
