/**
 * Finds the fields, kinds and secrets in a payload that this release does not know, because they belong to a
 * newer protocol version. Members store and forward such a payload unchanged. A leader must not publish the
 * next version from it, because a draft copies only the known parts and would lose the rest.
 */

import { fewOf } from '../encoding/few-of.ts';
import { printable } from '../encoding/printable.ts';
import { isObject } from '../encoding/strict-json.ts';
import { levelFields, unknownLevels } from '../levels/level-fields.ts';
import { getOrInsert, memoized } from '../memoized.ts';
import { readSecrets } from '../secrets/secrets.ts';
import type { Json, JsonObject } from '../types.ts';
import { readCapacity } from './capacity.ts';
import { isParamKind } from './param-kinds.ts';
import { payloadView } from './payload.ts';
import { readRetries } from './retries.ts';

const payloadFields = [
  'grove_id',
  'seq',
  'created_at',
  'leader_fp',
  'members',
  'params',
  'secrets',
  'issue',
  'after',
  'standby',
  'terms',
  'recovery_key',
  'now',
  'capacity',
  ...levelFields,
];
const entryFields = {
  members: ['fp', 'label'],
  params: ['name', 'kind', 'value'],
  standby: ['rank', 'leader_fp', 'grant', 'recovery'],
  terms: ['leader_key', 'recovery', 'grant', 'after', 'issue', 'rank'],
} as const;

const secretFields = ['name', 'kind', 'seq', 'value', 'for', 'keys'];

/** The maximum number of unknown parts that one message lists. */
const namedMax = 5;
const partCharactersMax = 64;

const listedOfLists = new WeakMap<readonly Json[], Set<string>>();

// g[impl payload.upgrade-needed]
/**
 * Returns a short description for operators of each field, kind and secret in the payload that this release
 * does not know. The list is empty if everything is known. The result is cached for each payload object,
 * because every status request needs it.
 */
export const unknownParts = memoized((payload: JsonObject): readonly string[] => {
  const parts = new Set(unknownFields(payload, payloadFields).map((field) => `field ${field}`));
  for (const [list, fields] of Object.entries(entryFields)) {
    const entries = payload[list];
    if (Array.isArray(entries)) for (const part of unknownOfList(list, entries, fields)) parts.add(part);
  }
  for (const part of unknownSecrets(payload)) parts.add(part);
  if (levelFields.some((field) => field in payload))
    for (const part of unknownLevels(payload, payloadView(payload))) parts.add(part);
  if (readRetries(payload) === null) parts.add('field retries');
  if (!isCapacityKnown(payload)) parts.add('field capacity');
  return [...parts].map((part) => printable(part, partCharactersMax));
});

/** Joins the unknown parts into a phrase for a message. At most five are named, and the rest are counted. */
export function describeUnknownParts(parts: readonly string[]): string {
  return fewOf(parts, namedMax);
}

/**
 * Returns the unknown parts in one list of a payload, such as `members`. The result is cached for each list
 * object. A patched payload reuses the unchanged lists of the previous payload, so changing one value does
 * not cause a scan of all members.
 */
function unknownOfList(list: string, entries: readonly Json[], fields: readonly string[]): Set<string> {
  return getOrInsert(listedOfLists, entries, () => {
    const parts = new Set<string>();
    for (const entry of entries) {
      if (!isObject(entry)) continue;
      for (const field of unknownFields(entry, fields)) parts.add(`field ${field} of ${list}`);
      if (list === 'params' && typeof entry.kind === 'string' && !isParamKind(entry.kind))
        parts.add(`kind ${entry.kind}`);
    }
    return parts;
  });
}

function isCapacityKnown(payload: JsonObject): boolean {
  const { capacity } = payload;
  if (!isObject(capacity)) return capacity === undefined;
  return readCapacity(payload) !== undefined && unknownFields(capacity, ['bytes', 'roster']).length === 0;
}

function unknownSecrets({ secrets, members }: JsonObject): readonly string[] {
  if (!Array.isArray(secrets) || !Array.isArray(members)) return [];
  const known = new Set<unknown>(readSecrets(secrets, members.length));
  return (secrets as readonly Json[]).flatMap((entry) => {
    if (!known.has(entry))
      return isObject(entry) && typeof entry.name === 'string' ? [`secret ${entry.name}`] : ['secrets'];
    return unknownFields(entry as JsonObject, secretFields).map((field) => `field ${field} of secrets`);
  });
}

function unknownFields(object: JsonObject, known: readonly string[]): readonly string[] {
  return Object.keys(object).filter((field) => !known.includes(field));
}
