/**
 * Undoes an unconfirmed change of a healed member from its record, in the two cases where the app's machine cannot do it.
 *
 * The version cannot arrive through a firewall that the change has closed, and the app's machine does not run without the version. So
 * the change gets its usual time, and is then undone. When the version is back, the app runs and judges the change again.
 *
 * A signed app that the grove withdraws before the app is back never gets a machine again. Its change is undone without a wait.
 *
 * What must always hold: a change stays in the note `unconfirmedApps` until it is undone or its app is back, and is undone only once.
 */
import { type AppValues, afterRestore, effectiveValues } from '../../src/apps/rules/index.ts';
import type { CompleteStore } from '../../src/ports/index.ts';
import type { RecordedApp, UnconfirmedChange } from '../../src/ports/store-care.ts';
import { filesOfOthers } from '../apps/file-owners.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';

export type UndoNeeds = Needs<'log', 'store' | 'clock' | 'changes' | 'secrets'>;

export interface Undoing {
  /** The member has its version again. */
  hurry(): void;
  stop(): void;
}

/** Nobody can hold or mend a withdrawn app, so its undo is given up after so many failures. */
const withdrawnFailuresMax = 3;

export function undoUnconfirmed(needs: UndoNeeds): readonly Undoing[] {
  const apps = needs.ports.store.notes().unconfirmedApps ?? [];
  return apps.flatMap((app) => (app.unconfirmed === null ? [] : [watchChange(needs, app, app.unconfirmed)]));
}

// g[impl healing.cut-off] g[impl healing.withdrawn]
function standingOf(store: CompleteStore, { name, isSigned }: RecordedApp, { link }: UnconfirmedChange) {
  if (store.notes().wayBack != null) return link === null ? 'waits' : 'may-cut-off';
  if (!isSigned || store.apps.app(name) !== null) return 'is-back';
  // A store in memory would forget the undo.
  const isWritable = store.care.condition().unwritable === null;
  return isWritable && store.apps.assignments.of(name) === null ? 'withdrawn' : 'waits';
}

function watchChange(needs: UndoNeeds, app: RecordedApp, change: UnconfirmedChange): Undoing {
  const { ports, log } = needs;
  const { store, clock, changes } = ports;
  const { withinMs, definition, isEarlierDefinition } = change;
  const { name, hasWorked } = app;
  let timer: unknown = null;
  let cancel = () => {};
  let withdrawnFailures = 0;

  const lookIn = (delayMs: number) => {
    clock.clearTimeout(timer);
    timer = clock.setTimeout(() => whenStoreFails(look, failed), delayMs);
  };
  const failed = (detail: string) => {
    log.warn('an unconfirmed change could not be undone, and is tried again', { app: name, detail });
    lookIn(withinMs);
  };
  const without = (apps: readonly RecordedApp[] | null = null) =>
    apps?.filter((other) => other.name !== name) ?? null;
  const forgetChange = () => store.keepNotes({ unconfirmedApps: without(store.notes().unconfirmedApps) });
  const forgetApp = () => {
    forgetChange();
    if (standingOf(store, app, change) !== 'withdrawn') return;
    store.keepNotes({ lostApps: without(store.notes().lostApps) });
    changes.forget(
      { id: 'forget', definition },
      {
        done: ({ failure }) =>
          failure && log.warn('the journal of a removed app stays', { app: name, detail: failure.message }),
      },
    );
  };
  const failedWithdrawn = (detail: string) => {
    withdrawnFailures += 1;
    if (withdrawnFailures < withdrawnFailuresMax) return failed(detail);
    log.warn('the unconfirmed change of a withdrawn app could not be undone, and stays', {
      app: name,
      detail,
    });
    forgetApp();
  };

  function look(): void {
    timer = null;
    const standing = standingOf(store, app, change);
    if (standing === 'waits') lookIn(withinMs);
    else if (standing === 'is-back') forgetChange();
    else if (standing === 'withdrawn') undo('the grove has withdrawn its app', failedWithdrawn);
    else undo('it may keep this node from its grove', failed);
  }

  function undo(why: string, whenFailed: (detail: string) => void): void {
    const row = store.apps.app(name);
    // A probation that went on would take the last good files for those of the change.
    if (row !== null) store.apps.changeSafety(name, { phase: afterRestore(row).phase });
    log.warn(`an unconfirmed change is undone, because ${why}`, { app: name });
    const task = { id: 'unconfirmed', definition, isEarlierDefinition, hasWorked };
    const news = { reason: 'undo', groveSeq: null, changes: [], stamp: null } as const;
    ({ cancel } = changes.undo(
      { ...task, ...news, ...filesOfOthers(store.apps, definition), values: goodValues(needs, app, change) },
      {
        done: ({ failure }) =>
          whenStoreFails(() => (failure === null ? forgetApp() : whenFailed(failure.message)), failed),
      },
    ));
  }

  lookIn(store.notes().wayBack == null ? 0 : withinMs);
  return {
    hurry: () => {
      if (timer !== null) lookIn(0);
    },
    stop: () => {
      clock.clearTimeout(timer);
      cancel();
    },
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
