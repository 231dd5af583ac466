/**
 * The surroundings of a machine, derived from its outputs: its delayed events, its running actors, and
 * unanswered actions.
 */
import type { ExecutableActionObject } from 'xstate';

/** A delayed event without an id cannot be cancelled. */
export interface PlannedEvent {
  readonly id: string | null;
  readonly event: { readonly type: string };
}

export interface Child {
  readonly id: string;
  /** The name of its logic. */
  readonly source: string;
}

export interface Surroundings {
  readonly planned: readonly PlannedEvent[];
  readonly children: readonly Child[];
  /** Children that the last step stopped. Their earlier events may still arrive. */
  readonly gone: readonly Child[];
  /** Names of provided actions that were carried out and whose answers are on their way, oldest first. */
  readonly unanswered: readonly string[];
}

export const nobody: Surroundings = { planned: [], children: [], gone: [], unanswered: [] };

/** Actions with parameters that no event answers. */
const silentActions = ['forwardPayload', 'keepPause', 'logFailure', 'spawnExtra', 'warnOfToken'];

type Params = { readonly [name: string]: unknown };

export function afterwards(
  before: Surroundings,
  actions: readonly Pick<ExecutableActionObject, 'type' | 'params'>[],
): Surroundings {
  let { planned, children, unanswered } = before;
  let gone: Child[] = [];
  for (const { type, params: given } of actions) {
    const params = (given ?? {}) as Params;
    const id = String(params.id);
    switch (type) {
      case 'xstate.raise':
        if (params.delay !== undefined) planned = plan(planned, params);
        break;
      case 'xstate.cancel':
        planned = planned.filter((one) => one.id !== params.sendId);
        break;
      case 'xstate.spawnChild':
        children = [...children.filter((child) => child.id !== id), { id, source: String(params.src) }];
        break;
      case 'xstate.stopChild':
        gone = [...gone, ...children.filter((child) => child.id === id)];
        children = children.filter((child) => child.id !== id);
        break;
      default:
        if (given !== undefined && !type.startsWith('xstate.') && !silentActions.includes(type))
          unanswered = [...unanswered, type];
    }
  }
  return { planned, children, gone, unanswered };
}

/** XState does not cancel the first of two delayed events with the same id, and neither does this model. */
function plan(planned: readonly PlannedEvent[], { id, event }: Params): readonly PlannedEvent[] {
  const own = typeof id === 'string' ? id : null;
  const others = planned.map((one) => (own !== null && one.id === own ? { ...one, id: null } : one));
  return [...others, { id: own, event: event as { type: string } }];
}

/** The delayed event fires and is no longer planned. */
export function withoutPlan(before: Surroundings, index: number): Surroundings {
  return { ...before, planned: before.planned.filter((_, other) => other !== index), gone: [] };
}

/** The oldest of the provided actions answers. */
export function withoutAnswer(before: Surroundings): Surroundings {
  return { ...before, unanswered: before.unanswered.slice(1) };
}

/** `xstate.after.helloTimeout.peer.greeting` names its delay. */
export function labelOf({ event }: PlannedEvent): string {
  const { type, ...rest } = event;
  const delay = /^xstate\.after\.([^.]+)\./.exec(type)?.[1];
  if (delay !== undefined) return `after ${delay}`;
  return `planned ${type}${Object.keys(rest).length === 0 ? '' : ` ${JSON.stringify(rest)}`}`;
}

export function lives({ children }: Surroundings, source: string): boolean {
  return children.some((child) => child.source === source);
}

/** Alive, or stopped by the last step with its answer on the way. */
export function mayAnswer({ children, gone }: Surroundings, source: string): boolean {
  return [...children, ...gone].some((child) => child.source === source);
}
