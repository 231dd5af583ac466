/** Reads and clears the notes about apps that a healing leaves in the store. */
import { type Healing, healingNote } from '../../../node/ports/index.ts';
import type { DeployStore } from '../../ports.ts';
import { lostAppsNote, unconfirmedAppsNote } from '../ports/recorded-app.ts';

/** The member has its version again. A signed app that this version does not assign will not come back. */
export function forgetWithdrawn(store: DeployStore): void {
  const isAwaited = ({ name, isSigned }: { name: string; isSigned: boolean }) =>
    !isSigned || store.apps.assignments.of(name) !== null;
  const lostApps = store.note(lostAppsNote);
  const unconfirmedApps = store.note(unconfirmedAppsNote);
  store.keepNotes(
    unconfirmedAppsNote.of(
      unconfirmedApps?.filter(({ name, isSigned }) => isSigned && store.apps.app(name) === null) ?? null,
    ),
    lostAppsNote.of(lostApps?.filter(isAwaited) ?? null),
  );
}

// g[impl healing.told]
/** The last healing, without the lost values that were set again. */
export function openHealing(store: DeployStore): Healing | null {
  const { apps } = store;
  const healing = store.note(healingNote);
  const isBack = ({ app, param }: Healing['lost'][number]) =>
    apps.values(app).some(({ name, value }) => name === param && value !== null);
  return healing && { ...healing, lost: healing.lost.filter((part) => !isBack(part)) };
}
