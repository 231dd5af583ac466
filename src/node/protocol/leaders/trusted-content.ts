/**
 * Prepares the members, params and secrets of an earlier payload for reuse, in a recovery or when a grove is
 * founded again.
 */
import { levelsOfMembers } from '../levels/level-members.ts';
import { mapTrials, withLevels } from '../levels/places.ts';
import { isParamKind } from '../payload/param-kinds.ts';
import type { Payload, SecretEntry, Value } from '../types.ts';

// g[impl recovery.unknown-parts]
/**
 * Drops the kinds and fields that this release does not know from a parsed payload, because a leader refuses
 * to publish on top of a payload that has any.
 */
export function withoutUnknownParts(payload: Payload): Payload {
  const params = payload.params.filter(({ kind }) => isParamKind(kind));
  const secrets = payload.secrets.map((entry): SecretEntry => {
    if ('keys' in entry) return { name: entry.name, keys: entry.keys };
    const { name, kind, seq, value } = entry;
    const readers = entry.for?.map(({ fp, key }) => ({ fp, key }));
    return { name, kind, seq, value, ...(readers === undefined ? {} : { for: readers }) };
  });
  const isKnown = ({ kind }: Value) => isParamKind(kind);
  const { groups, values } = payload;
  return withLevels(
    { ...payload, params, secrets },
    {
      groups,
      values: values?.filter(isKnown),
      ...mapTrials(payload, (trial) => ({ ...trial, set: trial.set.filter(isKnown) })),
    },
  );
}

/**
 * Returns the payload without the members in `gone`. The wrapped copies of the grove key are listed in the
 * order of the members, so those members' copies are removed too.
 */
export function withoutListing(payload: Payload, gone: readonly string[]): Payload {
  const stays = payload.members.map(({ fp }) => !gone.includes(fp));
  const members = payload.members.filter((_, index) => stays[index]);
  return {
    ...withLevels(payload, levelsOfMembers(payload, members)),
    members,
    secrets: payload.secrets.map((entry) =>
      'keys' in entry ? { name: entry.name, keys: entry.keys.filter((_, index) => stays[index]) } : entry,
    ),
  };
}
