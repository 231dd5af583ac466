/** The reasons of an `abort` message: how they are read, written and shown. */

import { printable } from '../encoding/printable.ts';
import { isObject } from '../encoding/strict-json.ts';
import { peerTextCharactersMax } from '../limits.ts';
import type { AbortReason, Json, KnownAbortReason, OtherAbortReason } from '../types.ts';

const knownAbortReasons: readonly KnownAbortReason[] = [
  'grove_mismatch',
  'signature_invalid',
  'seq_regression',
  'leader_mismatch',
  'version_too_old',
  'payload_too_large',
];

export function otherReason(other: OtherAbortReason): AbortReason {
  return { other };
}

// g[impl message.abort]
/**
 * Parses a peer's abort reason and makes its text printable. Returns null if the value is neither a word nor
 * `{ other }`. An unknown word is kept as `other`, so that a reason that is added later still reaches the
 * operator.
 */
export function parseAbortReason(value: Json | undefined): AbortReason | null {
  if (typeof value === 'string') {
    return (
      knownAbortReasons.find((reason) => reason === value) ?? {
        other: printable(value, peerTextCharactersMax),
      }
    );
  }
  if (!isObject(value)) return null;
  const { other } = value;
  return typeof other === 'string' ? { other: printable(other, peerTextCharactersMax) } : null;
}

/** The reason as one word for events and logs. */
export function abortReasonText(reason: AbortReason): string {
  return typeof reason === 'string' ? reason : reason.other;
}
