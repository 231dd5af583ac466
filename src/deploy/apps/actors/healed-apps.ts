/** Reads and clears the notes about apps that a healing leaves in the store. */
import type { Healing } from '../../../ports/index.ts';
import type { DeployStore } from '../../ports.ts';

/** The member has its version again. A signed app that this version does not assign will not come back. */
export function forgetWithdrawn(store: DeployStore): void {
  const isAwaited = ({ name, isSigned }: { name: string; isSigned: boolean }) =>
    !isSigned || store.apps.assignments.of(name) !== null;
  const { lostApps, unconfirmedApps } = store.notes();
  store.keepNotes({
    unconfirmedApps:
      unconfirmedApps?.filter(({ name, isSigned }) => isSigned && store.apps.app(name) === null) ?? null,
    lostApps: lostApps?.filter(isAwaited) ?? null,
  });
}

// g[impl healing.told]
/** The last healing, without the lost values that were set again. */
export function openHealing(store: DeployStore): Healing | null {
  const { apps } = store;
  const { healing = null } = store.notes();
  const isBack = ({ app, param }: Healing['lost'][number]) =>
    apps.values(app).some(({ name, value }) => name === param && value !== null);
  return healing && { ...healing, lost: healing.lost.filter((part) => !isBack(part)) };
}
