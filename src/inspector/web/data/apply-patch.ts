/**
 * Applies the changes that the node sends for a query. What did not change keeps its identity, and so is not
 * drawn again.
 */
import type { Json, Patch } from '../../contract.ts';

export function applyPatch(before: Json, patch: Patch): Json {
  if ('is' in patch) return patch.is;
  if ('items' in patch) {
    const list = before as readonly Json[];
    return patch.items.flatMap((item) => ('is' in item ? [item.is] : list.slice(item[0], item[0] + item[1])));
  }
  const fields = new Map(Object.entries(before as { readonly [name: string]: Json }));
  for (const name of patch.gone) fields.delete(name);
  for (const [name, change] of Object.entries(patch.fields))
    fields.set(name, applyPatch(fields.get(name) ?? null, change));
  return Object.fromEntries(fields);
}
