/** Protects members whose program knows no signed apps, or not all that a definition may have: they would not run the app. */
import { assignedDefinition } from '../../apps/index.ts';
import { fieldsWith } from '../../apps/rules/index.ts';
import { appValues, arrivingApps, guarded, placeKey, plainValue, usesApps } from '../../protocol/index.ts';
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

const features = ['records', 'site', 'declare', 'deploy'] as const;
type Feature = (typeof features)[number];
/** A member is listed once for each feature that its program lacks. */
type Behind = NamedMember & { readonly lacks: Feature };

/** The members whose program refuses some definitions of this release. Empty unless the change may assign such a definition. */
export async function membersBehindDefinitions(
  control: NodeControl,
  change: Change,
): Promise<readonly Behind[]> {
  if (!mayAssignApps(control, change)) return [];
  const held = control.version();
  const values = [
    ...(held.ok ? appValues(held.value) : []),
    ...((change.kind === 'settings' && change.set) || []),
  ];
  const needed = features.filter((feature) =>
    values.some(
      ({ kind, value }) => kind === 'app' && noveltyOf(plainValue(kind, value), feature) !== undefined,
    ),
  );
  const lists = needed.map(async (lacks) =>
    (await control.olderMembers(lacks)).map((member) => ({ ...member, lacks })),
  );
  return (await Promise.all(lists)).flat();
}

// i[impl signing.newer-definition]
export function refuseNewerDefinitions(
  behind: readonly Behind[],
  before: Payload,
  after: Payload,
): Refused | null {
  if (behind.length === 0) return null;
  const [earlier, later] = [asPromoted(before), asPromoted(after)];
  const refused = behind.flatMap((member) =>
    [...arrivingApps(earlier, later, member.fingerprint)].flatMap(([param, value]) => {
      const novelty = noveltyOf(value, member.lacks);
      return novelty === undefined ? [] : [{ member, cause: `${param}, which has ${novelty}` }];
    }),
  );
  if (refused.length === 0) return null;
  const named = [...new Map(refused.map(({ member }) => [member.fingerprint, member])).values()];
  const causes = [...new Set(refused.map(({ cause }) => cause))].join(', and ');
  const facts = { labels: labelsOf(named), lacks: 'is older', harms: `it would refuse ${causes}` };
  return guarded('older-apps', facts, { outdated: named.map(({ fingerprint }) => fingerprint) });
}

function noveltyOf(value: string, feature: Feature): string | undefined {
  const file = assignedDefinition(value);
  if (!file.ok) return undefined;
  if (feature === 'records') return file.novelty;
  const field = {
    site: fieldsWith('needs', 'site').findLast((name) => file.definition[name] !== undefined),
    declare: file.declaringField,
    deploy: file.deployingField,
  }[feature];
  return field && `the field ${field}`;
}

/** A trial is judged by where it leads, because no operator may be there when it is promoted. */
export function asPromoted(payload: Payload): Payload {
  const { trial, members } = payload;
  return trial === undefined
    ? payload
    : { ...payload, trial: { ...trial, members: members.map(({ fp }) => fp) } };
}
