/** Protects members whose program knows no groups, own values or trials: they would apply the grove's values instead. */
import { groupsOf, guarded, usesLevels } from '../../protocol/index.ts';
import type { Change, HistoryChange, Payload } from '../../protocol/types.ts';
import { type Refused, refuse } from '../errors.ts';
import type { NamedMember } from './types.ts';

const lacking = 'knows no groups, own values or trials';

/** False for a change that an older program understands, and for one that only takes levels away. */
export function mayAddLevels(change: Change): boolean {
  if (change.kind === 'invite') return (change.groups ?? []).length > 0;
  if (change.kind === 'rename') return change.replace === true;
  if (change.kind !== 'settings') return false;
  const { groups = [], set = [], secrets = [], tryOn } = change;
  return groups.length > 0 || tryOn !== undefined || [...set, ...secrets].some(({ on }) => on !== undefined);
}

// i[impl settings.older-refused]
/** Null unless the changes, which lead to `after`, concern one of the older members or one of them is a standby. */
export function refuseOlder(
  older: readonly NamedMember[],
  after: Payload,
  changes: readonly HistoryChange[],
): Refused | null {
  const concerned = concernedOf(older, after, changes);
  const isStandby = ({ fingerprint }: NamedMember) =>
    after.standby?.some(({ leader_fp }) => leader_fp === fingerprint);
  const standbys = changes.some(addsLevels) ? older.filter(isStandby) : [];
  const named = older.filter((member) => concerned.includes(member) || standbys.includes(member));
  if (named.length === 0) return null;
  const harms = [
    ...(concerned.length === 0 ? [] : [`${labelsOf(concerned)} would keep the grove's values`]),
    ...(standbys.length === 0 ? [] : [`the standby ${labelsOf(standbys)} could not take over any more`]),
  ];
  const others = older.filter((member) => !named.includes(member));
  const facts = { labels: labelsOf(named), harms: harms.join(', and '), others: labelsOf(others) };
  return guarded('older-levels', facts, { outdated: named.map(({ fingerprint }) => fingerprint) });
}

// i[impl settings.older-named]
/** A sentence at the first use of levels, and for a change that was accepted despite older members. */
export function olderNotes(
  older: readonly NamedMember[],
  { before, after }: { readonly before: Payload; readonly after: Payload },
  changes: readonly HistoryChange[],
): readonly string[] {
  return olderProgramNotes(
    !usesLevels(before) && usesLevels(after) ? older : concernedOf(older, after, changes),
  );
}

export function olderProgramNotes(named: readonly NamedMember[]): readonly string[] {
  if (named.length === 0) return [];
  return [
    `The program on ${labelsOf(named)} ${lacking}. Until it is upgraded it applies the grove's values only, shows upgrade-needed, and can neither lead nor recover the grove.`,
  ];
}

// i[impl settings.older-leader]
/** No option overrides this: the older program refuses to draft on a payload with parts that it does not know. */
export function refuseOlderLeader({ fingerprint, label }: NamedMember, lacks = lacking): Refused {
  return refuse(
    'requirements_invalid',
    `the program on ${label} ${lacks}, so it could not lead this grove, which uses them: upgrade it first`,
    { outdated: [fingerprint] },
  );
}

function concernedOf(
  older: readonly NamedMember[],
  after: Payload,
  changes: readonly HistoryChange[],
): readonly NamedMember[] {
  const levels = new Set(changes.flatMap(levelsGiven));
  return older.filter(({ fingerprint }) =>
    [fingerprint, ...groupsOf(after, fingerprint)].some((on) => levels.has(on)),
  );
}

function addsLevels(change: HistoryChange): boolean {
  return change.change === 'group-added' || levelsGiven(change).length > 0;
}

/** The groups and members to which a change gives something that only a newer program reads. */
function levelsGiven(change: HistoryChange): readonly string[] {
  if (change.change === 'group-joined') return [change.fingerprint];
  if (change.change === 'trial-started') return change.members.map(({ fingerprint }) => fingerprint);
  if (change.change !== 'param-set') return [];
  const on = change.group ?? change.member?.fingerprint;
  return on === undefined ? [] : [on];
}

export function labelsOf(members: readonly NamedMember[]): string {
  return members
    .map(({ label }) => label)
    .sort()
    .join(', ');
}
