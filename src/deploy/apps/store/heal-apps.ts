/** Puts the apps of a recovery file into a database that lacks them. */

import { healingNote } from '../../../node/ports/index.ts';
import type { HealableState, LeaderState } from '../../../node/store/healing/recovery-state.ts';
import type { SavedRows } from '../../../node/store/node-store.ts';
import type { DeployStore } from '../../ports/deploy-store.ts';
import { lostAppsNote, type RecordedApp, unconfirmedAppsNote } from '../ports/recorded-app.ts';
import { completedFrom, withLosses } from './lost-apps.ts';
import { createLocalApps, type RecordedApps, recordedApps, recordedAppsIn } from './recorded-apps.ts';

const appTables = ['apps', 'app_params', 'grove_param_mappings', 'grove_mapping_progress'];

export function healApps(
  store: DeployStore,
  recoveryState: HealableState | LeaderState,
  { at, isCurrent, isWhole, healing }: SavedRows,
): void {
  const recorded = recordedAppsIn(recoveryState);
  if (recorded === null) return;
  const areWhole = appTables.every(isWhole);
  const areCurrent = isCurrent && areWhole && isWhole('grove_notes');
  const restored = areCurrent ? { apps: [] } : completedFrom(store.apps, recorded);
  if (!areCurrent) restoreApps(store, restored, areWhole, at);
  store.keepNotes(unconfirmedAppsNote.of('way' in recoveryState ? unconfirmedIn(recorded) : []));
  if (healing !== null) store.keepNotes(healingNote.of(withLosses(healing, recoveryState.healing, restored)));
}

export function unconfirmedIn({ apps }: RecordedApps): readonly RecordedApp[] {
  return apps.filter(({ unconfirmed }) => unconfirmed !== null);
}

// g[impl healing.apps]
/**
 * Keeps the apps that are as the recovery file says, and revives the others from it. A signed app waits for
 * its payload in the note `lostApps`.
 */
export function restoreApps(
  store: DeployStore,
  recoveryState: RecordedApps,
  areWhole: boolean,
  at: string,
): void {
  const { apps } = store;
  const saved = new Set(areWhole ? recordedApps(apps).apps.map((app) => JSON.stringify(app)) : []);
  const intact = new Set(
    recoveryState.apps.filter((app) => saved.has(JSON.stringify(app))).map(({ name }) => name),
  );
  const lostApps = recoveryState.apps.filter(({ name }) => !intact.has(name));
  for (const { definition } of apps.apps()) if (!intact.has(definition.name)) apps.removeApp(definition.name);
  store.keepNotes(lostAppsNote.of(lostApps));
  createLocalApps(apps, { ...recoveryState, apps: lostApps }, at);
}
