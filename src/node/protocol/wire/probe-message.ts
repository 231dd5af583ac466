/**
 * With a `probe` message, a node tests whether it can still be reached. It asks a linked peer to open a new
 * connection back to the node. The peer answers with a `probe` message that has the result.
 */
import type { JsonObject } from '../types.ts';

export interface ProbeMessage {
  readonly type: 'probe';
  /** An id that the asking node chooses, and that the answer repeats. */
  readonly id: number;
  /** Whether the new connection was made. Only the answer has this field. */
  readonly reached?: boolean;
}

// g[impl message.probe]
/** Reads a `probe` message, or returns null if it is malformed. */
export function readProbe({ id, reached }: JsonObject): ProbeMessage | null {
  if (typeof id !== 'number' || id < 0) return null;
  if (reached === undefined) return { type: 'probe', id };
  return typeof reached === 'boolean' ? { type: 'probe', id, reached } : null;
}
