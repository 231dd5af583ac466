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
 * Parses the reason in a peer's `abort` message, and makes its text printable. Returns null if the value is
 * neither a string nor `{ other }`. An unknown string is kept as `other`, so that the operator also sees
 * reasons that a later release has added.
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
