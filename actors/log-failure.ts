/** Logs that an actor has failed. */
import type { AnyActorRef } from 'xstate';
import type { ActorFailure } from '../machines/index.ts';
import { resourcesOf } from './per-node.ts';

export function logFailure({ system }: Pick<AnyActorRef, 'system'>, failure: ActorFailure): void {
  resourcesOf(system).log.warn('an actor failed', failure);
}
