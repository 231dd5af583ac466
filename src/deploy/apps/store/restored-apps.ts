/**
 * Prepares the apps in the database of a backup.
 *
 * A backup does not know what the services have run since, but the recovery file of the replaced node does.
 * So an app that has taken anything newer from the grove is revived from that recovery file, as in a healing:
 * it keeps what it ran, and what waited goes on waiting. Without a recovery file the machine may be another
 * one, on which no command has run yet. Each app then runs once, as `outdated-backup.ts` says.
 */

import type { RejoinRoute } from '../../../node/ports/store-care.ts';
import { confirmedVersion, isLater } from '../../../node/protocol/index.ts';
import { holdApps } from '../../../node/store/healing/restore-state.ts';
import type { NodeStore, RecoveryState } from '../../../node/store/index.ts';
import type { DeployTables } from '../../ports.ts';
import { restoredAtNote, restoredMark, restoreNote } from '../ports/app-notes.ts';
import { lostAppsNote, type RecordedApp, unconfirmedAppsNote } from '../ports/recorded-app.ts';
import { afterRestore, isRunFor } from '../rules/index.ts';
import { restoreApps, unconfirmedIn } from './heal-apps.ts';
import { recordedApps, recordedAppsIn } from './recorded-apps.ts';

type Store = NodeStore & DeployTables;

/** Returns the apps that run once after the start. `at`: RFC 3339 UTC. */
export function markAppsRestored(store: Store, at: string): readonly string[] {
  const seq = store.inForce()?.payload.seq ?? 0;
  store.keepNotes(restoredAtNote.of(at), restoreNote.of({ at, seq }));
  const rows = store.apps.apps();
  for (const row of rows) {
    const runs = row.installed && isRunFor(row.definition);
    const restored = row.restored ?? (runs ? { seq, isOutdated: false } : null);
    store.apps.changeSafety(row.definition.name, { ...afterRestore(row), restored });
  }
  const apps = rows.flatMap(({ installed, definition }) => (installed ? [definition.name] : []));
  for (const app of apps) store.apps.setPendingRun(app, 'run');
  return apps;
}

/** The part of the apps in the watch for copies of the data directory. */
export function copiedAppsOf(store: Store) {
  return {
    isRestored: (seq: number) => {
      const restore = store.note(restoreNote);
      return restore?.seq === seq && restore.greeting === undefined && restore.copiedApps === undefined;
    },
    markCopied: (at: string, seq: number) => markAppsCopied(store, at, seq),
  };
}

// g[impl restore.copied]
/** Unlike a restore, this makes no app run, because the node may only have moved. */
export function markAppsCopied(store: Store, at: string, seq: number): void {
  const copiedApps = store.apps.apps().map(({ definition }) => definition.name);
  store.keepNotes(restoreNote.of({ at, seq, copiedApps }));
  // The owner in the seal of a file with secrets may be that of another machine.
  for (const app of copiedApps)
    for (const file of store.apps.files(app))
      if (file.madeFrom.includes('\n'))
        store.apps.saveFile(app, { ...file, madeFrom: restoredMark + file.madeFrom });
}

// g[impl window.restored-in-place]
/**
 * Follows `markAppsRestored`. `recoveryState`: of the same node, just before the restore. Returns the apps
 * that are ahead of the backup.
 */
export function keepWhatRan(store: Store, recoveryState: RecoveryState): readonly string[] {
  const restore = store.note(restoreNote);
  const lostApps = store.note(lostAppsNote);
  if (restore == null || !('way' in recoveryState) || !canCatchUp(store, recoveryState.way)) return [];
  // Release 0.6.0 wrote this field while its recovery file did not tell what the services had run.
  if ('restore' in recoveryState) return [];
  const recorded = recordedAppsIn(recoveryState);
  if (recorded === null) return [];
  store.keepNotes(restoreNote.of({ ...restore, hasRecord: true }));
  // The recovery file knows no more than the backup about an app that has not worked since an earlier
  // restore.
  const unknown = new Set(recorded.apps.flatMap(({ name, restored }) => (restored ? name : [])));
  for (const { definition, phase } of store.apps.apps()) {
    const { confirmed } = recorded.apps.find(({ name }) => name === definition.name) ?? {};
    if (!unknown.has(definition.name))
      store.apps.changeSafety(definition.name, { phase, restored: null, ...(confirmed && { confirmed }) });
  }
  const { definitions, apps } = recordedApps(store.apps);
  const saved = new Map([...apps, ...(lostApps ?? [])].map((app) => [app.name, app]));
  const ahead = recorded.apps.flatMap((ran) => aheadOf(saved.get(ran.name), ran) ?? []);
  if (ahead.length === 0) return [];
  for (const app of ahead) saved.set(app.name, { ...app, migratesAfter: 'restore' });
  const local = definitions.filter(({ name }) => saved.get(name)?.isSigned === false);
  restoreApps(store, { definitions: local, apps: [...saved.values()] }, true, restore.at);
  // Below the recorded version, the backup's values would look like a change.
  // That version becomes no floor, because an operator may restore nodes to give up its whole term.
  holdApps(store, { ...recoveryState.way, backupSeq: restore.seq });
  // An unconfirmed change may be what keeps that version away, and is then undone as in a healing.
  store.keepNotes(unconfirmedAppsNote.of(unconfirmedIn(recorded).filter(({ name }) => saved.has(name))));
  return ahead.map(({ name }) => name);
}

/**
 * Catching up needs a peer to send the recorded version, and a recovery file at least as recent as the
 * backup.
 */
function canCatchUp(store: Store, way: RejoinRoute): boolean {
  const inForce = store.inForce();
  return (
    inForce?.payload.grove_id === way.groveId &&
    (way.hasPeers ?? inForce.payload.members.length > 1) &&
    !isLater(inForce.current, confirmedVersion(way))
  );
}

/**
 * Null if the grove has given the app nothing since the backup. Local definitions and values that were set on
 * site are the backup's.
 */
function aheadOf(saved: RecordedApp | undefined, ran: RecordedApp): RecordedApp | null {
  if (!ran.hasWorked) return null;
  if (saved === undefined) return ran.isSigned ? ran : null;
  const followed = ({ values }: RecordedApp) => values.filter(({ name }) => isFollowed(name));
  const isFollowed = (name: string) =>
    Object.hasOwn(ran.follows, name) && (ran.isSigned || ran.follows[name] === saved.follows[name]);
  const given = (app: RecordedApp) => JSON.stringify([ran.isSigned && app.digest, followed(app)]);
  if (given(ran) === given(saved)) return null;
  const own = saved.values.filter(({ name, isOwn }) => !isFollowed(name) && (isOwn || !ran.isSigned));
  const values = new Map(
    [...(ran.isSigned ? ran.values : followed(ran)), ...own].map((one) => [one.name, one]),
  );
  const state = ran.isSigned
    ? ran
    : { ...ran, digest: saved.digest, follows: saved.follows, isPrepared: false };
  return { ...state, values: [...values.values()] };
}
