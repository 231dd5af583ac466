/**
 * The supervisor's steps for moving from one grove to another. The node leaves its grove, but keeps that
 * grove's data in the store. It then joins or founds the next grove, and returns to the old one if that
 * fails. The operator gets a single answer, once the node is in one of the two groves.
 */

import { nothing } from '../step.ts';
import {
  type GroveChange,
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorStep,
  settle,
} from './supervisor-context.ts';

export function changeOf({ changing }: SupervisorContext): GroveChange {
  if (changing == null) throw new Error('no change of groves is under way');
  return changing;
}

// g[impl membership.instead]
/**
 * Runs after every step while the node moves to another grove. It checks whether the step answers the
 * operator's request to join or found that grove. A success completes the move. A refusal is held back, and
 * the operator gets it only once the node is back in its old grove.
 */
export function withChangeOfGroves({ changing }: SupervisorContext, step: SupervisorStep): SupervisorStep {
  if (changing == null || 'changing' in step.changes) return step;
  const answerIn = (effect: SupervisorEffect) =>
    effect.do === 'emit' &&
    effect.event.type === 'request.settled' &&
    effect.event.requestId === changing.next.requestId
      ? [effect.event.verdict]
      : [];
  const [answer] = step.effects.flatMap(answerIn);
  if (answer === undefined) return step;
  if (answer.ok) return { ...step, changes: { ...step.changes, changing: null } };
  return {
    changes: { ...step.changes, changing: { ...changing, refusal: answer.reason } },
    effects: step.effects.filter((effect) => answerIn(effect).length === 0),
  };
}

export function settleReturned(context: SupervisorContext): SupervisorStep {
  const { next, refusal } = changeOf(context);
  if (refusal === null) return nothing;
  const reason = { ...refusal, message: `${refusal.message}; the node is back in its grove` };
  return { changes: { changing: null }, effects: [settle(next.requestId, { ok: false, reason })] };
}
