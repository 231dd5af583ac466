/**
 * The two actions with which an app's actor stores its phase, and `proposeStep` for other actors. No other
 * file in `actors/` writes a phase. `src/deploy/apps/machine/phase-machine.ts` explains the design.
 */

import { type AnyActorRef, type EventObject, enqueueActions } from 'xstate';
import type { GroveLog } from '../../../../actors/grove-ports.ts';
import { handledEvent, whenStoreFails } from '../../../../actors/index.ts';
import { sendFrom } from '../../../../machines/index.ts';
import { assert, type Result } from '../../../node/protocol/index.ts';
import type { AppChange, AppRow, AppStore } from '../../ports.ts';
import type { AppFinding, AppWork, StepProposed } from '../machine/app-events.ts';
import { actorOfApp } from '../machine/apps-machine.ts';
import { type AppEvent, type PhaseContext, phaseAfter } from '../machine/phase-machine.ts';
import {
  afterGoodFilesDrifted,
  afterTemplatesSeen,
  afterWaitForRetry,
  isAtRest,
  migrationAfter,
  type PendingRunReason,
  type PhaseChange,
} from '../rules/index.ts';
import { keepsGoodFiles } from './app-values.ts';

/** The writes of one step of an app. */
export interface AppWrite {
  /** The app before the step. */
  readonly row: AppRow;
  /** Null: the phase stays as it is, so the step needs no flush. */
  readonly next: PhaseChange | null;
  /**
   * Stored in the phase's transaction: `change` has new values and begins an operation, and `end` finishes an
   * operation.
   */
  readonly change?: Omit<AppChange, 'safety'>;
  readonly end?: Omit<Parameters<AppStore['finishOperation']>[0], 'safety'>;
  /** Why the app has to run next, although no value has changed. */
  readonly runFor?: PendingRunReason;
}

interface Proposal {
  readonly write: AppWrite;
  readonly proposer: AnyActorRef;
  readonly answered: (answer: StepAnswer) => void;
}

/** The id of the operation that the step has begun, or why the store has failed. */
type StepAnswer = Result<number | null, string>;

type NeedsOf = (system: AnyActorRef['system']) => { readonly apps: AppStore; readonly log: GroveLog };

/** A step has values and the output of commands, and the inspector shows events. */
const proposals = new WeakMap<EventObject, Proposal>();

/**
 * Asks the app's actor to store a step. `answered` runs in a step of the proposer, in this turn of the event
 * loop.
 */
export function proposeStep(
  proposer: AnyActorRef,
  write: AppWrite,
  answered: (answer: StepAnswer) => void,
): void {
  const event: StepProposed = { type: 'step.proposed', events: write.next?.events ?? [] };
  const owner = actorOfApp(proposer.system, write.row.definition.name);
  proposals.set(event, { write, proposer, answered });
  sendFrom(proposer, owner, event);
}

// g[impl apps.phase]
export function phaseActions(needsOf: NeedsOf) {
  const action = enqueueActions<
    PhaseContext,
    AppEvent,
    undefined,
    AppEvent,
    never,
    never,
    never,
    never,
    never
  >;

  /** Stores the step if the statechart allows its transitions, and then raises their events. */
  function advance(self: AnyActorRef, write: AppWrite, raise: (event: AppEvent) => void): StepAnswer {
    const { apps, log } = needsOf(self.system);
    const events = checkedArrows(self, write, log);
    const answer = whenStoreFails<StepAnswer>(
      () => ({ ok: true, value: storeApp(apps, write) }),
      (reason) => ({ ok: false, reason }),
    );
    if (answer.ok) for (const event of events) raise(event);
    return answer;
  }

  return {
    storeStep: action(({ event, self, enqueue }) => {
      const proposal = proposals.get(event);
      assert(proposal !== undefined, 'a step is proposed with proposeStep');
      const { write, proposer, answered } = proposal;
      // The operation was cancelled meanwhile.
      if (proposer.getSnapshot().status !== 'active') return;
      const answer = advance(self, write, enqueue.raise);
      enqueue.sendTo(
        proposer,
        handledEvent('step.answered', () => answered(answer)),
      );
    }),
    // A failed write is only logged: files are compared again, and the wait for a retry goes on.
    storeFinding: action(({ context, event, self, system, enqueue }) => {
      const { app } = context.seed;
      const { apps, log } = needsOf(system);
      const warn = (detail: string) =>
        void log.warn('a finding about an app could not be stored', { app, detail });
      const row = whenStoreFails<AppRow | null | undefined>(() => apps.app(app), warn);
      const write = row && writeFor(row, event as AppFinding);
      if (!write) return;
      const answer = advance(self, write, enqueue.raise);
      if (!answer.ok) warn(answer.reason);
      else if (write.bringsWork) enqueue.sendTo('worker', { type: 'app.work', params: [] } satisfies AppWork);
    }),
  };
}

/** The events of the step. Throws unless their arrows lead from the stored phase to the proposed one. */
function checkedArrows(self: AnyActorRef, { row, next }: AppWrite, log: GroveLog): readonly AppEvent[] {
  const [snapshot, events, goal] = [self.getSnapshot(), next?.events ?? [], (next ?? row).phase.is];
  if (snapshot.value !== row.phase.is || phaseAfter(snapshot, events) !== goal) {
    const detail = `no arrow leads from ${snapshot.value} to ${goal} on [${events.map(({ type }) => type)}]`;
    // The log omits the message of an app's error. This one names only phases and events.
    log.warn('a step of an app has no arrow in its chart', { app: row.definition.name, detail });
    throw new Error(detail);
  }
  return events;
}

/** What follows from a finding; null for nothing. */
export function writeFor(
  row: AppRow,
  finding: AppFinding,
): (AppWrite & { readonly bringsWork: boolean }) | null {
  const work = { row, next: null, bringsWork: true };
  switch (finding.type) {
    case 'files.differ':
      if (keepsGoodFiles(row)) return { ...work, next: afterGoodFilesDrifted(row) };
      return row.pendingRun === null || row.pendingRun === 'drift'
        ? { ...work, runFor: finding.reason }
        : work;
    case 'templates.seen': {
      const next = afterTemplatesSeen(row, finding.templates);
      return next?.phase.is === 'settled'
        ? { ...work, next, runFor: 'template' }
        : { row, next, bringsWork: false };
    }
    // g[impl retry.unhealthy]
    case 'retry.check-failed': {
      const next = { phase: row.phase, prepared: null, ...migrationAfter('retry', row) };
      return isAtRest(row) ? { ...work, next, runFor: 'run' } : null;
    }
    case 'link.back':
      return { ...work, next: afterWaitForRetry(row) };
  }
}

/**
 * Writes a step, and returns the id of an operation that it began. Other files may call it only for an app
 * without an actor.
 */
export function storeApp(apps: AppStore, { row, next, change, end, runFor }: AppWrite): number | null {
  const app = row.definition.name;
  const phase = next === null ? {} : { safety: next };
  if (change !== undefined) return apps.changeApp({ ...change, ...phase });
  if (runFor !== undefined) apps.setPendingRun(app, runFor);
  if (end !== undefined) apps.finishOperation({ ...end, ...phase });
  else if (next !== null) apps.changeSafety(app, next);
  return null;
}
