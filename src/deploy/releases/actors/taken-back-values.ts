/** On the leader: the plain values that an `undo` or a `revert` has taken back, and the releases that it has unset. */

import { declareNote, type NoteChanges } from '../../../ports/index.ts';
import {
  byPlace,
  isSealed,
  placeKey,
  placeOf,
  sha256Hex,
  shortDigest,
  utf8Bytes,
  valueAt,
  withAllTried,
} from '../../../protocol/index.ts';
import type { Change, Payload, Place } from '../../../protocol/types.ts';
import type { DeployStore } from '../../ports.ts';

export type TakenBackValue = Place & {
  readonly digest: string;
  /** The version that took it back. */
  readonly seq: number;
};

/** Oldest first. */
export const takenBackNote = declareNote<readonly TakenBackValue[]>('takenBackValues', []);

/** The undo of a table of sites takes back a value of each. */
const takenBackMax = 4_096;

export function takenBackDigest(text: string): string {
  return shortDigest(sha256Hex(utf8Bytes(text)));
}

// g[impl taken-back.values]
/** The note after a version: with the values that the version takes back, and without those that it publishes again. */
export function takenBackAfter(
  store: DeployStore,
  change: Change | { readonly kind: 'found' },
  before: Payload | null,
  after: Payload,
): NoteChanges {
  if (before === null || change.kind !== 'settings') return {};
  const { set = [], secrets = [], unset = [], derivedFrom } = change;
  const replaced = (derivedFrom === 'history' ? [...set, ...secrets, ...unset] : []).flatMap((place) => {
    const value = valueAt(before, place);
    // The release log knows of a release that another one has replaced.
    if (value === undefined || isSealed(value) || (value.kind === 'app' && !unset.includes(place))) return [];
    return { ...placeOf(place), digest: takenBackDigest(value.value), seq: after.seq };
  });
  const known = store.note(takenBackNote);
  if (known.length + replaced.length === 0) return {};
  const tried = byPlace(withAllTried(after).trial?.set ?? []);
  const isPublished = (one: TakenBackValue) => {
    const value = tried.get(placeKey(one)) ?? valueAt(after, one);
    const isLeaving = after.trial?.unset.some((place) => placeKey(place) === placeKey(one));
    return value !== undefined && !isLeaving && takenBackDigest(value.value) === one.digest;
  };
  const kept = [...known, ...replaced].filter((one) => !isPublished(one));
  return replaced.length === 0 && kept.length === known.length
    ? {}
    : takenBackNote.of(kept.slice(-takenBackMax));
}
