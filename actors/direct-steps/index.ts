/**
 * Direct steps: simple transitions of a chart, taken without XState's interpreter. Most events change a context, send
 * events and set timers, and the interpreter's sets of states and copies of snapshots cost several times that work.
 *
 * The charts, guards and actions are the same, and so are the results. The interpreter takes every other transition, and all
 * transitions of an inspected system, because inspectors need its microsteps and the senders of events.
 */
import type { AnyActorScope, AnyMachineSnapshot, AnyStateMachine, EventObject } from 'xstate';
import { isInspected } from '../inspected.ts';
import { MachineRoutes, type Route } from './routes.ts';
import { Step } from './step.ts';

export function withDirectSteps<Machine extends AnyStateMachine>(machine: Machine): Machine {
  const routes = new MachineRoutes(machine);
  const transition = (snapshot: AnyMachineSnapshot, event: EventObject, scope: AnyActorScope) =>
    (isInspected(scope.system) ? null : stepDirectly(routes, snapshot, event, scope)) ??
    machine.transition(snapshot, event, scope);
  return Object.create(machine, { transition: { value: transition } });
}

/** The next snapshot. Null: the event needs the interpreter, and nothing has happened yet. */
function stepDirectly(
  routes: MachineRoutes,
  snapshot: AnyMachineSnapshot,
  event: EventObject,
  scope: AnyActorScope,
): AnyMachineSnapshot | null {
  const from = routes.of(snapshot.value);
  const candidates = from?.on(event.type) ?? null;
  if (from === null || candidates === null || snapshot.status !== 'active') return null;
  const step = new Step(snapshot, event, scope);
  const route = firstOpen(candidates, step);
  if (route?.actions === null) return null;
  for (const action of route?.actions ?? []) {
    action(step);
    if (step.isGivenUp) return null;
  }
  const to = route === undefined || route.target === from.blank.value ? from : routes.of(route.target);
  if (to === null || firstOpen(to.eventless, step) !== undefined) return null;
  step.carryOut();
  if (to === from && step.context === snapshot.context) return snapshot;
  const { children, historyValue } = snapshot;
  return { ...to.blank, context: step.context, children, historyValue };
}

function firstOpen(routes: readonly Route[], step: Step): Route | undefined {
  for (const route of routes) if (route.guard(step)) return route;
  return undefined;
}
