/**
 * Direct steps: simple transitions of a chart, taken without XState's interpreter. Most events change a context, send
 * events and set timers, and the interpreter's sets of states and copies of snapshots cost several times that work.
 *
 * The charts, guards and actions are the same, and so are the results. The interpreter takes every other transition, and all
 * transitions of an inspected system, because inspectors need its microsteps and the senders of events.
 */
import type { AnyActorScope, AnyMachineSnapshot, AnyStateMachine, EventObject } from 'xstate';
import { MachineRoutes, type Route } from './routes.ts';
import { Step } from './step.ts';

type System = AnyActorScope['system'];

const inspected = new WeakSet<System>();

export function withDirectSteps<Machine extends AnyStateMachine>(machine: Machine): Machine {
  const routes = new MachineRoutes(machine);
  const transition = (snapshot: AnyMachineSnapshot, event: EventObject, scope: AnyActorScope) =>
    (inspected.has(scope.system) ? null : stepDirectly(routes, snapshot, event, scope)) ??
    machine.transition(snapshot, event, scope);
  return Object.create(machine, { transition: { value: transition } });
}

/** Leaves all steps of a system to the interpreter while it has an inspector. `hasOne`: it was created with one. */
export function interpretWhileInspected(system: System, hasOne: boolean): void {
  if (hasOne) {
    inspected.add(system);
    return;
  }
  const { inspect } = system;
  const subscriptions = new Set<object>();
  system.inspect = (observer) => {
    const subscription = inspect(observer);
    subscriptions.add(subscription);
    inspected.add(system);
    return {
      unsubscribe: () => {
        subscription.unsubscribe();
        subscriptions.delete(subscription);
        if (subscriptions.size === 0) inspected.delete(system);
      },
    };
  };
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
