/**
 * Undoes an unconfirmed change of a healed member from its record, in the two cases where the app's machine cannot do it.
 *
 * The version cannot arrive through a firewall that the change has closed, and the app's machine does not run without the version. So
 * the change gets its usual time, and is then undone. When the version is back, the app runs and judges the change again.
 *
 * A signed app that the grove has withdrawn meanwhile never gets a machine again. Its change is undone as soon as the version is back.
 */
import { type AppValues, afterRestore, effectiveValues } from '../../src/apps/rules/index.ts';
import type { RecordedApp, UnconfirmedChange } from '../../src/ports/store-care.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';

export type UndoNeeds = Needs<'log', 'store' | 'clock' | 'changes' | 'secrets'>;

// g[impl healing.cut-off] g[impl healing.withdrawn]
/** Returns the function that stops it. */
export function undoUnconfirmed(needs: UndoNeeds): () => void {
  const { wayBack = null, unconfirmedApps } = needs.ports.store.notes();
  const isWithdrawn = wayBack === null;
  const stops = (unconfirmedApps ?? []).map((app) => {
    const { unconfirmed } = app;
    if (unconfirmed === null || (unconfirmed.link === null && !isWithdrawn)) return null;
    return undoLater(needs, app, unconfirmed, isWithdrawn);
  });
  return () => {
    for (const stop of stops) stop?.();
  };
}

function undoLater(
  needs: UndoNeeds,
  app: RecordedApp,
  change: UnconfirmedChange,
  isWithdrawn: boolean,
): () => void {
  const { ports, log } = needs;
  const { store, clock, changes } = ports;
  const { withinMs, definition, isEarlierDefinition } = change;
  let cancel = () => {};
  const failed = (detail: string) => {
    log.warn('an unconfirmed change could not be undone, and is tried again', { app: app.name, detail });
    timer = clock.setTimeout(due, withinMs);
  };
  const forget = () => {
    const others = store.notes().unconfirmedApps?.filter(({ name }) => name !== app.name);
    store.keepNotes({ unconfirmedApps: others ?? null });
  };
  const undo = () => {
    const row = store.apps.app(app.name);
    // The grove has assigned the app again, and its machine is in charge.
    if (isWithdrawn && row !== null) return forget();
    if (!isWithdrawn && store.notes().wayBack == null) return;
    // A probation that went on would take the last good files for those of the change.
    if (row !== null) store.apps.changeSafety(app.name, { phase: afterRestore(row).phase });
    const why = isWithdrawn ? 'the grove has withdrawn its app' : 'it may keep this node from its grove';
    log.warn(`an unconfirmed change is undone, because ${why}`, { app: app.name });
    const task = { id: 'unconfirmed', definition, isEarlierDefinition, hasWorked: app.hasWorked };
    const news = { reason: 'undo', groveSeq: null, changes: [], stamp: null } as const;
    ({ cancel } = changes.undo(
      { ...task, ...news, values: goodValues(needs, app, change) },
      {
        done: ({ failure }) => {
          if (failure !== null) failed(failure.message);
          else if (isWithdrawn) whenStoreFails(forget, failed);
        },
      },
    ));
  };
  const due = () => whenStoreFails(undo, failed);
  let timer = clock.setTimeout(due, isWithdrawn ? 0 : withinMs);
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
