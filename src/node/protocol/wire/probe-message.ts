/** The message by which a node asks a linked peer for a new connection to itself, and the peer's answer. */
import type { JsonObject } from '../types.ts';

export interface ProbeMessage {
  readonly type: 'probe';
  /** Chosen by the node that asks, and repeated in the answer. */
  readonly id: number;
  /** Only in the answer: whether the new connection was made. */
  readonly reached?: boolean;
}

// g[impl message.probe]
/** Null when a field is not as it must be. */
export function readProbe({ id, reached }: JsonObject): ProbeMessage | null {
  if (typeof id !== 'number' || id < 0) return null;
  if (reached === undefined) return { type: 'probe', id };
  return typeof reached === 'boolean' ? { type: 'probe', id, reached } : null;
}
