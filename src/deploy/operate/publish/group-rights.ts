/**
 * The changes of groups that a key below `admin` may make. Such a key can set any value on any member, so a
 * group gives the key only one new power: to hand the group's secrets to a member of its choice.
 *
 * What must always hold: such a key gives no member a stored secret of a group, and no `accept` lifts this
 * rule. Secrets in the history count too. Otherwise the key could unset a secret and add its member, and the
 * next `undo` would give the secret to that member.
 */

import { type HistoryEntry, historyOf, refuseBelow, wantedVersion } from '../../../node/operator/index.ts';
import type { Refused } from '../../../node/protocol/index.ts';
import {
  describeReaders,
  editedGroups,
  gainedReaders,
  isSealed,
  leaderAndStandbys,
  withLevels,
} from '../../../node/protocol/index.ts';
import type { GroupEdit, Payload, Place, Refusal, Result } from '../../../node/protocol/types.ts';
import type { DeployCaller } from '../../method.ts';
import type { PlannedEdit } from './planned-edit.ts';

const versionsPerPage = 50;
const advice = 'Only an admin gives a secret a new reader, with `group add`';

export async function refuseGroupEdits(
  { node, role = 'admin' }: DeployCaller,
  current: Payload,
  { edit, isState }: PlannedEdit,
): Promise<Refused | null> {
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
  const after = withLevels(current, { ...current, groups: editedGroups(current.groups, groups) });
  const readers = describeReaders(after, gainedReaders(current, after), 'could then read');
  if (readers.length > 0) return refuseBelow('admin', role, action, [...readers, advice].join('. '));
  const earlier = await findStoredSecret(node, groupsWithNewReaders(current, groups));
  if (!earlier.ok) return earlier;
  if (earlier.value === null) return null;
  const { name, on, seq } = earlier.value;
  const cause = `version ${seq} has the secret ${name} on ${on}, and an undo or a revert would give it to the new members`;
  return refuseBelow('admin', role, action, `${cause}. ${advice}`);
}

/** The leader and the standbys read every secret anyway. */
function groupsWithNewReaders(current: Payload, edits: readonly GroupEdit[]): ReadonlySet<string> {
  const grown = edits.filter(({ name, add }) => {
    const members = current.groups?.find((group) => group.name === name)?.members ?? [];
    const readers = new Set([...members, ...leaderAndStandbys(current)]);
    return add.some((fp) => !readers.has(fp));
  });
  return new Set(grown.map(({ name }) => name));
}

/**
 * Searches the whole history, with the daily and the set-aside versions, for a secret of one of these groups.
 */
async function findStoredSecret(
  node: DeployCaller['node'],
  groups: ReadonlySet<string>,
  beforeSeq = Number.MAX_SAFE_INTEGER,
): Promise<Result<(Place & { readonly seq: number }) | null, Refusal>> {
  if (groups.size === 0) return { ok: true, value: null };
  const page = await historyOf(node, { limit: versionsPerPage, beforeSeq });
  if (!page.ok) return page;
  for (const entry of page.value) {
    const secrets = secretsNewIn(node, entry);
    if (!secrets.ok) return secrets;
    const found = secrets.value.find(({ on }) => on !== undefined && groups.has(on));
    if (found !== undefined) return { ok: true, value: { ...found, seq: entry.seq } };
  }
  const oldest = page.value.findLast(({ set_aside_by }) => set_aside_by === undefined);
  return oldest === undefined ? { ok: true, value: null } : findStoredSecret(node, groups, oldest.seq);
}

/** The oldest stored version lists no changes, so all its secrets count as new. */
function secretsNewIn(node: DeployCaller['node'], entry: HistoryEntry): Result<readonly Place[], Refusal> {
  if (entry.is_first_stored) {
    const version = wantedVersion(node, entry.hash ?? entry.seq);
    return version.ok ? { ok: true, value: (version.value.values ?? []).filter(isSealed) } : version;
  }
  const value = entry.changes.flatMap((one) =>
    one.change === 'param-set' && one.new_value === null && one.group !== undefined
      ? [{ name: one.name, on: one.group }]
      : [],
  );
  return { ok: true, value };
}
