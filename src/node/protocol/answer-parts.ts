/**
 * Types for the parts of operator responses that the actors build. They are defined here because actors must
 * not import the operator interface. The actors and that interface then share one type, so renaming a field
 * causes a compile error on both sides.
 */

/** A member or a removed key. The label is null when no stored version lists the key. */
export type KnownKey = {
  readonly fingerprint: string;
  readonly label: string | null;
};

export type MembershipSummary = {
  readonly grove_id: string;
  readonly seq: number;
  readonly leader_fp: string;
  /** The node was in this grove before, and has learned where its members are now. */
  readonly already_member?: boolean;
};

export type MemberCount = { readonly members_count: number };

/** The version from which a recovered or newly founded grove goes on. */
export type StartingPoint = {
  readonly from_seq: number | null;
  /** The members of the starting version that a later version had removed. */
  readonly members_back: readonly KnownKey[];
  /** Parts of the payload that this program does not know. */
  readonly dropped_parts: readonly string[];
};

/** What a newly founded grove could not take from the old one. */
export type LeftBehind = {
  /** Former leaders that are no members of the new grove. */
  readonly left_out: readonly KnownKey[];
  /** The params of a running trial, which the new grove lacks. */
  readonly dropped_trial: readonly string[];
  readonly secrets_to_set: readonly MissingSecret[];
};

export type MissingSecret = {
  readonly name: string;
  readonly kind: string;
  readonly group?: string;
  readonly member?: KnownKey;
  /** The secret's readers, or null for every member. */
  readonly for: readonly KnownKey[] | null;
  /**
   * If false, the new grove lacks the value. If true, it has the value, but some readers cannot open it yet.
   */
  readonly is_carried: boolean;
};
