/**
 * The frames that are sent inside a TLS connection over TCP. They do the job that QUIC's own frames do over
 * UDP. Each has a header of seven bytes in network byte order: its kind, its stream, and the length of its
 * body. docs/spec/transport.md lists the kinds.
 */

// t[impl carrier.frames]
export const frameKinds = {
  /** Bytes of a stream. */
  data: 1,
  /** The last bytes of a stream; may be empty. */
  end: 2,
  /** The sender aborts its side of the stream. The body is an error code. */
  reset: 3,
  /** The sender has stopped reading the stream. The body is an error code. */
  stop: 4,
  /** Flow control: allows the peer to send more bytes on the stream. The body says how many. */
  streamWindow: 5,
  /** Flow control: allows the peer to send more bytes on all streams together. The body says how many. */
  window: 6,
  /** A keep-alive, which the peer answers with `alive`. */
  ask: 7,
  alive: 8,
  /** The listening port of the dialling node, sent as its first frame. */
  port: 9,
  /** Closes the connection. The body is a code and a reason, and no frame follows. */
  close: 10,
} as const;

const headBytes = 7;
export const frameBodyBytesMax = 65_535;
/** The longest body of a frame that carries no stream data. */
const shortBodyBytesMax = 1_024;

/** Encodes a frame. If `body` is a number, it is written as a 32-bit integer. */
export function frame(kind: number, stream: number, body: Uint8Array | number | null = null): Uint8Array {
  const length = body === null ? 0 : typeof body === 'number' ? 4 : body.length;
  const bytes = Buffer.allocUnsafe(headBytes + length);
  bytes.writeUInt8(kind, 0);
  bytes.writeUInt32BE(stream, 1);
  bytes.writeUInt16BE(length, 5);
  if (typeof body === 'number') bytes.writeUInt32BE(body, headBytes);
  else if (body !== null) bytes.set(body, headBytes);
  return bytes;
}

interface FrameReader {
  /**
   * Called with each piece of stream data as it arrives. `ends` is true for the last piece of an `end` frame.
   */
  data(stream: number, bytes: Uint8Array, ends: boolean): void;
  /** Called with each complete frame other than `data` and `end`. */
  frame(kind: number, stream: number, body: Buffer): void;
}

const nothing: Buffer = Buffer.alloc(0);

// t[impl carrier.bounds]
/** Cuts a stream of bytes into frames. */
export class FrameSplitter {
  #kept = nothing;
  /** Remaining bytes of the current data frame. */
  #dataLeft = 0;
  #stream = 0;
  #ends = false;

  /**
   * Passes the frames in the received bytes to `reader`. Returns an error text if the peer violated the frame
   * format, and null otherwise.
   */
  push(arrived: Buffer, reader: FrameReader): string | null {
    let bytes = this.#kept.length === 0 ? arrived : Buffer.concat([this.#kept, arrived]);
    this.#kept = nothing;
    while (bytes.length > 0) {
      if (this.#dataLeft > 0) {
        const piece = bytes.subarray(0, this.#dataLeft);
        bytes = bytes.subarray(piece.length);
        this.#dataLeft -= piece.length;
        reader.data(this.#stream, piece, this.#ends && this.#dataLeft === 0);
        continue;
      }
      if (bytes.length < headBytes) break;
      const kind = bytes.readUInt8(0);
      const stream = bytes.readUInt32BE(1);
      const length = bytes.readUInt16BE(5);
      if (kind === frameKinds.data || kind === frameKinds.end) {
        bytes = bytes.subarray(headBytes);
        this.#stream = stream;
        this.#ends = kind === frameKinds.end;
        this.#dataLeft = length;
        if (length === 0) reader.data(stream, nothing, this.#ends);
        continue;
      }
      if (length > shortBodyBytesMax)
        return `a frame of ${length} bytes, which may have ${shortBodyBytesMax}`;
      if (bytes.length < headBytes + length) break;
      reader.frame(kind, stream, bytes.subarray(headBytes, headBytes + length));
      bytes = bytes.subarray(headBytes + length);
    }
    this.#kept = bytes;
    return null;
  }
}
