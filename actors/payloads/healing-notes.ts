/** Reads and clears the notes that a healing leaves in the store, and derives the store's problem codes for reports. */
import type { GroveFloor, GroveStore, Healing } from '../../src/ports/index.ts';
import type { StoreCondition } from '../../src/ports/store-care.ts';

/** The member has its version again. A signed app that this version does not assign will not come back. */
export function endRejoin(store: GroveStore): void {
  const isAwaited = ({ name, isSigned }: { name: string; isSigned: boolean }) =>
    !isSigned || store.apps.assignments.of(name) !== null;
  const { lostApps, unconfirmedApps } = store.notes();
  store.keepNotes({
    wayBack: null,
    unconfirmedApps:
      unconfirmedApps?.filter(({ name, isSigned }) => isSigned && store.apps.app(name) === null) ?? null,
    lostApps: lostApps?.filter(isAwaited) ?? null,
  });
}

/** For a healed member that leaves before it has found its grove. */
export function floorOfRejoinRoute(store: GroveStore): GroveFloor | null {
  const { wayBack: rejoinRoute = null } = store.notes();
  if (rejoinRoute === null) return null;
  const { seq: seqMax, line } = rejoinRoute.confirmed;
  return {
    groveId: rejoinRoute.groveId,
    leaderFingerprint: rejoinRoute.beginner,
    seqMax,
    ...(line !== undefined && { line }),
  };
}

// g[impl healing.told]
/** The last healing, without the lost values that were set again. */
export function openHealing(store: GroveStore): Healing | null {
  const { apps } = store;
  const { healing = null } = store.notes();
  const isBack = ({ app, param }: Healing['lost'][number]) =>
    apps.values(app).some(({ name, value }) => name === param && value !== null);
  return healing && { ...healing, lost: healing.lost.filter((part) => !isBack(part)) };
}

// g[impl healing.unwritable] g[impl healing.unrecorded]
/** The codes of the store's problems. A copy in memory may lack a version that the disk still has, and so claims no loss. */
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
