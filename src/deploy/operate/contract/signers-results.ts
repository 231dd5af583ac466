/** Which signing keys the members trust, by their reports. */

import type { NamedMember } from '../../../operator/settings/types.ts';
import type { ShownSigners } from '../../../protocol/signers/reported-signers.ts';

export interface NewestSigners extends ShownSigners {
  /** Of all keys, whatever their order and names. */
  readonly digest: string;
  /** Where the leader has the list from, such as `published as app-signers`. */
  readonly source: string;
}

export interface MemberSigners extends NamedMember {
  /**
   * `differs`: it trusts other keys than the newest list has. `unknown`: it has not reported its keys, or cannot read its
   * list. `current`: it trusts the keys of the newest list. `unordered`: no list has a serial number. `none`: it trusts no key.
   */
  readonly state: 'differs' | 'unknown' | 'current' | 'unordered' | 'none';
  /** Null when the state is `unknown`. */
  readonly signers: ShownSigners | null;
}

export interface GroveSigners {
  /** The list with the highest serial number that is published or reported; null when no list has one. */
  readonly newest: NewestSigners | null;
  /** Sorted by `state`, with `differs` first. */
  readonly members: readonly MemberSigners[];
}
