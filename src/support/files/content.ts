/** Content that may be too large for memory, and is read chunk by chunk. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

const chunkBytesMax = 16_384;

export interface Content {
  readonly size: number;
  /**
   * The bytes from `start` up to `end`, by default all. Each call reads them anew. Throws the errors of the
   * file system.
   */
  chunks(start?: number, end?: number): Iterable<Uint8Array>;
}

export function contentOf(bytes: Uint8Array): Content {
  return { size: bytes.length, chunks: (start, end) => [bytes.subarray(start, end)] };
}

/** Reads a short part of the content into memory. */
export function bytesOf(content: Content, start: number, end: number): Buffer {
  return Buffer.concat([...content.chunks(start, end)]);
}

/**
 * The file is open until `use` ends, so it stays readable when it is renamed, or while root has another
 * user's rights.
 */
export async function withFileContent<Result>(
  path: string,
  use: (content: Content) => Result | Promise<Result>,
): Promise<Result> {
  using opened = new DisposableStack();
  const file = opened.adopt(openSync(path, 'r'), closeSync);
  const { size } = fstatSync(file);
  const chunks = function* (start = 0, end = size) {
    const last = Math.min(end, size);
    for (let position = start; position < last;) {
      const chunk = Buffer.allocUnsafe(Math.min(chunkBytesMax, last - position));
      const length = readSync(file, chunk, 0, chunk.length, position);
      if (length === 0) throw new Error(`${path} became shorter while it was read`);
      position += length;
      yield chunk.subarray(0, length);
    }
  };
  return await use({ size, chunks });
}
