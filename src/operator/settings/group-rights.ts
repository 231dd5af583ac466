/**
 * What a key below `admin` may do about groups. It can set any value on any member, so a group gives it one new thing only: the
 * group's secrets, for a member of its choice.
 *
 * What must always hold: such a key gives no member a stored secret of a group. There are two ways to that, and no `accept` opens
 * either. It could put the member into the group. Or it could unset the secret, put the member in, and bring the secret back from the history.
 * A member that an admin or a token has put into the group is not of the key's choice, so the history notes who changed a group.
 */
import {
  byPlace,
  describePlace,
  describeReaders,
  editedGroups,
  gainedReaders,
  isSealed,
  placeKey,
  withLevels,
} from '../../protocol/index.ts';
import type { Change, Payload, Place, SettingsEdit } from '../../protocol/types.ts';
import type { Caller } from '../change.ts';
import type { HistoryEntry } from '../control.ts';
import type { Refused } from '../errors.ts';
import { refuseBelow } from '../roles.ts';
import type { PlannedEdit } from './planned-edit.ts';

/** One page of the history. An older entry into a group counts as unknown. */
const versionsMax = 200;

// i[impl settings.groups-need-admin]
export function refuseGroupEdits(
  { role = 'admin' }: Caller,
  held: Payload,
  { edit, isState }: PlannedEdit,
): Refused | null {
  const { groups = [], dropGroups = [] } = edit;
  const names = [...groups.map(({ name }) => name), ...dropGroups];
  if (role === 'admin' || names.length === 0) return null;
  const action = `changing groups (${names.join(', ')})`;
  if (isState !== true) return refuseBelow('admin', role, action);
  // The file may only be older than a group that an admin has made.
  if (dropGroups.length > 0)
    return refuseBelow(
      'admin',
      role,
      `removing groups (${dropGroups.join(', ')})`,
      'name them in the file, or let an admin apply it',
    );
  const after = withLevels(held, { ...held, groups: editedGroups(held.groups, groups) });
  const readers = describeReaders(after, gainedReaders(held, after), 'could then read');
  if (readers.length === 0) return null;
  const advice = `${readers.join('. ')}. Only an admin gives a secret a new reader, with \`group add\``;
  return refuseBelow('admin', role, action, advice);
}

/** The caller as the history keeps it for this change. */
export function markedCaller(call: Caller, change: Change): Caller {
  const { role = 'admin', actor } = call;
  const changesGroups = change.kind === 'settings' && (change.groups ?? []).length > 0;
  return role !== 'admin' && changesGroups ? { ...call, actor: { ...actor, isBelowAdmin: true } } : call;
}

// i[impl settings.groups-need-admin]
/** For an edit that brings back secrets of the version `earlier`. */
export async function refuseRestoredSecrets(
  { control, role = 'admin' }: Caller,
  { earlier, held }: { readonly earlier: Payload; readonly held: Payload },
  { secrets = [] }: SettingsEdit,
): Promise<Refused | null> {
  if (role === 'admin') return null;
  const membersOf = ({ groups }: Payload, { on }: Place) =>
    groups?.find(({ name }) => name === on)?.members ?? [];
  const newMembers = (place: Place) => {
    const had = new Set(membersOf(earlier, place));
    return membersOf(held, place).filter((fp) => !had.has(fp));
  };
  const restored = byPlace((earlier.values ?? []).filter(isSealed));
  // While the group has a secret, only an admin lets a member in.
  const wasAlwaysSet = (place: Place, { values = [], seq }: Payload): boolean => {
    const value = byPlace(values).get(placeKey(place));
    if (value === undefined || !isSealed(value)) return false;
    if (value.seq === restored.get(placeKey(place))?.seq) return true;
    const before = control.version(value.seq - 1);
    return before.ok && before.value.seq < seq && wasAlwaysSet(place, before.value);
  };
  const doubtful = secrets.filter((place) => newMembers(place).length > 0 && !wasAlwaysSet(place, held));
  if (doubtful.length === 0) return null;
  const history = await control.history({ limit: versionsMax, beforeSeq: held.seq + 1 });
  const entries = history.ok ? history.value : [];
  const exposed = doubtful.find((place) => newMembers(place).some((fp) => !wasAdmitted(entries, place, fp)));
  if (exposed === undefined) return null;
  const action = `bringing back ${describePlace(held, exposed)} for members that no admin is known to have put into the group`;
  return refuseBelow('admin', role, action, 'set the secret again, or ask an admin');
}

/** Whether an admin or a token last put the member into the group. Only the node that published a version knows who asked for it. */
function wasAdmitted(newestFirst: readonly HistoryEntry[], { on }: Place, member: string): boolean {
  const entry = newestFirst.find(
    ({ changes, is_first_stored }) =>
      is_first_stored ||
      changes.some((one) => one.change === 'group-joined' && one.group === on && one.fingerprint === member),
  );
  return entry?.actor != null && !entry.is_first_stored && !entry.actor.isBelowAdmin;
}
