/** Reads the state of the leader's trial machine. */
import type { AnyActorRef, SnapshotFrom } from 'xstate';
import { type trialMachine, trialName } from '../../machines/index.ts';

/** Undefined on a node that does not lead. */
export function trialMachineOf(system: AnyActorRef['system']): SnapshotFrom<typeof trialMachine> | undefined {
  return system.get(trialName)?.getSnapshot();
}
