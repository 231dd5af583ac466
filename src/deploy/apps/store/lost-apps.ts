/**
 * Apps and values that a recovery file of 0.4.0 cannot restore. That recovery file has only the digest of a
 * local app's definition, and only the hash of each value beyond 64 KiB. A node heals from one when the
 * damage comes with the reboot of its upgrade, and may have healed before.
 *
 * The missing parts are looked for in the damaged database, and later in its copies: a disk may deliver
 * tomorrow what it refuses today. What must always hold: a part is taken only if it has the recorded hash,
 * and a missing part is reported as lost.
 */
import { isDeepStrictEqual } from 'node:util';
import { healingNote } from '../../../node/ports/index.ts';
import type { Healing } from '../../../node/ports/store-care.ts';
import { isParamKind, isSecretKind, type LostPart } from '../../../node/protocol/index.ts';
import type { AppStore, DeployStore } from '../../ports.ts';
import { lostAppsNote, type RecordedApp } from '../ports/recorded-app.ts';
import {
  createLocalApps,
  type RecordedApps,
  recordedApp,
  recordedDigestOf,
  shortHashOf,
} from './recorded-apps.ts';

/** Adds what the recovery file lacks from the rows of a damaged database. */
export function completedFrom(saved: AppStore, recoveryState: RecordedApps): Required<RecordedApps> {
  const found = withoutDefinition(recoveryState).flatMap(({ name, digest }) => {
    const definition = saved.app(name)?.definition;
    return definition !== undefined && recordedDigestOf(definition) === digest ? [definition] : [];
  });
  const apps = recoveryState.apps.map((app) => ({
    ...app,
    values: app.values.map(({ kept, ...value }) => ({
      ...value,
      kept: typeof kept === 'string' ? (savedValue(saved, app.name, value.name, kept) ?? kept) : kept,
    })),
  }));
  return { apps, definitions: [...(recoveryState.definitions ?? []), ...found] };
}

/**
 * Adds what `restored` lacks to a healing. An earlier loss stays named, and keeps its id and its dismissal
 * unless more is lost.
 */
export function withLosses(healing: Healing, earlier: Healing | null, restored: RecordedApps): Healing {
  const apps = withoutDefinition(restored).map(({ name }) => ({ app: name }));
  const values = restored.apps.flatMap(({ name: app, values }) =>
    values.flatMap(({ name: param, isOwn, kept }) =>
      isOwn && typeof kept === 'string' ? [{ part: { app, param }, hash: kept }] : [],
    ),
  );
  const parts = [...apps, ...values.map(({ part }) => part), ...(earlier?.lost ?? [])];
  const lost = [...new Map(parts.map((part) => [keyOf(part), part])).values()];
  if (lost.length === 0) return healing;
  // Keep the earlier incident only if no value is lost now: a value that it lists may have been set and lost
  // again.
  if (values.length === 0 && lost.length === earlier?.lost.length) return { ...earlier, at: healing.at };
  const hashes = Object.fromEntries(values.map(({ part, hash }) => [keyOf(part), hash]));
  return { ...healing, lost, hashes: { ...earlier?.hashes, ...hashes } };
}

/**
 * Removes a restored app from the lost parts. Otherwise its loss would be reported again when an operator
 * removes the app.
 */
export function withoutLostApp(healing: Healing, name: string): Healing {
  return { ...healing, lost: healing.lost.filter(({ app, param }) => app !== name || param !== undefined) };
}

/**
 * Stands in for a followed value of which the recovery file has only the hash. Null when the grove has no
 * plain value for it.
 */
export function followedValue(apps: AppStore, app: string, param: string) {
  const mapping = apps.mappingsOf(app).find(({ appParam }) => appParam === param);
  const row = mapping === undefined ? null : apps.groveParam(mapping.groveParam);
  if (row === null || !isParamKind(row.kind) || isSecretKind(row.kind)) return null;
  return { good: row.value, wanted: row.value };
}

// g[impl healing.tried-again]
/**
 * The step that takes back the lost definitions and values in the damaged copy; null if it holds none. `at`:
 * now, RFC 3339 UTC.
 */
export function findLost(store: DeployStore, { apps: saved }: DeployStore): ((at: string) => void) | null {
  const { apps } = store;
  const healing = store.note(healingNote);
  const lostApps = store.note(lostAppsNote);
  if (healing === null) return null;
  const completed = completedFrom(saved, { apps: lostApps ?? [] });
  const values = healing.lost.flatMap((part) => {
    const [{ app, param }, hash] = [part, healing.hashes?.[keyOf(part)]];
    if (param === undefined || hash === undefined || !isMissed(apps, saved, part)) return [];
    const kept = savedValue(saved, app, param, hash);
    return kept === null ? [] : [{ app, param, wanted: kept.wanted }];
  });
  if (values.length + completed.definitions.length === 0) return null;
  return (at) => {
    for (const { app, param: name, wanted: value } of values) {
      const row = apps.app(app);
      // An app without a row gets the value when it is revived.
      if (row === null) continue;
      const plain = { map: null, isApplied: false, progress: [], operation: null, durable: true };
      apps.changeApp({ ...plain, app, at, generation: row.generation + 1, values: [{ name, value }] });
    }
    const back = new Set(values.map(keyOf));
    const lost = healing.lost.filter((part) => !back.has(keyOf(part)));
    store.keepNotes(healingNote.of({ ...healing, lost }), lostAppsNote.of(completed.apps));
    createLocalApps(apps, completed, at);
  };
}

/** False once the param was set, unset or redefined since the loss. */
function isMissed(apps: AppStore, saved: AppStore, { app, param }: LostPart): boolean {
  if (apps.app(app) === null) return true;
  const declaredIn = (source: AppStore) =>
    source.app(app)?.definition.params.find(({ name }) => name === param);
  return (
    isDeepStrictEqual(declaredIn(apps), declaredIn(saved)) &&
    !apps.values(app).some(({ name }) => name === param)
  );
}

/** Null unless the rows have the value with this hash. */
function savedValue(saved: AppStore, app: string, param: string, hash: string) {
  const row = saved.app(app);
  const kept = row && recordedApp(saved, row).values.find(({ name }) => name === param)?.kept;
  return typeof kept === 'object' && shortHashOf(kept) === hash ? kept : null;
}

function withoutDefinition({ apps, definitions }: RecordedApps): readonly RecordedApp[] {
  const defined = new Set(definitions?.map(({ name }) => name));
  return apps.filter(({ name, isSigned }) => !isSigned && !defined.has(name));
}

function keyOf({ app, param = '' }: LostPart): string {
  return `${app}/${param}`;
}
