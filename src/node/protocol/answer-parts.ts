/**
 * Actors build some parts of the responses to operators, and this file has the types of those parts. They are
 * defined here because actors must not import the operator interface. Both sides use these same types, so
 * renaming a field causes a compile error on both.
 */

/** A current or former member. The label is null if no stored version lists the fingerprint. */
export type KnownKey = {
  readonly fingerprint: string;
  readonly label: string | null;
};

export type MembershipSummary = {
  readonly grove_id: string;
  readonly seq: number;
  readonly leader_fp: string;
  /**
   * True if the node was already a member of this grove, so that the command only gave it new addresses of
   * other members.
   */
  readonly already_member?: boolean;
};

export type MemberCount = { readonly members_count: number };

/** The version from which a recovered or refounded grove continues. */
export type StartingPoint = {
  readonly from_seq: number | null;
  /**
   * The members that are back in the grove, because it continues from a version from before their removal.
   */
  readonly members_back: readonly KnownKey[];
  /** Parts of the payload that were dropped as unknown to this release. */
  readonly dropped_parts: readonly string[];
};

/** What could not be copied from the old grove to the new one. */
export type LeftBehind = {
  /** The former leaders that are not members of the new grove. */
  readonly left_out: readonly KnownKey[];
  /** The params that were on trial. The trial is not copied. */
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
