/** What the members' reports say about their apps, and about the signing keys that they trust. */

import type { NamedMember, ValueSource } from '../../../node/operator/settings/types.ts';
import type { FetchProgress, NextSteps, ShownSigners } from '../../../node/protocol/index.ts';
import type { FleetState } from '../../../support/text/fleet-words.ts';
import type { ReleaseLog } from '../../rules.ts';

/** A value that an app runs with. */
export interface RunningValue {
  readonly name: string;
  /** The first 60 characters. Null for a secret. */
  readonly value: string | null;
  /** The size of a value that is longer, or has several lines. */
  readonly bytes?: number;
  /** The member has no value of this param, and its signed app runs with the default. */
  readonly is_default?: true;
}

export interface SignedDefinition {
  /** SHA-256 of the signed text. */
  readonly digest: string;
  /** The fingerprint of the signing key, as `ssh-keygen -l` prints it. */
  readonly signer: string;
  /**
   * The number of the release: the version that first published the definition. Absent where the history
   * lacks that version.
   */
  readonly seq?: number;
  readonly published_at?: string;
  /** Of that version, if this node published it. */
  readonly message?: string;
  readonly author?: string;
}

export interface JudgedRelease extends SignedDefinition {
  /** It has failed, and no member has succeeded with it. */
  readonly failed?: true;
  /** The places at which it has failed. Only the leader knows them. */
  readonly failed_at?: readonly ValueSource[];
}

export interface Release extends JudgedRelease {
  /** The oldest known version that has the definition. */
  readonly since_seq: number;
  /** Where it is set now. */
  readonly places: readonly ValueSource[];
}

export interface RecordedReleases {
  readonly releaseLog: ReleaseLog;
  /** True if the version is known to assign the app as the stored version before it did. */
  isUnchangedIn?(seq: number): boolean;
  /** The signed text of a release, if possible the one with this `valueDigest`. */
  textOf(digest: string, valueDigest?: string): string | undefined;
}

export interface RunningRelease extends SignedDefinition {
  readonly members_count: number;
  /** The first three labels. */
  readonly members: readonly string[];
  /** Each of these members has the release as its own value. */
  readonly is_own?: true;
}

export type CountedDefinition = SignedDefinition & { readonly members_count: number };

/** One app on one member, by the member's last report. */
export interface MemberApp extends Partial<NextSteps> {
  readonly app: string;
  readonly state: FleetState;
  /** When the leader first heard of this state; null when that is unknown. */
  readonly since: string | null;
  /** The version whose values the app runs; null when it runs none of the grove. */
  readonly seq: number | null;
  /**
   * Up to eight values that differ between members, then the first three set values and defaults. Empty if
   * report or history lacks them.
   */
  readonly values: readonly RunningValue[];
  /** `values` or `seq` as text, such as `release=1.6`. */
  readonly runs: string;
  /** Why the app is in this state; null when it is well. */
  readonly reason: string | null;
  /** The version that is the likely cause of this app's failure. */
  readonly cause_seq?: number;
  /** The end of the failed command's output, with `tell_leader`. Never for a key with the role `read`. */
  readonly output?: string;
  /**
   * What the last passed health check printed after `status: `, with `tell_leader`. Never for a key with the
   * role `read`.
   */
  readonly status?: string;
  /**
   * When the member last reported `status`. For an app that is not healthy or not watched, when its check
   * printed the line.
   */
  readonly status_as_of?: string;
  /** `output` only repeats words of `reason`, as when the command printed nothing. */
  readonly is_output_in_reason?: true;
  /** The output of the failed command stays on the member, because the definition lacks `tell_leader`. */
  readonly needs_tell_leader?: true;
  /** The signed definition that the grove assigns to the member. */
  readonly definition?: SignedDefinition;
  /** Present if the assigned definition does not run: the one that does, or null for none. */
  readonly running_definition?: SignedDefinition | null;
  /** While the app waits for its files. */
  readonly fetch?: FetchProgress;
  /** The newest hand edit that the member has repaired, for seven days. `path` is one of `count` files. */
  readonly repaired?: { readonly path: string; readonly count: number; readonly at: string };
}

