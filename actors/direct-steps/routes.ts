/**
 * Reads a chart once for each state and event: which transitions may be taken, with their guards and actions looked up by
 * name. XState's interpreter works this out again for every event.
 */
import type {
  AnyMachineSnapshot,
  AnyStateMachine,
  AnyStateNode,
  AnyTransitionDefinition,
  EventObject,
  MachineContext,
  StateValue,
} from 'xstate';
import { type StepAction, stepActionOf } from './step.ts';

type Guard = (args: { readonly context: MachineContext; readonly event: EventObject }) => boolean;

export interface Route {
  readonly guard: Guard;
  /** Exit, transition and entry actions in their order. Null: only the interpreter can take this transition. */
  readonly actions: readonly StepAction[] | null;
  readonly target: StateValue;
}

const always: Guard = () => true;

/** The routes of all states of one machine. */
export class MachineRoutes {
  readonly #machine: AnyStateMachine;
  readonly #byInnermost = new Map<AnyStateNode, StateRoutes>();

  constructor(machine: AnyStateMachine) {
    this.#machine = machine;
  }

  /** Null inside a parallel state. */
  of(value: StateValue): StateRoutes | null {
    const innermost = innermostOf(this.#machine.root, value);
    if (innermost === null) return null;
    const known = this.#byInnermost.get(innermost);
    if (known !== undefined) return known;
    const routes = new StateRoutes(this.#machine, innermost, value);
    this.#byInnermost.set(innermost, routes);
    return routes;
  }
}

/** The routes out of one state, those of its ancestors included. */
class StateRoutes {
  /** A snapshot in this state, without context and children. */
  readonly blank: AnyMachineSnapshot;
  readonly eventless: readonly Route[];
  readonly #machine: AnyStateMachine;
  readonly #innermost: AnyStateNode;
  /** The state and its ancestors, innermost first. */
  readonly #nodes: AnyStateNode[] = [];
  readonly #byEvent = new Map<string, readonly Route[]>();

  constructor(machine: AnyStateMachine, innermost: AnyStateNode, value: StateValue) {
    this.#machine = machine;
    this.#innermost = innermost;
    for (let node: AnyStateNode | undefined = innermost; node !== undefined; node = node.parent)
      this.#nodes.push(node);
    this.blank = machine.resolveState({ value, context: {} });
    this.eventless = this.#nodes.flatMap((node) => node.always ?? []).map((way) => this.#routeOf(way));
  }

  /** The routes in the order in which their guards are asked. Null for XState's own events, whose types name actors. */
  on(type: string): readonly Route[] | null {
    const known = this.#byEvent.get(type);
    if (known !== undefined) return known;
    if (type.startsWith('xstate.')) return null;
    const routes = this.#nodes.flatMap((node) => transitionsOn(node, type)).map((way) => this.#routeOf(way));
    this.#byEvent.set(type, routes);
    return routes;
  }

  #routeOf(transition: AnyTransitionDefinition): Route {
    const guard = this.#guardOf(transition);
    const { value } = this.blank;
    if (guard === null) return { guard: always, actions: null, target: value };
    const [target] = transition.target ?? [];
    if (target === undefined) return { guard, actions: this.#actionsOf(transition.actions), target: value };
    const source = this.#innermost;
    const isFlat = transition.source === source && source !== target && [source, target].every(isPlainState);
    const actions = isFlat ? this.#actionsOf([...source.exit, ...transition.actions, ...target.entry]) : null;
    return { guard, actions, target: target.key };
  }

  /** Null unless the guard is the name of a plain function. */
  #guardOf({ guard }: AnyTransitionDefinition): Guard | null {
    if (guard === undefined) return always;
    const named: unknown = typeof guard === 'string' ? this.#machine.implementations.guards[guard] : null;
    return typeof named === 'function' && Object.keys(named).length === 0 ? (named as Guard) : null;
  }

  #actionsOf(written: readonly unknown[]): readonly StepAction[] | null {
    const actions = written.map((action) => stepActionOf(this.#machine, action));
    return actions.every((action) => action !== null) ? actions : null;
  }
}

function innermostOf(node: AnyStateNode | undefined, value: StateValue | undefined): AnyStateNode | null {
  if (node === undefined || node.type === 'parallel') return null;
  if (typeof value === 'string') return node.states[value] ?? null;
  for (const key in value) return innermostOf(node.states[key], value[key]);
  return node;
}

/** The exact type comes first, then wildcards from the longest to `*`. */
function transitionsOn({ transitions }: AnyStateNode, type: string): readonly AnyTransitionDefinition[] {
  const wildcards = [...transitions.keys()]
    .filter((name) => name === '*' || (name.endsWith('.*') && `${type}.`.startsWith(name.slice(0, -1))))
    .sort((left, right) => right.length - left.length);
  return [type, ...wildcards].flatMap((name) => transitions.get(name) ?? []);
}

/** A top-level state that has no inner states, invokes no actor and does not end the machine. */
function isPlainState({ type, path, invoke }: AnyStateNode): boolean {
  return type === 'atomic' && path.length === 1 && invoke.length === 0;
}
