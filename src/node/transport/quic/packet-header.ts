/** Parses the header fields that all QUIC versions share (RFC 8999), to find the connection of a packet. */

/** Length of the connection ids we choose. */
export const connectionIdBytes = 16;
/**
 * The minimum size of a client's first datagram. Our replies to an unverified address (Retry and version
 * negotiation packets) are never longer than this, which prevents amplification attacks.
 */
export const initialDatagramBytesMin = 1_200;

const connectionIdBytesMax = 20;
const longHeaderBit = 0x80;

interface PacketHeader {
  /** The packet's destination connection id, as a string that can be used as a map key. */
  readonly destination: string;
  /** Whether the packet has a long header. Only such a packet can start a connection. */
  readonly long: boolean;
}

/** Reads the header of a datagram. Returns null when the datagram cannot be a QUIC packet for this node. */
export function readPacketHeader(datagram: Buffer): PacketHeader | null {
  const first = datagram[0];
  if (first === undefined) return null;
  if ((first & longHeaderBit) === 0) {
    if (datagram.length <= connectionIdBytes) return null;
    return { destination: datagram.toString('latin1', 1, 1 + connectionIdBytes), long: false };
  }
  const length = datagram[5];
  if (length === undefined || length > connectionIdBytesMax || datagram.length < 7 + length) return null;
  return { destination: datagram.toString('latin1', 6, 6 + length), long: true };
}

export function connectionIdKey(id: Uint8Array): string {
  return Buffer.from(id.buffer, id.byteOffset, id.byteLength).toString('latin1');
}
