/** What a node's process knows of the reports of members. */
import { relayStateOf } from '../../../actors/index.ts';
import { ByFingerprint, type RelayState } from '../../node/protocol/index.ts';
import type { SimulatedNode } from './simulated-node.ts';

type Known = RelayState['known'];

const none: Known = ByFingerprint.of([]);

/** Returns the identical object until a report changes. */
export function reportsKnownTo(node: SimulatedNode): Known {
  return relayOf(node)?.known ?? none;
}

/** How many links the leader's report took to the node; null before one came. */
export function rankOf(node: SimulatedNode): number | null {
  return relayOf(node)?.rank ?? null;
}

function relayOf({ process }: SimulatedNode): RelayState | null {
  return process === null ? null : (relayStateOf(process.system.supervisor.system) ?? null);
}
