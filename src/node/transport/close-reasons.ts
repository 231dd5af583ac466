/** Describes how a connection closed: by which side, with which code, and a text for operators. */
import type { DialFailure, LinkClosed } from '../ports/transport.ts';
import { closeCodeName, closeCodes, printable } from '../protocol/index.ts';

export const reasonCharactersMax = 256;
/** The longest close reason that we send, in bytes. It has to fit into a small packet. */
const reasonBytesMax = 512;

export const tlsAlertStart = 0x100;
const tlsAlertEnd = 0x1ff;
const notOfferedAlert = 120;
/** QUIC's error code `CONNECTION_REFUSED` (RFC 9000, section 20.1). */
const connectionRefused = 0x2;

const protocolNotOffered = 'the peer does not offer this protocol';

/**
 * We close a QUIC connection with the code `ok` and this reason when its network path drops long packets. The
 * dialler recognises this exact text, and prefers TCP for later dials to the same address.
 */
export const longPacketsReason = 'long-packets-dropped';

const tlsAlerts: { readonly [alert: number]: string } = {
  40: 'no common signature algorithm: only Ed25519 keys are accepted',
  42: 'the certificate is malformed',
  43: 'the certificate is of an unsupported kind: only Ed25519 keys are accepted',
  116: 'no certificate was presented: both sides must show one with an Ed25519 key',
  [notOfferedAlert]: protocolNotOffered,
};

const transportErrors: { readonly [code: number]: string } = {
  0: 'no error',
  1: 'internal error',
  2: 'connection refused',
  3: 'flow control error',
  4: 'stream limit error',
  5: 'stream state error',
  6: 'final size error',
  7: 'frame encoding error',
  8: 'transport parameter error',
  10: 'protocol violation',
  12: 'closed during the handshake',
};

/** Decodes a close reason from the network into text that is safe to print. */
export function printableReason(reason: Uint8Array): string {
  return printable(Buffer.from(reason).toString('utf8'), reasonCharactersMax);
}

// t[impl close.reason-text]
/** Encodes a close reason for a packet. A reason that is too long is cut at a character boundary. */
export function encodeReason(reason: string): Uint8Array {
  const bytes = Buffer.from(printable(reason, reasonCharactersMax));
  if (bytes.length <= reasonBytesMax) return bytes;
  return Buffer.from(
    bytes
      .subarray(0, reasonBytesMax)
      .toString('utf8')
      .replace(/\uFFFD$/u, ''),
  );
}

export function describeTransportError(code: number): string {
  if (code >= tlsAlertStart && code <= tlsAlertEnd) {
    const alert = code - tlsAlertStart;
    const meaning = tlsAlerts[alert];
    return `TLS alert ${alert}${meaning === undefined ? '' : `: ${meaning}`}`;
  }
  return `QUIC error ${code}: ${transportErrors[code] ?? 'see RFC 9000, section 20.1'}`;
}

/** Converts the close of a connection that was still in its handshake into a `DialFailure`. */
export function dialFailureOf(end: LinkClosed): DialFailure {
  if (end.by === 'peer') {
    const name = closeCodeName(end.code ?? closeCodes.ok);
    return {
      kind: 'refused',
      code: end.code,
      detail: `the peer refused: ${name}${end.reason === '' ? '' : ` (${end.reason})`}`,
    };
  }
  if (end.code === null) return { kind: 'timeout', code: null, detail: end.reason };
  if (end.code === tlsAlertStart + notOfferedAlert)
    return { kind: 'tls', code: null, detail: end.reason, isNotOffered: true };
  if (end.code >= tlsAlertStart && end.code <= tlsAlertEnd)
    return { kind: 'tls', code: null, detail: end.reason };
  return { kind: end.code === connectionRefused ? 'refused' : 'closed', code: null, detail: end.reason };
}

/**
 * Returns `{ isNotOffered: true }` if any of these failed attempts found that the peer does not offer the
 * protocol, and an empty object otherwise.
 */
export function notOfferedIn(failures: readonly DialFailure[]): Pick<DialFailure, 'isNotOffered'> {
  return failures.some(({ isNotOffered }) => isNotOffered) ? { isNotOffered: true } : {};
}