/** The last known facts of a member's machine. */
export interface MemberMachine {
  readonly os: string;
  readonly kernel: string;
  readonly arch: string;
  readonly memory_bytes: number;
  /** Of the disk of the data directory. */
  readonly disk_bytes: number;
  readonly disk_free_bytes: number;
  readonly booted_at: string;
  /** Where the node listens. Behind NAT, these are addresses of its own network. */
  readonly addresses: readonly string[];
  readonly as_of: string;
}

export interface FleetApp {
  readonly app: string;
  readonly members_count: number;
  /** How many members are in each state, worst first. */
  readonly states: { readonly [State in FleetState]?: number };
  /**
   * The ten most common texts of `runs`. Values that differ from site to site are left out, or read
   * `(per site)`.
   */
  readonly running: readonly { readonly runs: string; readonly members_count: number }[];
  /**
   * The signed definitions that run. One that the history no longer has comes with 12 digits and the signer
   * `an unknown key`.
   */
  readonly definitions: readonly CountedDefinition[];
  /** The releases that run, newest first. Absent when empty. */
  readonly releases?: readonly RunningRelease[];
  /**
   * Assigned definitions that do not run: members wait for them, or have refused them or failed with them.
   * Absent when empty.
   */
  readonly waiting_definitions?: readonly CountedDefinition[];
  readonly failed_definitions?: readonly CountedDefinition[];
  /** A place of the app has an earlier release to go back to. Absent for an app without releases. */
  readonly can_roll_back?: boolean;
  /** Worst first, from `members_offset` on and at most `members_limit`. */
  readonly members: readonly (NamedMember & MemberApp)[];
}

/** Members that are missing from the counts for one cause. */
export interface FleetGap {
  /**
   * `cut`: the report had no room for all apps. `without`: the member has no apps, or lacks the named app.
   */
  readonly cause: 'unreported' | 'cut' | 'without';
  /** Such as `does not report its apps`. */
  readonly text: string;
  readonly members_count: number;
  /** At most `members_limit`. */
  readonly members: readonly NamedMember[];
}

export interface Fleet {
  readonly apps_count: number;
  /** Worst first. */
  readonly apps: readonly FleetApp[];
  readonly gaps: readonly FleetGap[];
}

export interface MemberApps {
  /** Null when the member has not reported it. */
  readonly hostname: string | null;
  /** Of a member behind NAT, these may be addresses of its own network. */
  readonly addresses: readonly string[];
  /** Of a member without a link to this node: the label of the neighbour that forwards its reports. */
  readonly heard_through: string | null;
  /** Worst first. */
  readonly apps: readonly MemberApp[];
  /** The signing keys that the member trusts. Absent when it trusts none, or does not report them. */
  readonly signers?: ShownSigners;
  /** Why `apps` is empty or incomplete; null for a complete list. */
  readonly apps_gap: Pick<FleetGap, 'cause' | 'text'> | null;
}

/** What alerts name. `member` is a label. */
export interface FleetTroubles {
  readonly members: readonly { readonly member: string; readonly state: string }[];
  readonly apps: readonly { readonly member: string; readonly app: string; readonly state: FleetState }[];
  /** The apps that wait for files. A node that does not lead has its own. */
  readonly fetches?: readonly { readonly member: string; readonly app: string; readonly tenths: number }[];
}

export interface FleetWanted {
  readonly app?: string | undefined;
  readonly members_limit: number;
  readonly members_offset: number;
}

export interface FollowedValue {
  readonly name: string;
  /** Null for a secret. */
  readonly value: string | null;
  readonly source: 'shared' | 'own' | 'default';
}

/** Ascending by name. Members with the same levels share one list. */
export type FollowedValueList = readonly FollowedValue[];

export interface NewestSigners extends ShownSigners {
  /** Of all keys, whatever their order and names. */
  readonly digest: string;
  /** Where the leader has the list from, such as `published as app-signers`. */
  readonly source: string;
}

export interface MemberSigners extends NamedMember {
  /**
   * `differs`: it trusts other keys than the newest list has. `unknown`: it has not reported its keys, or
   * cannot read its list. `current`: it trusts the keys of the newest list. `unordered`: no list has a serial
   * number. `none`: it trusts no key.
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
