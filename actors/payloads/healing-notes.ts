/** Reads the notes that a healing leaves in the store, and derives the store's problem codes for reports. */
import type { GroveFloor, GroveStore } from '../../src/node/ports/index.ts';
import { declareNote, rejoinRouteNote } from '../../src/node/ports/index.ts';
import type { StoreCondition } from '../../src/node/ports/store-care.ts';

/** On the leader: by fingerprint of a member, the id of its loss that an operator has seen. */
export const dismissedLossesNote = declareNote<{ readonly [fingerprint: string]: string }>(
  'dismissedLosses',
  {},
);

/** For a healed member that leaves before it has found its grove. */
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
 * The codes of the store's problems. A copy in memory may lack a version that the disk still has, and so
 * claims no loss.
 */
export function storageCodes(
  { disk, access, unwritable, unrecorded, damage }: StoreCondition,
  lacksVersion: boolean,
): readonly string[] {
  return [
    ...(disk === null ? [] : [`disk-${disk}`]),
    ...(access === 'denied' ? ['store-denied'] : []),
    // Sent with `store-denied` too: the leader judges by this code, and the other one only names the cause.
    ...(access === undefined ? [] : ['store-unreadable']),
    ...(damage === null ? [] : ['store-damaged']),
    ...(unrecorded === undefined ? [] : ['record-unwritable']),
    ...(lacksVersion && unwritable === null ? ['version-lost'] : []),
  ];
}
