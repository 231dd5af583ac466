/**
 * Reads the notes that the store keeps after it has rebuilt a damaged database (a healing), and derives the
 * store's problem codes for reports.
 */
import type { GroveFloor, GroveStore } from '../../src/node/ports/index.ts';
import { declareNote, rejoinRouteNote } from '../../src/node/ports/index.ts';
import type { StoreCondition } from '../../src/node/ports/store-care.ts';

/**
 * On the leader: for each member, by fingerprint, the id of the data loss that an operator has dismissed.
 * Such a loss can happen when a member rebuilds a damaged database.
 */
export const dismissedLossesNote = declareNote<{ readonly [fingerprint: string]: string }>(
  'dismissedLosses',
  {},
);

/**
 * A node that leaves a grove keeps the highest version that it held (the floor), as rollback protection. A
 * member that has rebuilt its database may leave before it has got a payload back. Its floor is then the
 * version that its recovery file recorded, which this function returns.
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
    // Send `store-unreadable` also when access is denied. The leader acts only on this code, and
    // `store-denied` just names the cause.
    ...(access === undefined ? [] : ['store-unreadable']),
    ...(damage === null ? [] : ['store-damaged']),
    ...(unrecorded === undefined ? [] : ['record-unwritable']),
    ...(lacksVersion && unwritable === null ? ['version-lost'] : []),
  ];
}
