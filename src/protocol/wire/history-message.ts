/** The message with which a restored node reads earlier versions from the history of a peer. */
import { utf8Bytes } from '../encoding/bytes.ts';
import { isHex } from '../encoding/hex.ts';
import { isObject } from '../encoding/strict-json.ts';
import { splicesMaxOf } from '../limits.ts';
import { isSeq } from '../payload/payload.ts';
import { readSplices } from '../payload/payload-patch.ts';
import type { Json, Splice } from '../types.ts';

type JsonObject = { readonly [key: string]: Json };

/** A whole history fits: 200 recent versions and 31 daily ones. */
export const listedVersionsMax = 256;

export type HistoryQuestion = { readonly type: 'history' } & (
  | { readonly step: 'list' }
  /** `base`: a version that the asker holds, so that the answer can be a patch. */
  | {
      readonly step: 'get';
      readonly seq: number;
      readonly base: { readonly seq: number; readonly hash: string };
    }
);

export type EarlierVersion = {
  readonly type: 'history';
  /** The raised capacity of that version's payload. */
  readonly capacity: number | undefined;
  readonly step: 'version';
  readonly seq: number;
  readonly signature: string;
  readonly leader_key: string;
} & ({ readonly payload: JsonObject } | { readonly patch: readonly Splice[] });

export type HistoryAnswer =
  | { readonly type: 'history'; readonly step: 'listed'; readonly seqs: readonly number[] }
  | { readonly type: 'history'; readonly step: 'missing'; readonly seq: number }
  | EarlierVersion;

export type HistoryMessage = HistoryQuestion | HistoryAnswer;

// g[impl message.history]
/** Null for a malformed message; `unknown` for a step of a newer program. `capacity` is from the head of the line. */
export function readHistory(
  value: JsonObject,
  capacity: number | undefined,
): HistoryMessage | 'unknown' | null {
  const { step, seq, seqs, base } = value;
  const type = 'history';
  switch (step) {
    case 'list':
      return { type, step };
    case 'listed':
      return Array.isArray(seqs) && seqs.length <= listedVersionsMax && seqs.every(isSeq)
        ? { type, step, seqs }
        : null;
    case 'get':
      return isSeq(seq) && isObject(base) && isSeq(base.seq) && isHexText(base.hash, 32)
        ? { type, step, seq, base: { seq: base.seq, hash: base.hash } }
        : null;
    case 'missing':
      return isSeq(seq) ? { type, step, seq } : null;
    case 'version':
      return readEarlierVersion(value, capacity);
    default:
      return typeof step === 'string' ? 'unknown' : null;
  }
}

function readEarlierVersion(value: JsonObject, capacity: number | undefined): EarlierVersion | null {
  const { seq, signature, leader_key, payload } = value;
  if (!isSeq(seq) || !isHexText(signature, 64) || !isHexText(leader_key, 32)) return null;
  const head = { type: 'history', capacity, step: 'version', seq, signature, leader_key } as const;
  if (isObject(payload)) return { ...head, payload };
  const patch = readSplices(value.patch, splicesMaxOf(capacity));
  return patch === null ? null : { ...head, patch };
}

function isHexText(value: Json | undefined, bytes: number): value is string {
  return typeof value === 'string' && isHex(value, bytes);
}

/** One line without its newline. The reader needs the type and the capacity first, to bound the line. */
export function encodeHistory({ type, ...fields }: HistoryMessage): Uint8Array {
  return utf8Bytes(JSON.stringify({ type, capacity: undefined, ...fields }));
}
