/** The difference between two answers to a query. `web/data/apply-patch.ts` is the other half. */

import { isObject, type JsonObject } from '../../node/protocol/index.ts';
import type { Json, Patch } from '../contract.ts';

/** Null when the two are equal. */
export function makePatch(before: Json, after: Json): Patch | null {
  if (before === after) return null;
  if (Array.isArray(before) && Array.isArray(after)) return listPatch(before, after);
  return isObject(before) && isObject(after) ? objectPatch(before, after) : { is: after };
}

function objectPatch(before: JsonObject, after: JsonObject): Patch | null {
  const [old, fresh] = [fieldsOf(before), fieldsOf(after)];
  const fields = [...fresh].flatMap(([name, value]) => {
    const was = old.get(name);
    const patch = was === undefined ? { is: value } : makePatch(was, value);
    return patch === null ? [] : [[name, patch] as const];
  });
  const gone = [...old.keys()].filter((name) => !fresh.has(name));
  return fields.length + gone.length === 0 ? null : { fields: Object.fromEntries(fields), gone };
}

/** A handler may leave a field undefined, and JSON leaves it out. */
function fieldsOf(object: JsonObject): ReadonlyMap<string, Json> {
  return new Map(Object.entries(object).filter(([, value]) => value !== undefined));
}

/**
 * Items are found wherever they were, so a list that is sorted anew or grows at its head costs a few bytes.
 */
function listPatch(before: readonly Json[], after: readonly Json[]): Patch | null {
  const old = before.map((item) => JSON.stringify(item));
  const fresh = after.map((item) => JSON.stringify(item));
  if (old.length === fresh.length && old.every((text, place) => text === fresh[place])) return null;
  const places = new Map(old.map((text, place) => [text, place]));
  const items: ([number, number] | { readonly is: Json })[] = [];
  for (const [index, text] of fresh.entries()) {
    const last = items.at(-1);
    const place = places.get(text);
    if (Array.isArray(last) && old[last[0] + last[1]] === text) last[1] += 1;
    else items.push(place === undefined ? { is: after[index] ?? null } : [place, 1]);
  }
  return { items };
}
