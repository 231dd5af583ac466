/**
 * Compresses ("packs") the lines of a link with deflate. Most lines repeat much of the earlier ones: the
 * grove's id, fingerprints, hashes and field names. So a short line is deflated with the link's history as
 * its dictionary. The history is the last 4 KiB of the short lines that were sent packed in the same
 * direction.
 *
 * Both ends must always have the same history. Three things ensure that: the stream delivers each byte once
 * and in order, the link ends if a packed line cannot be written, and a new link begins with an empty
 * history. No zlib state is kept between lines, because a hub has a thousand links.
 *
 * A packed line has a header of three bytes, followed by the deflated body. The first five bits of the header
 * are set, which no UTF-8 text can begin with. The other bits are the length of the body.
 */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { orElse } from '../../support/files/index.ts';
import { assert, type LineSplitter, peekType, runLineBytesMax } from '../protocol/index.ts';
import { ByteQueue } from './byte-queue.ts';

const headBytes = 3;
const headMark = 0xf8_00_00;
const newline = 0x0a;
const historyBytesMax = 4_096;
/**
 * The size limit of a packed line. It applies to the compressed body, and also to the original text including
 * its newline.
 */
const packedBytesMax = runLineBytesMax + 1;
/**
 * The highest allowed compression ratio. It bounds the work that a peer can cause with a decompression bomb.
 */
const ratioMax = 16;
const windowBits = 13;
/** The deflate options for short lines. Small tables make the compressor cheap to set up. */
const shortCoder = { windowBits, memLevel: 5, chunkSize: 1_024 };
/**
 * The deflate options for long lines. They use only Huffman coding, and do not search for repeated strings. A
 * long line consists of encrypted bytes in base64, so it has no repeats.
 */
const longCoder = { windowBits, strategy: constants.Z_HUFFMAN_ONLY };
/**
 * When the same `version` line is sent over many links, only this many links compress it separately. Each of
 * them uses its own recently sent lines as the dictionary. All further links share one compressed copy, which
 * uses no dictionary.
 */
const ownBodiesMax = 16;
const sentVersions = new WeakMap<Uint8Array, { links: number; body?: Uint8Array }>();

assert(packedBytesMax < 2 ** 24 - headMark, 'the length of a body fits beside the mark');

/**
 * Whether a line is compressed before it is sent. Compression can leak secrets: an attacker who can put text
 * beside a secret can learn the secret from the compressed size. So a message type is compressed only if any
 * secrets in it are already encrypted.
 *
 * A long `version` line is never compressed, so that all links can send it from one shared buffer.
 */
function isPacked(type: string | null, line: Uint8Array): boolean {
  if (type === 'run') return line.length < packedBytesMax;
  return line.length < historyBytesMax && (type === 'hello' || type === 'reports' || type === 'version');
}

// t[impl link.packed]
export class LinePacker {
  readonly #history = new History();

  /**
   * Returns the compressed line, or null if the line should be sent uncompressed. A compressed line has
   * already been added to the compression history. So the caller must send it before any other line, or the
   * receiver's history would differ from ours.
   */
  pack(line: Uint8Array): Uint8Array | null {
    const type = peekType(line);
    if (!isPacked(type, line)) return null;
    const text = Buffer.concat([line, Uint8Array.of(newline)]);
    const body = type === 'version' ? this.#deflateVersion(line, text) : this.#deflate(text);
    if (body.length >= text.length) return null;
    this.#history.add(text);
    // The receiver refuses a line that is compressed by more than `ratioMax`, so pad such a body with zeros.
    const bodyBytes = Math.max(body.length, Math.ceil(text.length / ratioMax));
    const packed = Buffer.concat([new Uint8Array(headBytes), body], headBytes + bodyBytes);
    packed.writeUIntBE(headMark + bodyBytes, 0, headBytes);
    return packed;
  }

  #deflate(text: Uint8Array): Uint8Array {
    const isLong = text.length > historyBytesMax;
    return deflateRawSync(text, isLong ? longCoder : { ...shortCoder, dictionary: this.#history.bytes });
  }

  /**
   * Compresses a `version` line. A hub sends the same line over all its links in one turn of the event loop.
   * To save time, only the first few links compress it separately, each with its own recently sent lines as
   * the dictionary. The other links share one compressed copy. That copy uses no dictionary, so every
   * receiver can inflate it.
   */
  #deflateVersion(line: Uint8Array, text: Uint8Array): Uint8Array {
    const sent = sentVersions.getOrInsertComputed(line, () => ({ links: 0 }));
    sent.links += 1;
    if (sent.links <= ownBodiesMax) return this.#deflate(text);
    sent.body ??= deflateRawSync(text, shortCoder);
    return sent.body;
  }
}

