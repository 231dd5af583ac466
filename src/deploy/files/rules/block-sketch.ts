/**
 * Finds the old blocks that share content with a new block, wherever that content has moved in its file.
 *
 * A rolling hash picks about 32 places of a block by their content alone, and the hashes of these places are
 * the block's sketch. Equal content has equal hashes at any offset. So a node that lacks a block needs only
 * its sketch to choose among the blocks that it has. A wrong sketch costs only bytes.
 */
import { dataViewOf } from '../../../node/protocol/index.ts';
import { basesMax } from './file-frames.ts';
import type { ObjectRef } from './manifest.ts';

export type Sketch = readonly number[];

export interface BaseCandidates {
  /** The old blocks that are likely bases because of their position in the file. */
  readonly guesses: readonly ObjectRef[];
  /** All blocks of the earlier files, in order. Empty when a search by content is not worth its cost. */
  readonly searchable: readonly ObjectRef[];
}

/** The window of the rolling hash: older bytes have been shifted out. */
const windowBytes = 32;
/** One place in 8,192 is picked. */
const zeroBits = 13;
const sketchHashesMax = 64;
/** One shared hash may be chance. */
const sharedHashesMin = 2;
/** If the guesses lack no more than this share of a sketch, the rest of the file is not read. */
const negligibleShare = 0.1;

// g[impl transfer.sketch]
export function sketchOf(bytes: Uint8Array): Sketch {
  const view = dataViewOf(bytes);
  const hashes = new Set<number>();
  for (let at = 0, hash = 0; at < bytes.length; at += 1) {
    hash = ((hash << 1) + Math.imul(view.getUint8(at) + 1, 0x9e3779b1)) | 0;
    if (hash >>> (32 - zeroBits) !== 0 || at < windowBytes) continue;
    // Bytes of the window fill the bits that are zero in every picked hash.
    if (hashes.add(hash ^ view.getInt32(at - windowBytes / 2)).size === sketchHashesMax) break;
  }
  return [...hashes];
}

export function encodeSketch(sketch: Sketch): Uint8Array {
  const bytes = new Uint8Array(4 * sketch.length);
  for (const [index, hash] of sketch.entries()) dataViewOf(bytes).setInt32(4 * index, hash);
  return bytes;
}

/** A peer chooses `bytes`. Surplus bytes are ignored. */
export function readSketch(bytes: Uint8Array): Sketch {
  const length = Math.min(bytes.length >> 2, sketchHashesMax);
  return Array.from({ length }, (_, index) => dataViewOf(bytes).getInt32(4 * index));
}

// g[impl transfer.sketch]
/** Serves the searches in one earlier source, and reads each of its blocks at most once. */
export class BaseFinder {
  readonly #sketches = new Map<string, Sketch>();
  readonly #read: (sha256: string) => Uint8Array | null;

  constructor(read: (sha256: string) => Uint8Array | null) {
    this.#read = read;
  }

  /** Pauses after each block that it has read, so that its caller can give other work a turn. */
  *search(sketch: Sketch, { guesses, searchable }: BaseCandidates): Generator<void, readonly ObjectRef[]> {
    if (sketch.length < sharedHashesMin) return guesses;
    let cover = yield* this.#cover(sketch, guesses);
    if (cover.lackingShare > negligibleShare) cover = yield* this.#cover(sketch, [...guesses, ...searchable]);
    const [best] = cover.blocks;
    if (best === undefined) return guesses;
    // The overlap with a neighbour may be too short to show in a sketch.
    const place = searchable.indexOf(best);
    const neighbours = searchable.slice(Math.max(0, place - 1), place + 2);
    return [...new Set([...cover.blocks, ...neighbours, ...guesses])].slice(0, basesMax);
  }

  /**
   * Greedy set cover: each chosen block has the most hashes that are still lacking. Of equal blocks the first
   * wins.
   */
  *#cover(sketch: Sketch, candidates: readonly ObjectRef[]) {
    for (const { sha256 } of candidates) {
      if (this.#sketches.has(sha256)) continue;
      this.#sketches.set(sha256, sketchOf(this.#read(sha256) ?? new Uint8Array()));
      yield;
    }
    const lacking = new Set(sketch);
    const shared = ({ sha256 }: ObjectRef) =>
      this.#sketches.get(sha256)?.filter((hash) => lacking.has(hash)) ?? [];
    const blocks: ObjectRef[] = [];
    for (let useful = candidates; blocks.length < basesMax;) {
      useful = useful.filter((block) => shared(block).length >= sharedHashesMin);
      const counts = useful.map((block) => shared(block).length);
      const best = useful[counts.indexOf(Math.max(...counts))];
      if (best === undefined) break;
      blocks.push(best);
      for (const hash of shared(best)) lacking.delete(hash);
    }
    return { blocks, lackingShare: lacking.size / sketch.length };
  }
}
