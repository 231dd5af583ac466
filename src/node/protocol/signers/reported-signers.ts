/**
 * The short form in which a member reports its list of trusted signers to the leader. A report must be small,
 * so it names only the first few keys, and has a digest with which whole lists can be compared.
 */

import { sha256Hex } from '../crypto/hash.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { isCount, isObject } from '../encoding/strict-json.ts';
import type { Json } from '../types.ts';
import type { SignerList } from './signer-list.ts';

/**
 * A list of signers in a report. It is declared as a type, because TypeScript does not accept an interface
 * where `Json` is expected.
 */
export type ReportedSigners = {
  readonly count: number;
  /** A digest of all keys, which does not depend on their order or their names. */
  readonly digest: string;
  /** The fingerprints of the first few keys, each shortened and without the prefix `SHA256:`. */
  readonly keys: readonly string[];
  readonly serial: number;
};

const keysMax = 6;
const prefix = 'SHA256:';
const characters = 12;

// g[impl signers.reported]
export function reportedSigners({ serial, keys }: SignerList): ReportedSigners {
  const fingerprints = keys.map(({ fingerprint }) => fingerprint);
  return {
    count: keys.length,
    digest: sha256Hex(utf8Bytes(fingerprints.toSorted().join(' '))).slice(0, characters),
    keys: fingerprints.slice(0, keysMax).map((key) => key.slice(prefix.length, prefix.length + characters)),
    serial,
  };
}

/** Reads the signers in a report, or returns null if the field is malformed. */
export function readReportedSigners(value: Json | undefined): ReportedSigners | null {
  if (value === undefined || !isObject(value)) return null;
  const { count, digest, keys, serial } = value;
  const isShort = (text: Json | undefined): text is string =>
    typeof text === 'string' && text.length === characters && /^[A-Za-z0-9+/]+$/.test(text);
  return isCount(count) && isCount(serial) && isShort(digest) && Array.isArray(keys) && keys.every(isShort)
    ? { count, digest, keys: keys.slice(0, keysMax), serial }
    : null;
}

/** A list of signers as it appears in answers to operators. */
export type ShownSigners = {
  /** 0 for a list without a serial number. */
  readonly serial: number;
  /** The first six keys, each as the beginning of the fingerprint that `ssh-keygen -l` prints. */
  readonly keys: readonly string[];
  readonly keys_count: number;
};

export function shownSigners({ serial, keys, count }: ReportedSigners): ShownSigners {
  return { serial, keys: keys.map((key) => prefix + key), keys_count: count };
}

/**
 * Whether a member is certain not to trust the key `signer`, judging by the `list` that it has reported.
 * Returns false if the list is missing or truncated, because that proves nothing.
 */
export function refusesSigner(list: ShownSigners | null, signer: string): boolean {
  if (list === null || list.keys_count > list.keys.length) return false;
  return !list.keys.some((start) => signer.startsWith(start));
}

/** Describes a list of signers, as in "list 2: SHA256:…, SHA256:…". */
export function signersText({ serial, keys, keys_count }: ShownSigners): string {
  if (keys_count === 0) return 'no key';
  const more = keys_count > keys.length ? ` and ${keys_count - keys.length} more` : '';
  return `${serial === 0 ? 'no serial number' : `list ${serial}`}: ${keys.join(', ')}${more}`;
}
