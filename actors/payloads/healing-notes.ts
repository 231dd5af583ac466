/**
 * Reads what the store has recorded about rebuilding a damaged database (healing). Also turns the store's
 * condition into problem codes for reports.
 */
import type { GroveFloor, GroveStore } from '../../src/node/ports/index.ts';
import { declareNote, rejoinRouteNote } from '../../src/node/ports/index.ts';
import type { StoreCondition } from '../../src/node/ports/store-care.ts';

/**
 * A member that rebuilds a damaged database may lose data, and an operator can dismiss that problem on the
 * leader. The leader stores the id of each member's dismissed loss here, by fingerprint.
 */
export const dismissedLossesNote = declareNote<{ readonly [fingerprint: string]: string }>(
  'dismissedLosses',
  {},
);

/**
 * When a node leaves a grove, it remembers the highest version that it held (the floor), as rollback
 * protection. A member that has just rebuilt its database may have no payload yet when it leaves. For that
 * case, this returns a floor from the version that the member's recovery file had recorded.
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
 * Returns the problem codes that describe the store's condition. `version-lost` is not reported while the
 * store cannot write and works on a copy in memory, because the disk may still have the version.
 */
export function storageCodes(
  { disk, access, unwritable, unrecorded, damage }: StoreCondition,
  lacksVersion: boolean,
): readonly string[] {
  return [
    ...(disk === null ? [] : [`disk-${disk}`]),
    ...(access === 'denied' ? ['store-denied'] : []),
    // If access is denied, report `store-unreadable` as well as `store-denied`. The leader reacts only to
    // `store-unreadable`, and `store-denied` just explains the cause.
    ...(access === undefined ? [] : ['store-unreadable']),
    ...(damage === null ? [] : ['store-damaged']),
    ...(unrecorded === undefined ? [] : ['record-unwritable']),
    ...(lacksVersion && unwritable === null ? ['version-lost'] : []),
  ];
}
