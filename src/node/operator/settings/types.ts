/**
 * The result types that describe groups and values. Both the operator interface and programs that embed a
 * node use them.
 */

import type { Param } from '../../protocol/types.ts';

export interface NamedMember {
  readonly fingerprint: string;
  readonly label: string;
}

/** The level on which a value is set. */
export interface ValueSource {
  readonly source: 'grove' | 'group' | 'member';
  readonly group?: string;
  readonly member?: NamedMember;
  /** The value is part of the running trial. */
  readonly tried?: true;
}

export interface SecretReaders {
  /** Fingerprints of the members that can read a secret; absent for other params. */
  readonly readers?: readonly string[];
  /** For a secret: readable by every member, including members whose key the leader has not received yet. */
  readonly for_all?: boolean;
  /** For a secret with named readers: their labels, in the order of `readers`. */
  readonly reader_labels?: readonly string[];
}

export interface ShownValue extends ValueSource, SecretReaders {
  readonly name: string;
  readonly kind: Param['kind'];
  /** The value's text; empty for a secret. */
  readonly value: string;
  /** For a signed app: the SHA-256 of its definition, and the fingerprint of the SSH key in its signature. */
  readonly digest?: string;
  readonly signer?: string;
}

/** A value of another member, or of a group. */
export interface LevelParam extends ShownValue {
  /**
   * The version that last changed the value. Null if the value is not a secret and does not apply to this
   * node.
   */
  readonly version_seq: number | null;
}

export interface ValueStatus extends ShownValue {
  readonly secret?: true;
  /** How many members get this value. With `unset`: how many lose it in the trial. */
  readonly members_count: number;
  /** The running trial removes the value from this level. */
  readonly unset?: true;
}

export interface GroupStatus {
  readonly name: string;
  readonly members: readonly NamedMember[];
  /** Names of the params that have a value on the group. */
  readonly params: readonly string[];
}
