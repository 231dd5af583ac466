/** Reads the notes that a healing leaves in the store, and derives the store's problem codes for reports. */
import type { GroveFloor, GroveStore } from '../../src/node/ports/index.ts';
import { declareNote, rejoinRouteNote } from '../../src/node/ports/index.ts';
import type { StoreCondition } from '../../src/node/ports/store-care.ts';

/**
 * On the leader: the id of the loss that an operator has dismissed for each member, by the member's
 * fingerprint.
 */
export const dismissedLossesNote = declareNote<{ readonly [fingerprint: string]: string }>(
  'dismissedLosses',
  {},
);

/**
 * The floor to keep as rollback protection when a healed member leaves before it has found its grove again.
 * It is the last version that the member had confirmed.
 */
export function floorOfRejoinRoute(store: GroveStore): GroveFloor | null {
  const rejoinRoute = store.note(rejoinRouteNote);
  if (rejoinRoute === null) return null;
  const { seq: seqMax, line: termChain } = rejoinRoute.confirmed;
  return {
    groveId: rejoinRoute.groveId,
    leaderFingerprint: rejoinRoute.beginner,
    seqMax,
    ...(termChain !== undefined && { line: termChain }),
  };
}

// g[impl healing.unwritable] g[impl healing.unrecorded]
/**
 * The problem codes for the store's condition. A store that works on a copy in memory never reports a lost
 * version, because the disk may still have that version.
 */
export function storageCodes(
  { disk, access, unwritable, unrecorded, damage }: StoreCondition,
  lacksVersion: boolean,
): readonly string[] {
  return [
    ...(disk === null ? [] : [`disk-${disk}`]),
    ...(access === 'denied' ? ['store-denied'] : []),
    // This code is also sent together with `store-denied`, because the leader acts on `store-unreadable`, and
    // `store-denied` only names the cause.
    ...(access === undefined ? [] : ['store-unreadable']),
    ...(damage === null ? [] : ['store-damaged']),
    ...(unrecorded === undefined ? [] : ['record-unwritable']),
    ...(lacksVersion && unwritable === null ? ['version-lost'] : []),
  ];
}
