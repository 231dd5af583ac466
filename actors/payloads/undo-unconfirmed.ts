/**
 * Undoes an unconfirmed change of a healed member from its record, in the two cases where the app's machine cannot do it.
 *
 * The version cannot arrive through a firewall that the change has closed, and the app's machine does not run without the version. And a
 * signed app that the grove withdraws before the app is back never gets a machine again. In both cases the change gets its usual time, and
 * is then undone. An app that does come back runs and judges the change again.
 *
 * What must always hold: only a change in the note `unconfirmedApps` is undone here. It leaves the note when it is undone, when the
 * app's machine takes over, and when the node leaves its grove.
 */
import { type AppValues, afterRestore, effectiveValues } from '../../src/apps/rules/index.ts';
import type { CompleteStore } from '../../src/ports/index.ts';
import type { RecordedApp, UnconfirmedChange } from '../../src/ports/store-care.ts';
import { filesOfOthers } from '../apps/file-owners.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';

export type UndoNeeds = Needs<'log', 'store' | 'clock' | 'changes' | 'secrets'>;

/** Nobody can hold or mend a withdrawn app, so its undo is given up after so many failures. */
const withdrawnFailuresMax = 3;

/** Returns the function that stops it. */
export function undoUnconfirmed(needs: UndoNeeds): () => void {
  const apps = needs.ports.store.notes().unconfirmedApps ?? [];
  const stops = apps.map((app) => app.unconfirmed && undoLater(needs, app, app.unconfirmed));
  return () => {
    for (const stop of stops) stop?.();
  };
}

// g[impl healing.cut-off] g[impl healing.withdrawn]
function standingOf(store: CompleteStore, name: string, { link }: UnconfirmedChange) {
  const { wayBack = null, unconfirmedApps } = store.notes();
  if (!unconfirmedApps?.some((app) => app.name === name)) return 'over';
  if (wayBack !== null) return link === null ? 'waits' : 'may-cut-off';
  const { apps, care } = store;
  // `filesOfOthers` knows only apps with a row, so the undo waits until the helper has verified each new definition.
  const isVerifying = apps.assignments
    .all()
    .some(({ app, is }) => is === 'offered' && apps.app(app) === null);
  // A store in memory would forget the undo.
  const canUndo = !isVerifying && care.condition().unwritable === null;
  return canUndo && apps.assignments.of(name) === null ? 'withdrawn' : 'waits';
}

function undoLater(needs: UndoNeeds, app: RecordedApp, change: UnconfirmedChange): () => void {
  const { ports, log } = needs;
  const { store, clock, changes } = ports;
  const { withinMs, definition, isEarlierDefinition } = change;
  const { name, hasWorked } = app;
  let timer: unknown = null;
  let cancel = () => {};
  let withdrawnFailures = 0;

  /** Only this step is repeated when the store fails, so that a full disk does not repeat the undo. */
  function attempt(step: () => void): void {
    whenStoreFails(step, (detail) => tryAgain(step, detail));
  }

  function later(step: () => void): void {
    timer = clock.setTimeout(() => attempt(step), withinMs);
  }

  function tryAgain(step: () => void, detail: string): void {
    log.warn('an unconfirmed change could not be undone, and is tried again', { app: name, detail });
    later(step);
  }

  function look(): void {
    const standing = standingOf(store, name, change);
    if (standing === 'waits') later(look);
    else if (standing === 'withdrawn') undo('the grove has withdrawn its app', failWithdrawn);
    else if (standing === 'may-cut-off')
      undo('it may keep this node from its grove', (detail) => tryAgain(look, detail));
  }

  function undo(why: string, fail: (detail: string) => void): void {
    const row = store.apps.app(name);
    // A probation that went on would take the last good files for those of the change.
    if (row !== null) store.apps.changeSafety(name, { phase: afterRestore(row).phase });
    log.warn(`an unconfirmed change is undone, because ${why}`, { app: name });
    const task = { id: 'unconfirmed', definition, isEarlierDefinition, hasWorked };
    const news = { reason: 'undo', groveSeq: null, changes: [], stamp: null } as const;
    ({ cancel } = changes.undo(
      { ...task, ...news, ...filesOfOthers(store.apps, definition), values: goodValues(needs, app, change) },
      { done: ({ failure }) => (failure === null ? attempt(forget) : fail(failure.message)) },
    ));
  }

  function failWithdrawn(detail: string): void {
    withdrawnFailures += 1;
    if (withdrawnFailures < withdrawnFailuresMax) tryAgain(look, detail);
    else {
      log.warn('the change of a withdrawn app could not be undone, and stays', { app: name, detail });
      attempt(forget);
    }
  }

  function forget(): void {
    const isWithdrawn = standingOf(store, name, change) === 'withdrawn';
    const { unconfirmedApps, lostApps } = store.notes();
    const isOther = (other: RecordedApp) => other.name !== name;
    store.keepNotes({
      unconfirmedApps: unconfirmedApps?.filter(isOther) ?? null,
      ...(isWithdrawn && { lostApps: lostApps?.filter(isOther) ?? null }),
    });
    if (!isWithdrawn) return;
    changes.forget(
      { id: 'forget', definition },
      {
        done: ({ failure }) =>
          failure && log.warn('the journal of a removed app stays', { app: name, detail: failure.message }),
      },
    );
  }

  later(look);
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
