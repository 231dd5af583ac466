/** What the released actors of an app have in common. */
import {
  type AnyActorRef,
  type AnyEventObject,
  type CallbackActorLogic,
  type CallbackLogicFunction,
  type EventObject,
  fromCallback,
} from 'xstate';
import type { Needs } from '../../actors/node-resources.ts';
import { whenStoreFails } from '../../actors/store-failure.ts';
import { courseOfTimedPhase } from './app-course.ts';

export type RegistryParts = Needs<'reporter' | 'files' | 'pace' | 'log', 'store' | 'secrets' | 'signer'>;

/**
 * The parts that an embedding program passed to its registry. The app's actor needs them to store starts and findings, as the
 * released registry did.
 */
export const registryParts: WeakMap<AnyActorRef['system'], RegistryParts> = new WeakMap();

type Scope<Event extends EventObject, Input> = Parameters<
  CallbackLogicFunction<Event, AnyEventObject, Input>
>[0];

/** The same actor, whose events to its parent go through `pass`. */
export function intercepted<Event extends EventObject, Input>(
  logic: CallbackActorLogic<Event, Input>,
  pass: (event: AnyEventObject, scope: Scope<Event, Input>) => void,
): CallbackActorLogic<Event, Input> {
  const start = logic.config as CallbackLogicFunction<Event, AnyEventObject, Input>;
  return fromCallback<Event, Input>((scope) => start({ ...scope, sendBack: (event) => pass(event, scope) }));
}

export function answeringWithCourse<Event extends EventObject, Input extends { readonly app: string }>(
  { ports }: Needs<never, 'store'>,
  logic: CallbackActorLogic<Event, Input>,
): CallbackActorLogic<Event, Input> {
  return intercepted(logic, (event, { input, sendBack }) => {
    if (!event.timedPhase) return sendBack(event);
    const stored = whenStoreFails(
      () => ports.store.apps.app(input.app)?.phase,
      () => undefined,
    );
    sendBack({ ...event, course: courseOfTimedPhase(event.timedPhase, stored) });
  });
}
