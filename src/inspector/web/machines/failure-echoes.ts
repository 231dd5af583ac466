/**
 * A failure takes several rows as it passes from actor to actor. The legend counts the first, and this file
 * finds the others.
 */
import type { EventRecord, MachineRecord, StepTaken } from '../../contract.ts';
import type { Timeline, TimelineEntry } from '../data/timeline.ts';
import { isFailure, toneOf } from './meanings.ts';
import { causeOfStep } from './row-words.ts';

/**
 * Returns a function that takes every record in order, and says whether it only passes on an earlier failure.
 */
export function echoFinder({ isLive, actors }: Timeline): (record: TimelineEntry['record']) => boolean {
  /** By actor. A step is recorded before the events that it sends. */
  const lastSteps = new Map<string | null, StepTaken>();
  /**
   * Actors that have taken no step since a child's error. An actor that does not handle the error fails too.
   */
  const heardError = new Set<string | null>();
  const isUndo = undoFinder();
  /** The names of the app actors whose chart has told of a failed run already. */
  const failedApps = new Set<unknown>();
  /**
   * In a trace: when the power was last cut, or a node last failed. The crashes of that moment follow from
   * it.
   */
  let fatalAt: number | null = null;
  const passesOn = (record: Extract<MachineRecord, { kind: 'event' }>): boolean => {
    if (record.event.type.startsWith('xstate.error.')) {
      heardError.add(record.to);
      return heardError.delete(record.from);
    }
    if (record.event.type === 'run.failed') return failedApps.delete(`app.${record.event.reason}`);
    if (/^(?:power-cut|failed)(?: |$)/.test(record.event.type)) fatalAt = record.at;
    if (record.event.type === 'crashed') return record.at === fatalAt;
    // A trace has an `abort` as the line between two nodes, and again where an actor hears it.
    if (!isLive && record.event.type === 'abort') return record.to.includes('/');
    // A peer actor passes on the applier's refusal as an `abort`.
    const handled = lastSteps.get(record.from)?.event ?? '';
    return record.from !== record.to && (isFailure(handled) || handled === 'candidate.judged');
  };
  return (record) => {
    if (record.kind === 'logged') return isUndo(record.event);
    if (record.kind === 'lost') {
      lastSteps.clear();
      heardError.clear();
    } else if (record.kind === 'ended') {
      lastSteps.delete(record.actor);
    } else if (record.kind === 'step') {
      const wasInTrouble =
        toneOf(lastSteps.get(record.actor)?.value ?? null, actors.get(record.actor)?.machine) === 'bad';
      lastSteps.set(record.actor, record);
      if (causeOfStep(record) === 'change.failed') failedApps.add(actors.get(record.actor)?.name);
      // A step that throws has no event.
      if (record.event !== '') heardError.delete(record.actor);
      return isFailure(record.event) || (wasInTrouble && !isFailure(causeOfStep(record)));
    } else if (record.kind === 'event') return passesOn(record);
    return false;
  };
}

/** For the event log: the undo of a failed run or probation is no second failure. */
function undoFinder(): (event: EventRecord) => boolean {
  const lastFailures = new Map<unknown, string>();
  return ({ type, data }) => {
    const last = lastFailures.get(data.app);
    lastFailures.set(data.app, type);
    const isTold = last === 'AppProbationFailed' || (last === 'OperationFinished' && data.step !== 'confirm');
    return type === 'AppRolledBack' && isTold;
  };
}
