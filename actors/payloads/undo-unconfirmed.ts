/**
 * The one thing that apps do while a healed member waits for its version: the undo of a change that may have cut the member off.
 *
 * The version cannot arrive through a firewall that the change has closed, and the app's machine does not run without the version. So
 * the record has what the undo needs, and the change gets its usual time. When the version is back, the app runs and judges the change again.
 */
import { type AppValues, afterRestore, effectiveValues } from '../../src/apps/rules/index.ts';
import type { RecordedApp, UnconfirmedChange } from '../../src/ports/store-care.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';

export type UndoNeeds = Needs<'log', 'store' | 'clock' | 'changes' | 'secrets'>;

// g[impl healing.cut-off]
/** Returns the function that stops it. */
export function undoUnconfirmed(needs: UndoNeeds): () => void {
  const { wayBack = null, unconfirmedApps } = needs.ports.store.notes();
  const apps = wayBack === null ? [] : (unconfirmedApps ?? []);
  const stops = apps.map((app) => app.unconfirmed && undoLater(needs, app, app.unconfirmed));
  return () => {
    for (const stop of stops) stop?.();
  };
}

function undoLater(needs: UndoNeeds, app: RecordedApp, change: UnconfirmedChange): () => void {
  const { ports, log } = needs;
  const { store, clock, changes } = ports;
  const { withinMs, definition, isEarlierDefinition } = change;
  let cancel = () => {};
  const failed = (detail: string) => {
    log.warn('an unconfirmed change could not be undone, and is tried again', { app: app.name, detail });
    timer = clock.setTimeout(due, withinMs);
  };
  const undo = () => {
    if (store.notes().wayBack == null) return;
    const row = store.apps.app(app.name);
    // A probation that went on would take the last good files for those of the change.
    if (row !== null) store.apps.changeSafety(app.name, { phase: afterRestore(row).phase });
    log.warn('an unconfirmed change is undone, because it may keep this node from its grove', {
      app: app.name,
    });
    const task = { id: 'unconfirmed', definition, isEarlierDefinition, hasWorked: app.hasWorked };
    const news = { reason: 'undo', groveSeq: null, changes: [], stamp: null } as const;
    ({ cancel } = changes.undo(
      { ...task, ...news, values: goodValues(needs, app, change) },
      { done: ({ failure }) => failure && failed(failure.message) },
    ));
  };
  const due = () => whenStoreFails(undo, failed);
  let timer = clock.setTimeout(due, withinMs);
  return () => {
    clock.clearTimeout(timer);
    cancel();
  };
}

/** Null unless the record has them all. The undo then takes the files of the journal. */
function goodValues(
  { ports }: UndoNeeds,
  app: RecordedApp,
  { definition }: UnconfirmedChange,
): AppValues | null {
  if (!app.hasWorked) return null;
  const values: { [name: string]: { value: string } } = {};
  for (const { name, isSecret, kept } of app.values) {
    if (typeof kept === 'string') return null;
    if (kept.good === null) continue;
    const opened = isSecret ? ports.secrets.open(kept.good, { app: app.name, param: name }) : null;
    if (opened?.ok === false) return null;
    values[name] = { value: opened?.value ?? kept.good };
  }
  return effectiveValues(definition, values);
}
