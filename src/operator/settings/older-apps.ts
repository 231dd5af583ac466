/** Protects members whose program knows no signed apps: they would not run one, and could not lead a grove that has one. */
import { appValues, arrivingApps, guarded, placeKey, usesApps } from '../../protocol/index.ts';
import type { Change, Payload } from '../../protocol/types.ts';
import type { NodeControl } from '../control.ts';
import type { Refused } from '../errors.ts';
import { labelsOf, mayAddLevels } from './older-members.ts';
import type { NamedMember } from './types.ts';

/** A member also gets an app when it changes groups, or loses the empty value that exempted it. */
export function mayAssignApps(control: NodeControl, change: Change): boolean {
  const { set = [], unset = [], dropGroups = [] } = change.kind === 'settings' ? change : {};
  if (set.some(({ kind }) => kind === 'app')) return true;
  if (!mayAddLevels(change) && unset.length + dropGroups.length === 0) return false;
  const held = control.version();
  return held.ok && usesApps(held.value);
}

// i[impl signing.older-refused]
export function refuseOlderApps(
  older: readonly NamedMember[],
  before: Payload,
  after: Payload,
): Refused | null {
  if (older.length === 0) return null;
  const [earlier, later] = [asPromoted(before), asPromoted(after)];
  const receivers = older.filter(({ fingerprint }) => arrivingApps(earlier, later, fingerprint).size > 0);
  const known = new Set(appValues(before).map((app) => placeKey(app) + app.value));
  const setsApp = appValues(after).some((app) => !known.has(placeKey(app) + app.value));
  const standbys = older.filter(
    ({ fingerprint }) => setsApp && after.standby?.some(({ leader_fp }) => leader_fp === fingerprint),
  );
  const named = [...new Set([...receivers, ...standbys])];
  if (named.length === 0) return null;
  const harms = [
    ...(receivers.length === 0 ? [] : [`${labelsOf(receivers)} would not run the app`]),
    ...(standbys.length === 0 ? [] : [`the standby ${labelsOf(standbys)} could not take over any more`]),
  ];
  const facts = { labels: labelsOf(named), lacks: 'knows no signed apps', harms: harms.join(', and ') };
  return guarded('older-apps', facts, { outdated: named.map(({ fingerprint }) => fingerprint) });
}

/** A trial is judged by where it leads, because no operator may be there when it is promoted. */
function asPromoted(payload: Payload): Payload {
  const { trial, members } = payload;
  return trial === undefined
    ? payload
    : { ...payload, trial: { ...trial, members: members.map(({ fp }) => fp) } };
}
