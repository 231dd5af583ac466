/**
 * Supervises the child actors that other layers of the program add to the supervisor. The supervisor knows
 * only their names and their `ChildTerms`, and nothing about their work.
 *
 * A vital child is treated like the node's own actors. It is replaced at once when it fails, and the node
 * gives up if that happens too often.
 *
 * The node can publish and apply versions without its non-vital children, so their failures never make it
 * give up. But a child that throws as soon as it starts must not be replaced in a tight loop. So each
 * non-vital child has its own count of consecutive failures, and is replaced after a pause that doubles with
 * that count. The count is cleared once a replacement has worked for `restartForgiven`.
 *
 * A non-vital child has at most one timer, either for the pause or for clearing the count. While the node has
 * given up, neither the child nor its timer runs.
 */
import { backOffMs, errorClass, errorText } from '../../src/node/protocol/index.ts';
import type { ChildHappened, ChildRequest, ChildrenSet, ChildSettled, ChildTerms } from '../child-events.ts';
import { supervisorDelays } from '../delays.ts';
import { changing, sending } from '../step.ts';
import {
  type ChildRecord,
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorStep,
  settle,
} from './supervisor-context.ts';

type Choice = (child: ChildTerms, name: string) => boolean;

/** After this many consecutive failures, a child is reported as a problem of the node. */
const failuresForProblem = 3;

export function startChildren(context: SupervisorContext, isChosen: Choice): SupervisorEffect[] {
  return chosen(context, isChosen).map(([name]) => ({ do: 'spawn-child', name }));
}

export function stopChildren(context: SupervisorContext, isChosen: Choice): SupervisorEffect[] {
  return chosen(context, isChosen).flatMap(([name, { isVital }]): SupervisorEffect[] => [
    { do: 'stop', id: name },
    ...(isVital ? [] : [{ do: 'child-timer', name, next: null } as const]),
  ]);
}

export function ofLifetime(lifetime: ChildTerms['lifetime']): Choice {
  return (child) => child.lifetime === lifetime;
}

/**
 * Other layers of the program can add children to the supervisor. This selects the added children that start
 * and stop together with the node's own long-running actors (the services).
 */
export function besideServices({ awaitsCatchUp }: SupervisorContext): Choice {
  return ({ lifetime }) => lifetime === 'always' || (lifetime === 'caught-up' && !awaitsCatchUp);
}

export function setChildren(context: SupervisorContext, { children: given }: ChildrenSet): SupervisorStep {
  const kept = Object.entries({ ...context.children, ...given });
  const children = Object.fromEntries(kept.flatMap(([name, child]) => (child ? [[name, child]] : [])));
  const leads = context.publishes && context.membership?.role === 'leader';
  const isDue: Choice = (child, name) =>
    name in given &&
    context.failure === null &&
    (child.lifetime === 'leading' ? leads : besideServices(context)(child, name));
  return {
    changes: { children },
    effects: [
      ...stopChildren(context, (_child, name) => name in given),
      ...startChildren({ ...context, children }, isDue),
    ],
  };
}

export function pauseChild(context: SupervisorContext, name: string, thrown: unknown): SupervisorStep {
  const { failures = 0, holdsSecrets } = context.children[name] ?? {};
  const delayMs = backOffMs(supervisorDelays.childPause, failures, supervisorDelays.childPauseMax);
  const error = holdsSecrets ? errorClass(thrown) : errorText(thrown);
  const lost = loseRequests(context, name);
  return {
    changes: { children: counted(context, name, { failures: failures + 1, error }), ...lost.changes },
    effects: [
      { do: 'stop', id: name },
      { do: 'child-timer', name, next: { type: 'replacement.due', delayMs } },
      ...lost.effects,
    ],
  };
}

export function resumeChild(name: string): SupervisorStep {
  const next = { type: 'forgiveness.due', delayMs: supervisorDelays.restartForgiven } as const;
  return sending({ do: 'spawn-child', name }, { do: 'child-timer', name, next });
}

/** Clears the count of failures of the named child, or of all children if no name is given. */
export function forgiveChild(context: SupervisorContext, name?: string): SupervisorStep {
  return changing({ children: counted(context, name, { failures: 0, error: '' }) });
}

export function failingChildren({ children }: SupervisorContext) {
  return Object.entries(children).flatMap(([name, { failures = 0, error = '' }]) =>
    failures >= failuresForProblem ? [{ name, error }] : [],
  );
}

/** Whether the errors of this child of the supervisor may quote a secret. */
export function holdsSecrets({ children }: SupervisorContext, name: string): boolean {
  return children[name]?.holdsSecrets ?? name === 'publisher';
}

export function passRequest(context: SupervisorContext, request: ChildRequest): SupervisorStep {
  const { requestId, child, event, words } = request;
  return {
    changes: { childRequests: [...context.childRequests, { requestId, child, lost: words.lost }] },
    effects: [{ do: 'child', name: child, event }],
  };
}

export function settleRequest(
  context: SupervisorContext,
  { requestId, verdict }: ChildSettled,
): SupervisorStep {
  return {
    changes: { childRequests: context.childRequests.filter((request) => request.requestId !== requestId) },
    effects: [settle(requestId, verdict)],
  };
}

/**
 * A child has stopped, so this refuses the requests that it has not answered. Without a name, it does so for
 * all children.
 */
export function loseRequests({ childRequests }: SupervisorContext, name?: string): SupervisorStep {
  const lost = childRequests.filter(({ child }) => child === (name ?? child));
  return {
    changes: { childRequests: childRequests.filter((request) => !lost.includes(request)) },
    effects: lost.map(({ requestId, lost: message }) =>
      settle(requestId, { ok: false, reason: { code: 'internal', message } }),
    ),
  };
}

export function refuseWaiting(
  { rejoinRoute, unwritable }: SupervisorContext,
  { requestId, words }: ChildRequest,
): SupervisorStep {
  const message =
    rejoinRoute == null
      ? `${words.waits} until its disk takes writes: ${unwritable}`
      : `${words.waits} until it has version ${rejoinRoute.confirmed.seq} again, which its disk lost: see \`status\``;
  return sending(settle(requestId, { ok: false, reason: { code: 'operation_in_progress', message } }));
}

export function reportHappened(_context: SupervisorContext, { events }: ChildHappened): SupervisorStep {
  return {
    changes: {},
    effects: events.map((event) => ({ do: 'emit', event: { type: 'child.event', event } })),
  };
}

function chosen({ children }: SupervisorContext, isChosen: Choice) {
  return Object.entries(children).filter(([name, child]) => isChosen(child, name));
}

function counted({ children }: SupervisorContext, name: string | undefined, count: Partial<ChildRecord>) {
  return Object.fromEntries(
    Object.entries(children).map(([id, child]) => [id, id === (name ?? id) ? { ...child, ...count } : child]),
  );
}
