/** Writes the log's line about an actor that has failed. */
import type { AnyActorRef } from 'xstate';
import type { ActorFailure } from '../machines/index.ts';
import { oncePerNode } from './per-node.ts';

const logOf = oncePerNode(({ log }) => log);

export function logFailure({ system }: Pick<AnyActorRef, 'system'>, failure: ActorFailure): void {
  logOf(system).warn('an actor failed', failure);
}
