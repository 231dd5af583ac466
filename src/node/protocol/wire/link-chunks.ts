/**
 * Reports can have attachments, which are split into chunks. This file avoids sending a chunk again over a
 * link whose receiver still has it. Each direction of a link is handled separately.
 *
 * A chunk is sent in a `chunk` line before the first `reports` line that refers to it. Both ends keep the
 * most recently used chunks in a table, as in HPACK. The lines of a link arrive in order, and both ends
 * update their tables from the same lines in the same way. So the sender knows which chunks the receiver has,
 * without requests or acknowledgements.
 */
import { utf8Bytes } from '../encoding/bytes.ts';
import { chunkCharactersMax, reportChunksMax } from '../limits.ts';
import { carriedChunks, chunkDigest, namedChunks, withChunks } from '../reports/report-attachments.ts';
import type { JsonObject, Report, ReportsMessage } from '../types.ts';

export interface ChunkMessage {
  readonly type: 'chunk';
  readonly text: string;
}

/**
 * Both ends of a link cache the recently sent chunks of report attachments. After each `reports` line, the
 * cache is trimmed to this many chunks. It can be larger in between, because new chunks arrive before the
 * `reports` line that uses them.
 */
const keptMax = 2 * reportChunksMax;

// g[impl message.chunk]
export class LinkChunks {
  /** The texts of the chunks by digest, with the least recently used first. */
  readonly #texts = new Map<string, string>();

  /**
   * Returns the `chunk` lines to send before this `reports` message. They carry those pieces of the reports'
   * attachments that the receiver does not have yet.
   */
  linesBefore({ entries }: ReportsMessage): readonly Uint8Array[] {
    const lines: Uint8Array[] = [];
    for (const [digest, text] of entries.flatMap(carriedChunks)) {
      if (this.#texts.has(digest)) continue;
      this.#add(digest, text);
      lines.push(utf8Bytes(JSON.stringify({ type: 'chunk', text })));
    }
    this.#use(entries);
    return lines;
  }

  receive({ text }: ChunkMessage): void {
    this.#add(chunkDigest(text), text);
  }

  /**
   * The reports in a received message name the chunks of their attachments only by digest. This method looks
   * up the chunks that have arrived over this link, and returns the message with their texts filled in.
   */
  complete(message: ReportsMessage): ReportsMessage {
    if (this.#texts.size === 0) return message;
    const available = Object.fromEntries(this.#texts);
    this.#use(message.entries);
    return { ...message, entries: message.entries.map((report) => withChunks(report, available)) };
  }

  #add(digest: string, text: string): void {
    this.#texts.set(digest, text);
    this.#keepLast(keptMax + reportChunksMax);
  }

  #use(reports: readonly Report[]): void {
    for (const digest of reports.flatMap(namedChunks)) {
      const text = this.#texts.get(digest);
      this.#texts.delete(digest);
      if (text !== undefined) this.#texts.set(digest, text);
    }
    this.#keepLast(keptMax);
  }

  #keepLast(count: number): void {
    for (const digest of [...this.#texts.keys()].slice(0, -count)) this.#texts.delete(digest);
  }
}

/**
 * Reads a `chunk` message, or returns null if it is malformed. The text must be printable ASCII. Other
 * characters could grow through JSON escaping when the chunk is forwarded, and make its line too long.
 */
export function readChunk({ text }: JsonObject): ChunkMessage | null {
  const isChunk = typeof text === 'string' && text.length <= chunkCharactersMax && /^[ -~]+$/.test(text);
  return isChunk ? { type: 'chunk', text } : null;
}
