/** A member of the rollout as the page shows and counts it. */
import type { MemberStanding } from '../../operator/index.ts';
import { type MemberRow, olderProgram, type Stand, type StandCounts } from '../contract.ts';

export function standOf({ state, lost, troubles = [] }: MemberStanding): Stand {
  const has = (code: string) => troubles.some((trouble) => trouble.code === code);
  if (lost === true) return 'lost';
  if (state === 'failing' && has('app-rolled-back')) return 'undid';
  if (state === 'applying' && has('on-probation')) return 'probation';
  return state === 'up-to-date' ? 'follows' : state;
}

export function rowOf(member: MemberStanding): MemberRow {
  const { fingerprint, label, text, reason, next, seq, heard_at } = member;
  const [stand, program, groups] = [standOf(member), programOf(member), groupsOf(member)];
  return { fingerprint, label, stand, text, reason, next, seq, heard_at, program, groups };
}

export function programOf({ program = null, is_older }: MemberStanding): string | null {
  return program ?? (is_older === true ? olderProgram : null);
}

export function groupsOf(_member: MemberStanding): readonly string[] {
  return [];
}

export function countStands(members: readonly MemberStanding[]): StandCounts {
  return Object.fromEntries(countEach(members.map(standOf)));
}

export function countEach(names: readonly string[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return counts;
}
