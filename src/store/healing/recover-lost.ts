/** Looks in the copies of `damaged/` for what a healing could not save: a disk may deliver tomorrow what it refuses today. */
import { isDeepStrictEqual } from 'node:util';
import type { CompleteAppStore } from '../../ports/app-store.ts';
import type { Healing } from '../../ports/store-care.ts';
import type { LostPart } from '../../protocol/index.ts';
import { type NodeStore, openStore } from '../open-store.ts';
import { damagedCopies } from './damaged-files.ts';
import { salvageFrom } from './heal.ts';
import { completedFrom, savedValue } from './recorded-apps.ts';
import { keyOf, reviveLocalApps } from './restore-state.ts';
import { withoutGrove } from './salvage.ts';

/** Something is lost, and no operator has accepted that. */
export function hasOpenLoss(healing: Healing | null | undefined): healing is Healing {
  return healing != null && healing.lost.length > 0 && healing.isDismissed !== true;
}

export function canRecoverLost(store: NodeStore, directory: string): boolean {
  return damagedCopies(directory).some((copy) => findLost(store, copy) !== null);
}

// g[impl healing.tried-again]
/** Call it before the actors start. `at`: now, RFC 3339 UTC. */
export function recoverLost(store: NodeStore, directory: string, at: string): void {
  const { apps } = store;
  for (const copy of damagedCopies(directory)) {
    const found = findLost(store, copy);
    if (found === null) continue;
    for (const { app, param: name, wanted: value } of found.values) {
      const row = apps.app(app);
      // An app without a row gets the value when it is revived.
      if (row === null) continue;
      const plain = { map: null, told: false, progress: [], operation: null, durable: true };
      apps.changeApp({ ...plain, app, at, generation: row.generation + 1, values: [{ name, value }] });
    }
    const back = new Set(found.values.map(keyOf));
    const lost = found.healing.lost.filter((part) => !back.has(keyOf(part)));
    store.keepNotes({ healing: { ...found.healing, lost }, lostApps: found.lostApps });
    reviveLocalApps(store, found.lostApps, at);
  }
}

/** Null when the copy has nothing that is still missed. */
function findLost(store: NodeStore, copy: string) {
  const { healing, lostApps: waiting } = store.notes();
  if (!hasOpenLoss(healing)) return null;
  const saved = openStore({ directory: ':memory:', image: withoutGrove(salvageFrom(copy).image, []) });
  try {
    const lostApps = (waiting ?? []).map((app) => completedFrom(saved.apps, app));
    const values = healing.lost.flatMap((part) => {
      const [{ app, param }, hash] = [part, healing.hashes?.[keyOf(part)]];
      if (param === undefined || hash === undefined || !isMissed(store.apps, saved.apps, part)) return [];
      const kept = savedValue(saved.apps, app, param, hash);
      return kept === null ? [] : [{ app, param, wanted: kept.wanted }];
    });
    return values.length === 0 && isDeepStrictEqual(lostApps, waiting ?? [])
      ? null
      : { healing, lostApps, values };
  } finally {
    saved.close();
  }
}

/** False once the param was set, unset or redefined since the loss. */
function isMissed(apps: CompleteAppStore, saved: CompleteAppStore, { app, param }: LostPart): boolean {
  if (apps.app(app) === null) return true;
  const declaredIn = (source: CompleteAppStore) =>
    source.app(app)?.definition.params.find(({ name }) => name === param);
  return (
    isDeepStrictEqual(declaredIn(apps), declaredIn(saved)) &&
    !apps.values(app).some(({ name }) => name === param)
  );
}
