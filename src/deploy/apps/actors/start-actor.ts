/** Recovers one app at the node's start: classifies an interrupted run, and finds the remaining work. */

import type { OwnTrial } from '../../../../actors/gossip/own-trial.ts';
import { callbackActor, whenStoreFails } from '../../../../actors/index.ts';
import type { Needs } from '../../actors/resources.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import type { AppRow, AppStore, OperationRow } from '../../ports.ts';
import type { RecordDone, StartInput, StartRecorded, StartWork } from '../machine/worker-context.ts';
import { afterNodeStart, isAwaited, needsPrepare, type PhaseChange } from '../rules/index.ts';
import { stampOf, storedApp } from './app-values.ts';
import { assignmentOf } from './assigned-change.ts';
import { untriedText } from './grove-value.ts';
import { copyLastGood } from './last-good.ts';
import { runKindOf } from './operation-actor.ts';
import { rolledBack } from './operator-events.ts';
import { proposeStep } from './phase-writer.ts';

export function recordStartActor(
  needs: Needs<'reporter' | 'files' | 'pace' | 'log', 'store' | 'secrets' | 'signer'>,
) {
  const { ports, reporter, files, pace, log } = needs;
  const { apps } = ports.store;
  return callbackActor<{ type: string }, StartInput>(({ input: { app, operation }, sendBack, self }) => {
    const fail = (detail: string) => {
      log.warn('the start of an app could not be stored', { app, detail });
      sendBack({ type: 'record.failed', detail } satisfies RecordDone);
    };
    /** Stores the phase change, if any, and calls `then` with the updated row. */
    const take = (row: AppRow, next: PhaseChange | null, then: (row: AppRow) => void) =>
      next === null
        ? then(row)
        : proposeStep(self, { row, next }, (answer) =>
            answer.ok ? whenStoreFails(() => then(storedApp(ports, app)), fail) : fail(answer.reason),
          );

    whenStoreFails(() => {
      const before = storedApp(ports, app);
      const cut = operation === null ? null : apps.operation(operation);
      if (cut !== null) pace.of(app).interruptedStamp = stampOf(before);
      const trial = reporter.ownTrial();
      const finish = (row: AppRow) => {
        const events: DeployEvent[] = cut?.state === 'succeeded' ? rolledBack(before, row.phase, cut) : [];
        // Compare the files again: a new phase or prepared mark makes the comparison at the start stale.
        if (row.phase.is !== before.phase.is || row.prepared !== before.prepared) files.look(app);
        sendBack({
          type: 'start.recorded',
          ...workAtStart(apps, row, cut, apps.untoldApps().includes(app)),
          events,
        } satisfies StartRecorded);
      };
      take(before, stepAtStart(apps, before, cut), (row) =>
        take(row, trial && recoverUntried(needs, row, trial), finish),
      );
    }, fail);
  });
}

/**
 * Whether the app needs recovery. `cut` is the interrupted operation; the store has already finished a plain
 * one that succeeded.
 */
export function isUnfinished({ phase, triedParams, lastError }: AppRow, cut: OperationRow | null): boolean {
  const isPlain = phase.is === 'settled' && triedParams.length === 0 && cut?.reason !== 'prepare';
  return !isPlain || (cut === null ? lastError !== null : cut.state !== 'succeeded');
}

// g[impl change.start] g[impl change.crash]
function stepAtStart(apps: AppStore, row: AppRow, cut: OperationRow | null): PhaseChange | null {
  if (!isUnfinished(row, cut)) return null;
  const [last] = apps.operations(row.definition.name, 1);
  const cutRun = cut && { run: runKindOf(cut), isDone: cut.state === 'succeeded' };
  const step = afterNodeStart(row, cutRun, last === undefined ? null : runKindOf(last));
  return step.phase !== row.phase || step.endings !== undefined || cut?.state === 'succeeded' ? step : null;
}

// g[impl actuation.restart]
/**
 * An interrupted or failed operation waits for its back-off. Values that have not run yet start an operation
 * at once.
 */
export function workAtStart(
  apps: AppStore,
  row: AppRow,
  cut: OperationRow | null,
  isUndelivered: boolean,
): StartWork {
  const { installed, attempts } = row;
  const mayRun = row.phase.is !== 'stopped';
  const installAgain = mayRun && !installed && cut?.kind === 'install';
  return {
    installed,
    attempts,
    installAgain,
    failed: mayRun && attempts > 0 && (isUndelivered || installAgain),
    work: (isUndelivered && attempts === 0) || needsDecision(row) || isAwaited(assignmentOf(apps, row)),
  };
}

/**
 * Whether the stored state needs a decision at the start, so that the app's worker goes on in the stored
 * phase.
 */
export function needsDecision(row: AppRow): boolean {
  return (
    row.isRetryDue === true ||
    row.isRestartDue === true ||
    row.phase.is !== 'settled' ||
    row.hold !== null ||
    row.triedParams.length > 0 ||
    needsPrepare(row)
  );
}

// g[impl change.upgrade]
/**
 * For a node that is upgraded during a trial: version 0.2.0 took a tried value for a good one once its
 * probation had passed. The values that the app would have without the trial stand in as its last good ones.
 * Null: it needs no such correction.
 */
function recoverUntried(
  needs: Needs<never, 'store' | 'secrets' | 'signer'>,
  row: AppRow,
  { names }: OwnTrial,
): PhaseChange | null {
  const { store } = needs.ports;
  const { definition, phase, generation, appliedGeneration } = row;
  if (row.triedParams.length > 0 || phase.is !== 'settled' || appliedGeneration < generation) return null;
  const tried = store.apps
    .mappingsOf(definition.name)
    .filter(
      ({ groveParam, pendingSeq, misfit }) => names.has(groveParam) && pendingSeq === null && misfit === null,
    );
  const payload = tried.length === 0 ? undefined : store.inForce()?.payload;
  if (payload === undefined) return null;
  const untried = tried.map(
    ({ appParam, groveParam }) => [appParam, untriedText(needs.ports, payload, groveParam)] as const,
  );
  const copy = copyLastGood(needs, row, definition, Object.fromEntries(untried));
  return {
    events: [{ type: 'trial.found' }],
    phase: { is: 'baking' },
    triedParams: untried.map(([name]) => name),
    lastGood: copy && { ...copy, generation: 1 },
  };
}
