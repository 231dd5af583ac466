/**
 * A delta says how to build some bytes from a base that the receiver has.
 *
 * It is the length of its steps, the steps, and the literal bytes. A step is three numbers: how many literals
 * to take, how many bytes to copy from the base then, and by how much the distance between the positions in
 * base and result changes before that copy. A rebuilt program differs in thousands of addresses with equal
 * stretches between them, so most steps keep the distance and compress very well. Numbers are LEB128, and the
 * signed one is zigzag-encoded.
 */
import { dataViewOf, joinBytes } from '../../../node/protocol/index.ts';

/** The base is indexed by the hash of `keyBytes` at every `strideBytes`. */
const keyBytes = 16;
const strideBytes = 8;
/** Shorter copies cost more than their compressed literals: at the last distance, and at a new one. */
const nearCopyBytesMin = 6;
const farCopyBytesMin = 24;
const numberBytesMax = 4;

// g[impl transfer.delta]
/** Takes linear time. The delta may be longer than `result`. */
export function makeDelta(base: Uint8Array, result: Uint8Array): Uint8Array {
  const positionInBase = indexOf(base, result);
  const steps: number[] = [];
  const literals = new Uint8Array(result.length);
  let [literalBytes, done, distance] = [0, 0, 0];
  const addStep = (at: number, from: number, length: number) => {
    const change = from - at - distance;
    for (const value of [at - done, length, (change << 1) ^ (change >> 31)]) addNumber(steps, value);
    literals.set(result.subarray(done, at), literalBytes);
    literalBytes += at - done;
    done = at + length;
    distance += change;
  };
  for (let at = 0; at + keyBytes <= result.length;) {
    let from = at + distance;
    let length = equalBytes(base, from, result, at);
    if (length < nearCopyBytesMin) {
      from = positionInBase(at);
      length = equalBytes(base, from, result, at);
      if (length < farCopyBytesMin) {
        // Hurry through new bytes. An odd pace still meets the indexed positions.
        at += Math.min((at - done) >> 8, 32) | 1;
        continue;
      }
    }
    let back = 0;
    while (back < Math.min(at - done, from) && result[at - back - 1] === base[from - back - 1]) back += 1;
    addStep(at - back, from - back, length + back);
    at = done;
  }
  if (done < result.length) addStep(result.length, result.length + distance, 0);
  return joinBytes([
    Uint8Array.from(addNumber([], steps.length)),
    Uint8Array.from(steps),
    literals.subarray(0, literalBytes),
  ]);
}

// g[impl transfer.delta]
/**
 * A peer chooses `delta`. Null unless it builds exactly `size` bytes, from within the base and with all its
 * literals.
 */
export function applyDelta(base: Uint8Array, delta: Uint8Array, size: number): Uint8Array | null {
  let cursor = 0;
  /** A number that is cut off or too long is infinite, and so fails every bound. */
  const readNumber = (end: number) => {
    for (let index = 0, value = 0; index < numberBytesMax && cursor < end; index += 1) {
      const byte = delta[cursor++] ?? 0;
      value |= (byte & 127) << (7 * index);
      if (byte < 128) return value;
    }
    return Number.POSITIVE_INFINITY;
  };
  const stepsEnd = readNumber(delta.length) + cursor;
  if (stepsEnd > delta.length) return null;
  const result = new Uint8Array(size);
  let [literal, done, distance] = [stepsEnd, 0, 0];
  while (cursor < stepsEnd) {
    const [taken, copied, change] = [readNumber(stepsEnd), readNumber(stepsEnd), readNumber(stepsEnd)];
    if (!Number.isFinite(change) || literal + taken > delta.length || done + taken + copied > size)
      return null;
    distance += (change >>> 1) ^ -(change & 1);
    const from = done + taken + distance;
    if (copied > 0 && (from < 0 || from + copied > base.length)) return null;
    result.set(delta.subarray(literal, literal + taken), done);
    result.set(base.subarray(from, from + copied), done + taken);
    literal += taken;
    done += taken + copied;
  }
  return done === size && literal === delta.length ? result : null;
}

/** Returns a function that guesses where the base has the bytes at a position of the result. */
function indexOf(base: Uint8Array, result: Uint8Array): (at: number) => number {
  const unusedBits = Math.clz32(base.length / strideBytes) - 1;
  const positions = new Int32Array(2 ** (32 - unusedBits));
  const [baseView, resultView] = [dataViewOf(base), dataViewOf(result)];
  for (let at = 0; at + keyBytes <= base.length; at += strideBytes)
    positions[keyAt(baseView, at) >>> unusedBits] = at;
  return (at) => positions[keyAt(resultView, at) >>> unusedBits] ?? 0;
}

function keyAt(view: DataView, at: number): number {
  let key = 0;
  for (let word = 0; word < keyBytes; word += 4)
    key = Math.imul(key ^ (key >>> 15) ^ view.getInt32(at + word, true), 0x9e3779b1);
  return key;
}

function equalBytes(base: Uint8Array, from: number, result: Uint8Array, at: number): number {
  const lengthMax = Math.min(base.length - from, result.length - at);
  let length = 0;
  while (length < lengthMax && base[from + length] === result[at + length]) length += 1;
  return length;
}

function addNumber(bytes: number[], value: number): number[] {
  let rest = value;
  for (; rest > 127; rest >>>= 7) bytes.push((rest & 127) | 128);
  bytes.push(rest);
  return bytes;
}