interface UnpackedLines {
  readonly lines: readonly Uint8Array[];
  /**
   * Null while the received bytes are valid. Otherwise the reason why they are not, and the link must close.
   * The lines before the invalid bytes are still returned.
   */
  readonly refusal: string | null;
}

// t[impl link.packed] t[impl link.packed-bounds]
/**
 * Reads a stream of plain and packed lines. Inflated text goes through the same `LineSplitter` as plain text,
 * so the same length limits apply to both.
 */
export class LineUnpacker {
  readonly #splitter: LineSplitter;
  readonly #history = new History();
  /** The part of a compressed line's header or body that has arrived so far. */
  readonly #arrived = new ByteQueue();
  /** The length of the compressed body that is arriving, or null until its header is complete. */
  #bodyBytes: number | null = null;
  #refusal: string | null = null;

  constructor(splitter: LineSplitter) {
    this.#splitter = splitter;
  }

  /** How many bytes of the unfinished line have arrived, counted before decompression. */
  get pendingBytes(): number {
    return this.#splitter.pendingBytes + this.#arrived.length + (this.#bodyBytes === null ? 0 : headBytes);
  }

  get pendingBytesMax(): number {
    return Math.max(this.#splitter.pendingBytesMax, headBytes + (this.#bodyBytes ?? 0));
  }

  /**
   * Takes received bytes, and returns the lines that they complete. After an invalid line, all further bytes
   * are ignored.
   */
  push(chunk: Uint8Array): UnpackedLines {
    const lines: Uint8Array[] = [];
    let rest = chunk;
    while (rest.length > 0 && this.#refusal === null) {
      const isPlain = this.#continuesPlain(rest);
      const end = isPlain ? rest.indexOf(newline) + 1 : (this.#bodyBytes ?? headBytes) - this.#arrived.length;
      const piece = rest.subarray(0, end || rest.length);
      rest = rest.subarray(piece.length);
      const text = isPlain ? piece : this.#unpack(piece);
      if (text === null) continue;
      const split = this.#splitter.push(text);
      lines.push(...split.lines);
      this.#refusal = split.refusal?.detail ?? null;
    }
    return { lines, refusal: this.#refusal };
  }

  #continuesPlain(bytes: Uint8Array): boolean {
    return this.pendingBytes === 0 ? (bytes[0] ?? 0) < headMark >> 16 : this.#splitter.pendingBytes > 0;
  }

  /**
   * Takes a piece of a packed line. Returns the line's text if the piece completes it, and null otherwise.
   */
  #unpack(piece: Uint8Array): Uint8Array | null {
    this.#arrived.push(piece);
    if (this.#arrived.length < (this.#bodyBytes ?? headBytes)) return null;
    const bytes = this.#arrived.take();
    if (this.#bodyBytes === null) {
      this.#bodyBytes = Buffer.from(bytes).readUIntBE(0, headBytes) - headMark;
      if (this.#bodyBytes === 0 || this.#bodyBytes > packedBytesMax)
        this.#refusal = `a packed line has ${this.#bodyBytes} bytes, and may have 1 to ${packedBytesMax}`;
      return null;
    }
    this.#bodyBytes = null;
    const text = inflated(bytes, this.#history.bytes);
    if (text === null) this.#refusal = 'a packed line is damaged, or unpacks to more than it may';
    else this.#history.add(text);
    return text;
  }
}

/** Inflates a packed body. Returns null unless it holds exactly one line within the size limits. */
function inflated(body: Uint8Array, dictionary: Uint8Array): Uint8Array | null {
  const maxOutputLength = Math.min(packedBytesMax, ratioMax * body.length);
  const chunkSize = Math.max(shortCoder.chunkSize, 2 * body.length);
  const text = orElse(
    () => inflateRawSync(body, { windowBits, chunkSize, dictionary, maxOutputLength }),
    null,
  );
  return text !== null && text.length > 0 && text.indexOf(newline) === text.length - 1 ? text : null;
}

/**
 * The compression dictionary for one direction of a link: the last bytes of the short lines that were sent
 * compressed. It has a buffer of its own, because a slice of Node's buffer pool would keep the whole pool in
 * memory.
 */
class History {
  readonly #buffer = new Uint8Array(historyBytesMax);
  #length = 0;

  get bytes(): Uint8Array {
    return this.#buffer.subarray(historyBytesMax - this.#length);
  }

  add(text: Uint8Array): void {
    if (text.length > historyBytesMax) return;
    this.#buffer.copyWithin(0, text.length).set(text, historyBytesMax - text.length);
    this.#length = Math.min(historyBytesMax, this.#length + text.length);
  }
}
