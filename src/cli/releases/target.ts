/**
 * The place of a deploy as the leader sees it. It is read from short lists, because `/grove/payload` can have
 * megabytes.
 */
import { type Assignments, Names } from '../../node/operator/index.ts';
import { readSignedApp, type SignedApp, valuesOf } from '../../node/protocol/index.ts';
import type { ValueAnswer } from '../answer-types.ts';
import type { CommandContext } from '../context.ts';
import { refusedError } from '../exit.ts';

export interface ReleaseTarget {
  readonly app: string;
  /** A group's name or a member's fingerprint; undefined for the grove. */
  readonly on: string | undefined;
  /** The grove's members and groups, with the values of this app only. */
  readonly grove: Assignments;
  /** The release that the place has or inherits. A release on trial is not in force yet. */
  readonly inForce: SignedApp | null;
}

/** `listed`: the app's values on all levels. Refuses a place that the grove lacks. */
export async function findTarget(
  { request }: CommandContext,
  app: string,
  place: string | undefined,
  listed: readonly ValueAnswer[],
): Promise<ReleaseTarget> {
  const [groups, members] = await Promise.all([request('/grove/groups'), request('/grove/members')]);
  const values = listed
    .filter(({ tried }) => !tried)
    .map(({ name, value, member, group }) => {
      const on = member?.fingerprint ?? group;
      return { name, kind: 'app' as const, value, ...(on !== undefined && { on }) };
    });
  const grove = {
    members: members.map(({ fingerprint, label }) => ({ fp: fingerprint, label })),
    groups: groups.map((group) => ({
      name: group.name,
      members: group.members.map((one) => one.fingerprint).sort(),
    })),
    values: values.filter(({ on }) => on !== undefined),
  };
  const level = new Names(grove).level(place);
  if (!level.ok) throw refusedError(level);
  const { on } = level.value;
  const params = values.filter((value) => value.on === undefined);
  const [nearest] = on === undefined ? params : valuesOf({ ...grove, params, secrets: [] }, on);
  const read = readSignedApp(nearest?.value ?? '');
  return { app, on, grove, inForce: read.ok ? read.value : null };
}
