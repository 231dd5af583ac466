/** Stores the verdict on a probation or on tried values, and waits for the next try of an undone change. */

import { fromCallback } from 'xstate';
import type { LinkBack, ProbeInput, VerdictDone, VerdictInput } from '../../machines/apps/app-context.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import { appDelays, retryDelay } from '../../machines/index.ts';
import {
  type AppFailure,
  type AppPhase,
  afterFailing,
  afterPassing,
  afterWaitForRetry,
  cancelledDetail,
  effectiveValues,
  isOnProbation,
  recentFailures,
} from '../../src/apps/rules/index.ts';
import type { AppRow } from '../../src/ports/index.ts';
import { assert } from '../../src/protocol/index.ts';
import type { GroveLog } from '../grove-ports.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { courseOf, readApp, storedApp } from './app-values.ts';
import { lateFailure } from './health-check.ts';
import { paramsApplied, rolledBack } from './operator-events.ts';

export type NoEvent = { type: string };
type VerdictNeeds = Needs<'pace' | 'files' | 'healthRecords' | 'log', 'store' | 'changes' | 'secrets'>;

/** A program that was written for 0.2.0 passes no log. */
export type OptionalLog = { readonly log?: GroveLog };

export const noLog: GroveLog = { warn: () => {} };
const linkLookMs = 5_000;

// g[impl change.verdict]
export function recordVerdictActor(needs: VerdictNeeds) {
  const { ports, files, log } = needs;
  const { apps } = ports.store;
  return fromCallback<NoEvent, VerdictInput>(({ input: { app, verdict }, sendBack }) => {
    const row = storedApp(ports, app);
    const { definition, phase } = row;
    assert(
      isOnProbation(row) || phase.is === 'baking' || phase.is === 'promoted',
      'a verdict ends a probation or a bake time',
    );
    const fail = (detail: string): VerdictDone => {
      log.warn('the verdict on a change could not be stored', { app, detail });
      return { type: 'record.failed', detail };
    };
    const isGood = verdict === 'good';
    const isCancelled = verdict === 'cancelled';
    const step = isGood
      ? afterPassing(row)
      : afterFailing(row, isCancelled ? cancelledCause : causeOf(needs, row), isCancelled);
    const store = (): VerdictDone => {
      apps.changeSafety(app, step);
      if (isGood) files.look(app);
      const events = isGood ? passedEvents(needs, row, step.phase) : [];
      return { type: 'verdict.recorded', isGood, course: courseOf(needs, app), events };
    };
    if (step.isLastGood !== true) return sendBack(whenStoreFails(store, fail));
    // The journal first: after a crash in between, the probation begins again, and an undo renders the last good values.
    const values = effectiveValues(definition, readApp({ ports }, row).values);
    return ports.changes.confirm(
      { id: 'accept', definition, values, step: 'accept' },
      {
        done: ({ failure }) =>
          sendBack(failure === null ? whenStoreFails(store, fail) : fail(failure.message)),
      },
    ).cancel;
  });
}

const cancelledCause: AppFailure = { step: 'confirm', message: cancelledDetail, exitCode: null };

function causeOf({ pace, healthRecords }: VerdictNeeds, row: AppRow): AppFailure {
  const app = row.definition.name;
  const record = row.phase.is === 'baking' ? healthRecords.recordOf(app) : null;
  if (!record?.failure) return pace.of(app).probation?.failure ?? lateFailure(row);
  const { message, exitCode } = record.failure;
  return {
    step: 'confirm',
    message: `the health check failed ${recentFailures(record)} times during the trial: ${message}`,
    exitCode,
  };
}

function passedEvents({ ports }: VerdictNeeds, row: AppRow, after: AppPhase): readonly GroveEvent[] {
  const { apps } = ports.store;
  const {
    definition: { name: app },
    phase,
    generation,
  } = row;
  const [operation] = apps.operations(app, 1);
  if (phase.is !== 'probation') return operation === undefined ? [] : rolledBack(row, after, operation);
  const applied = operation === undefined ? [] : paramsApplied(apps.mappingsOf(app), operation);
  return [{ type: 'AppConfirmed', app, generation }, ...applied];
}

// g[impl change.unknown] g[impl change.first-retried]
/** Waits until an undone change may be tried again: for the link that failed, or for the back-off of an app that has never worked. */
export function awaitLinkActor({
  ports,
  probes,
  log = noLog,
}: OptionalLog & Needs<'pace' | 'probes', 'store' | 'clock'>) {
  const { store, clock } = ports;
  return fromCallback<NoEvent, ProbeInput>(({ input: { app }, sendBack, self }) => {
    const { phase, attempts } = storedApp(ports, app);
    if (phase.is !== 'undone' || phase.retry === 'never') return;
    const link = phase.retry === 'when-linked' ? phase.change.link : null;
    let cancel = () => {};
    const tryAgain = () =>
      whenStoreFails(
        () => {
          store.apps.changeSafety(app, afterWaitForRetry(storedApp(ports, app)));
          sendBack({ type: 'link.back' } satisfies LinkBack);
        },
        (detail) => {
          log.warn('an undone change cannot be tried again yet', { app, detail });
          timer = clock.setTimeout(look, appDelays.storeRetry);
        },
      );
    const look = () => {
      if (link === null) return tryAgain();
      cancel = probes.canProbeAgain(self, link, phase.cause.direction ?? 'outbound', (passes) => {
        if (passes) tryAgain();
        else timer = clock.setTimeout(look, linkLookMs);
      });
    };
    // Each try is two operations, a change and its undo. The pause lets the leader hear that the change was undone.
    let timer = clock.setTimeout(look, link === null ? retryDelay(2 + Math.ceil(attempts / 2)) : linkLookMs);
    return () => {
      clock.clearTimeout(timer);
      cancel();
    };
  });
}
