/**
 * The message by which a node asks a linked peer for a new connection to itself, to test whether it can still
 * be reached. The peer's answer has the same form.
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
