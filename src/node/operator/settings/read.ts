/** Reads the members and values of a node's payload. */

import { groupsByMember, isSealed, placeKey, valuesOf } from '../../protocol/index.ts';
import type { Refusal, Result } from '../../protocol/types.ts';
import { wantedVersion } from '../grove-view.ts';
import type { NodeView } from '../node-view.ts';
import { ownParams } from '../own-values.ts';
import { Names } from './names.ts';
import type { LevelParam, NamedMember } from './types.ts';
import { showValue } from './views.ts';

/** Lists the members with their groups. `groups` is absent for a member without any. */
export function readMembers(
  node: NodeView,
): Result<readonly (NamedMember & { readonly groups?: readonly string[] })[], Refusal> {
  const current = wantedVersion(node);
  if (!current.ok) return current;
  const groupsOf = groupsByMember(current.value.groups);
  const members = current.value.members.map(({ fp, label }) => {
    const groups = groupsOf.get(fp);
    return { fingerprint: fp, label, ...(groups === undefined ? {} : { groups }) };
  });
  return { ok: true, value: members };
}

/** Lists the values of a member or a group, or just that of the param `only`. */
export function readLevel(
  node: NodeView,
  named: string,
  only?: string,
): Result<readonly LevelParam[], Refusal> {
  const own = ownParams(node);
  if (!own.ok) return own;
  const current = wantedVersion(node);
  if (!current.ok) return current;
  const level = new Names(current.value).level(named);
  if (!level.ok) return level;
  // `version_seq` is the version in which a value last changed. A secret carries that number itself. For
  // plain values, a node knows the number only for those that apply to the node itself, and all others get
  // null.
  const changedAt = new Map(
    own.value.map(({ name, group, member, tried = false, version_seq }) => {
      const on = group ?? member?.fingerprint;
      return [`${tried} ${placeKey(on === undefined ? { name } : { name, on })}`, version_seq];
    }),
  );
  const rows = valuesOf(current.value, level.value.on ?? '')
    .filter(({ name }) => only === undefined || name === only)
    .map((value) => ({
      ...showValue(current.value, value),
      version_seq: isSealed(value)
        ? value.seq
        : (changedAt.get(`${value.isTried === true} ${placeKey(value)}`) ?? null),
    }));
  return { ok: true, value: rows };
}
