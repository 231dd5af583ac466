/**
 * Reads the state of a node's broadcast tree and of its reports actor, for observers outside the actor
 * system. The result is undefined while the actor is being replaced.
 */
import type { AnyActorRef } from 'xstate';
import { reportsName, treeName } from '../../machines/index.ts';
import type { RelayState, TreeState } from '../../src/node/protocol/index.ts';

export function treeStateOf(system: AnyActorRef['system']): TreeState | undefined {
  return system.get(treeName)?.getSnapshot().context;
}

export function relayStateOf(system: AnyActorRef['system']): RelayState | undefined {
  return system.get(reportsName)?.getSnapshot().context;
}
