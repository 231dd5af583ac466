/** The application-level codes with which a connection is closed. All protocols use the same codes. */

export const closeCodes = {
  ok: 0,
  unauthorised: 1,
  protocolError: 2,
  aborted: 3,
  revoked: 4,
  duplicate: 5,
  busy: 6,
  shuttingDown: 7,
} as const;

/** The names of the close codes in snake case, such as `protocol_error`, keyed by their numbers. */
const names = new Map<number, string>(
  Object.entries(closeCodes).map(([name, code]) => [code, name.replace(/[A-Z]/g, '_$&').toLowerCase()]),
);

// g[impl message.close-codes]
/** Returns a close code's name for logs and events. An unknown code is shown as its number. */
export function closeCodeName(code: number): string {
  return names.get(code) ?? `code ${code}`;
}

/**
 * Returns the reason text for the close code `revoked`. The text contains the `seq` of the payload that
 * removed the peer from the grove.
 */
export function revokedReason(seq: number): string {
  return `seq=${seq}`;
}

/** Reads the `seq` from the reason text of a `revoked` close. Returns null if the text has any other form. */
export function parseRevokedReason(reason: string): number | null {
  const digits = /^seq=([1-9][0-9]{0,15})$/.exec(reason)?.[1];
  const seq = Number(digits ?? Number.NaN);
  return Number.isSafeInteger(seq) ? seq : null;
}

/**
 * The reason text for the close code `ok` when a member leaves its grove. The peer recognises a departure by
 * this exact text, so it must never change.
 */
export const leavingReason = 'this node leaves the grove';

/**
 * The reason text for the close code `ok` when a link is closed because it has reached its limit of age or
 * bytes. The node that dialled the link then dials a new one.
 */
export const renewReason = 'renew';
