/** Makes questions about a few params cheap for every member of a large grove, in which each member may have values of its own. */
import { isFingerprint } from '../payload/names.ts';
import type { Payload, Value } from '../types.ts';

/** Gives for a member the payload without other params, and without the own values of other members. */
export function narrowedTo(payload: Payload, names: ReadonlySet<string>): (fingerprint: string) => Payload {
  const isKept = ({ name }: { readonly name: string }) => names.has(name);
  const { trial } = payload;
  const shared = {
    ...payload,
    params: payload.params.filter(isKept),
    secrets: payload.secrets.filter(isKept),
  };
  const valuesOf = byMember((payload.values ?? []).filter(isKept));
  const triedOf = byMember((trial?.set ?? []).filter(isKept));
  const unsetOf = byMember((trial?.unset ?? []).filter(isKept));
  return (fp) => ({
    ...shared,
    values: valuesOf(fp),
    ...(trial && { trial: { ...trial, set: triedOf(fp), unset: unsetOf(fp) } }),
  });
}

function byMember<Entry extends Pick<Value, 'on'>>(entries: readonly Entry[]): (fp: string) => Entry[] {
  const shared: Entry[] = [];
  const own = new Map<string, Entry[]>();
  for (const entry of entries) {
    const { on = '' } = entry;
    if (isFingerprint(on)) own.set(on, [...(own.get(on) ?? []), entry]);
    else shared.push(entry);
  }
  return (fp) => [...shared, ...(own.get(fp) ?? [])];
}
