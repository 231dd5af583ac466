/**
 * Gives an app that was created again the state that the recovery file has of it.
 *
 * The machine still runs what the app put there. So the app must not begin as a new one, whose first failure
 * would take the service away with `on_first_undo`. It gets its last good values back, and its first run is a
 * repair, as after a restore. Whatever the grove has changed meanwhile is then an ordinary change with an
 * ordinary undo.
 *
 * An app with `on_drift: report` gets no such repair, which would overwrite an edit. The comparison of its
 * files reports what differs.
 */

import { healingNote, type NotesAccess } from '../../../node/ports/index.ts';
import { assert } from '../../../node/protocol/index.ts';
import type { SqlConnection } from '../../../node/store/database.ts';
import { type Declared, write } from '../../../node/store/write-needs.ts';
import type { AppChange, AppRow, AppStore } from '../ports/app-store.ts';
import { lostAppsNote, type RecordedApp, unconfirmedAppsNote } from '../ports/recorded-app.ts';
import {
  type AppDefinition,
  type AppFailure,
  type AppPhase,
  afterRestore,
  hasPrepare,
  isTemporary,
  judgedChangeOf,
  prepareMark,
  settledPhase,
} from '../rules/index.ts';
import { followedValue, withoutLostApp } from './lost-apps.ts';
import { recordedDigestOf } from './recorded-apps.ts';

/** The store of apps, in which an app that a healing has lost is revived when its definition comes back. */
export function revivingApps(
  connection: SqlConnection,
  apps: Declared<AppStore>,
  notes: NotesAccess,
): Declared<AppStore> {
  const created = ({ name }: AppDefinition, create: () => void) =>
    connection.write(() => {
      create();
      const lostApps = notes.note(lostAppsNote);
      const unconfirmedApps = notes.note(unconfirmedAppsNote);
      const healing = notes.note(healingNote);
      const recorded = lostApps?.find((app) => app.name === name);
      if (recorded === undefined) return;
      reviveApp(apps, recorded);
      notes.keepNotes(
        lostAppsNote.of(lostApps?.filter((app) => app !== recorded) ?? null),
        unconfirmedAppsNote.of(unconfirmedApps?.filter((app) => app.name !== name) ?? null),
        healingNote.of(healing && withoutLostApp(healing, name)),
      );
    });
  return {
    ...apps,
    createApp: write(apps.createApp.needs, (row) => created(row.definition, () => apps.createApp(row))),
    assignments: {
      ...apps.assignments,
      begin: write(apps.assignments.begin.needs, (definition, ...rest) =>
        created(definition, () => apps.assignments.begin(definition, ...rest)),
      ),
    },
  };
}

// g[impl healing.apps]
function reviveApp(apps: AppStore, recorded: RecordedApp): void {
  const { name: app, hasWorked, hold, unconfirmed, restored = null } = recorded;
  const row = (): AppRow => {
    const stored = apps.app(app);
    assert(stored !== null, `the app ${app} is stored when it is revived`);
    return stored;
  };
  const { definition, createdAt: at } = row();
  const change = (part: Partial<Pick<AppChange, 'map' | 'values'>>) => {
    const generation = row().generation + (part.values?.length ? 1 : 0);
    const nothing = { map: null, values: [], isApplied: false, progress: [], operation: null };
    apps.changeApp({ app, at, generation, durable: true, ...nothing, ...part });
  };
  const isSameDefinition = recordedDigestOf(definition) === recorded.digest;
  if (isSameDefinition) {
    for (const { appParam } of apps.mappingsOf(app)) apps.unmap(app, appParam);
    for (const [appParam, groveParam] of Object.entries(recorded.follows))
      change({ map: { appParam, groveParam } });
    apps.markMissed();
  }

  const values = valuesFor(apps, definition, recorded);
  const isLastGood = isSameDefinition && recorded.isDefinitionGood;
  if (hasWorked) {
    change({ values: values.map(({ name, good }) => ({ name, value: good })) });
    apps.changeSafety(app, { phase: settledPhase, runsWith: 'wanted', isLastGood: true });
    // Another definition than the last good one is judged, and undone with the files of the journal.
    if (!isLastGood) apps.setPendingRun(app, 'definition');
    else if (definition.on_drift !== 'report' || recorded.isRunPending) apps.setPendingRun(app, 'run');
  }
  const newer = values.filter(({ good, wanted }) => !hasWorked || wanted !== good);
  change({ values: newer.map(({ name, wanted }) => ({ name, value: wanted })) });

  const undone = isSameDefinition ? recorded.undone : null;
  if (undone !== null)
    apps.changeSafety(app, { phase: undonePhase(row(), recorded, undone), failure: undone });
  else if (
    unconfirmed != null &&
    (unconfirmed.link !== null || (unconfirmed.mayBeInForce && isSameDefinition && hasWorked && !isLastGood))
  ) {
    // The service may already run the unconfirmed change, so resume the change and its probation. As a new
    // change it would wait for a working link, or for its window.
    const change = { ...judgedChangeOf(row()), link: unconfirmed.link };
    apps.changeSafety(app, { phase: { is: 'changing', change, isInherited: true } });
  }
  const { phase } = row().pendingRun === 'run' ? afterRestore(row()) : row();
  const isPrepared = recorded.isPrepared && isSameDefinition && hasPrepare(definition);
  const prepared = isPrepared ? prepareMark(definition) : null;
  const { confirmed = [], migratesAfter = null } = recorded;
  apps.changeSafety(app, { phase, hold, restored, prepared, confirmed, migratesAfter });
}

/** The recorded values that this definition can use. */
function valuesFor(apps: AppStore, { name: app, params }: AppDefinition, recorded: RecordedApp) {
  return recorded.values.flatMap(({ name, isSecret, isOwn, kept }) => {
    if (!params.some((param) => param.name === name && param.secret === isSecret)) return [];
    if (typeof kept !== 'string') return [{ name, ...kept }];
    const followed = isOwn || isSecret ? null : followedValue(apps, app, name);
    return followed === null ? [] : [{ name, ...followed }];
  });
}

/**
 * The undone state does not run again by itself. Without the whole last good state, that state cannot be
 * repaired either.
 */
function undonePhase(row: AppRow, recorded: RecordedApp, cause: AppFailure): AppPhase {
  const isGoodKnown =
    recorded.isDefinitionGood && recorded.values.every(({ kept }) => typeof kept !== 'string');
  if (recorded.hasWorked && !isGoodKnown) return { is: 'stopped', why: cause.message, resumes: settledPhase };
  return {
    is: 'undone',
    change: judgedChangeOf(row),
    cause,
    retry: isTemporary(cause) && !cause.isFinal ? 'after-back-off' : 'never',
    templates: null,
  };
}
