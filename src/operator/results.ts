/** The results that only methods have. Those that an embedding program reads too are declared beside `NodeControl` and `GroveSettings`. */

import type { JudgedRelease, MemberApps, Release } from '../deploy/apps/methods/fleet-results.ts';
import type { AppPreviewView, AppView } from '../deploy/apps/methods/results.ts';
import type { KnownKey, LeftBehind, MemberCount, Membership, StartingPoint } from '../protocol/index.ts';
import type { HistoryChange, Json, RequestActor } from '../protocol/types.ts';
import type { Diagnosis } from '../protocol/wire/diagnosis.ts';
import type { Role } from './roles.ts';
import type {
  GroveStatus,
  HistoryEntry,
  LeadingKey,
  MemberStanding,
  ParamStatus,
  PeerStatus,
} from './served-node.ts';
import type { LevelParam, NamedMember, Published, ValueSource } from './settings/types.ts';

export type { Membership, MissingSecret } from '../protocol/index.ts';

/** An object without fields. */
export type Empty = Record<never, never>;

/** Addresses, carriers and clock difference, which only the running node knows. */
export interface Surroundings {
  /** Why a carrier is not used; null for one that is. */
  readonly carriers: { readonly quic: string | null; readonly tcp: string | null };
  /** Dialled addresses whose path drops long packets, or seems to. Absent without any. */
  readonly narrow_paths?: readonly { readonly address: string; readonly is_certain: boolean }[];
  /** The root helper, as the node last found it. Absent on a node without one. */
  readonly helper?: { readonly socket: string; readonly is_silent: boolean };
  /** Whole seconds by which the leader's clock is ahead, negative when it is behind; null on the leader and when unknown. */
  readonly leader_clock_ahead_secs: number | null;
}

export interface ServerStatus extends Surroundings {
  readonly version: string;
  readonly hostname: string;
  readonly uptime_secs: number;
  readonly spki_fingerprint: string;
  readonly listen: readonly string[];
  /** The addresses that others can dial, advertised ones first. */
  readonly addresses: readonly string[];
  readonly connections: number;
  readonly grove: GroveStatus;
}

export type AskedBy = {
  readonly actor: Omit<RequestActor, 'user'>;
  /** The system's user who ran the command on the node's own machine. */
  readonly user: string | null;
};

export interface AuditLine extends AskedBy {
  readonly at: string;
  readonly method: string;
  readonly summary: string;
}

/** The content of the parts is for people, and changes between releases. */
export type DebugReport = {
  /** The node's clock, in milliseconds since 1970. */
  readonly now: number;
  readonly versions: Json;
  readonly configuration: Json;
  readonly counters: Json;
  readonly transport: Json;
  readonly process: Json;
  readonly actors: Json;
  readonly records: Json;
};

export type Reloaded = {
  /** Changed options that are in force now. */
  readonly applied: readonly string[];
  readonly after_restart: readonly string[];
  /** The apps whose definitions were applied. */
  readonly apps: readonly string[];
  /** A message for each definition that was not applied. */
  readonly refused: readonly string[];
  readonly warnings: readonly string[];
};

export interface ListedKey extends NamedMember {
  readonly role: Role;
  readonly source: 'database' | 'file' | 'local';
  /** The key came back with a restored backup, and waits for `/keys/confirm`. */
  readonly unconfirmed?: boolean;
}

/** The previous release leaves both fields out when the request named no role. */
export interface KeyAuthorised {
  readonly role?: Role;
  /** Null for a new key. */
  readonly role_before?: Role | null;
}

/** Names secrets that need new values after a change of members or leaders. */
export type SecretAdvice = {
  readonly code: string;
  readonly message: string;
  readonly commands: readonly string[];
};

export interface Changed extends Pick<Published, 'notes' | 'new_readers'> {
  /** The new version. */
  readonly seq: number;
  readonly secret_advice?: readonly SecretAdvice[];
}

export interface MembersChanged extends Changed, MemberCount {}

export interface AfterRemoval {
  /** Ids of the tokens that the removed member came with. */
  readonly tokens_withdrawn?: readonly string[];
  /** The recovery key was made while the removed member led. */
  readonly made_recovery_key?: true;
}

/** The fields of `Published` are there when the change also concerns groups or own values. */
export interface Renamed extends MembersChanged, AfterRemoval, Partial<Omit<Published, 'seq'>> {}

export interface Invited extends Renamed {
  /** The text for `/grove/join`; null when the node has no address that others can dial. */
  readonly invite: string | null;
  readonly already_member?: boolean;
  /** The grove has signed apps, so the machine needs a list of signers. */
  readonly needs_signers?: true;
}

/** What a key has made, and what still works of it. It includes what the listed keys have made in turn. */
export interface KeyLegacy {
  readonly keys: readonly { readonly fingerprint: string; readonly label: string; readonly role: Role }[];
  /** `admitted`: the labels with which machines have joined by this token. */
  readonly tokens: readonly {
    readonly id: string;
    readonly expires_at: string;
    readonly admitted: readonly string[];
  }[];
}

export interface KeyRevoked {
  /** With `cascade`: what has ended with the key. */
  readonly ended?: KeyLegacy;
  /** What still works. A note says how to end it. */
  readonly left?: KeyLegacy;
  readonly notes?: readonly string[];
}

export interface RevokedMember extends NamedMember {
  /** The removed member's groups. */
  readonly groups: readonly string[];
  /** The names of its own values, which are dropped. */
  readonly values: readonly string[];
  /** Absent if its machine is destroyed. */
  readonly can_still_lead?: LeadingKey['why'];
}

export interface Revoked extends MembersChanged, AfterRemoval {
  /** The member in `fingerprint`, and those in `others`. Absent for one member without groups and own values. */
  readonly revoked?: readonly RevokedMember[];
  /** The recovery key has ended every earlier right to lead. */
  readonly recovered?: boolean;
  /** Why the key in `fingerprint` can still take the grove. */
  readonly can_still_lead?: LeadingKey['why'];
  readonly is_destroyed?: boolean;
}

export interface Joined extends Membership {
  /** Members of the new grove that were removed from the one that the node left. */
  readonly members_back?: readonly NamedMember[];
  /** The grove has signed apps, and this machine trusts no signer. */
  readonly needs_signers?: true;
}

/** A member's state in the lists of members and of peers. */
export interface MemberProgress
  extends Pick<MemberStanding, 'state' | 'since' | 'text' | 'lost' | 'program'> {
  /** The newest version that the member is known to have. */
  readonly last_seq: number | null;
}

export interface ListedMember extends NamedMember, Partial<MemberProgress>, Pick<MemberStanding, 'machine'> {
  /** Absent for a member without groups. */
  readonly groups?: readonly string[];
}

export interface ShownMember extends Omit<MemberStanding, 'apps'>, MemberApps {}

export interface ListedPeer extends PeerStatus, Partial<MemberProgress> {}

export interface ListedParam extends LevelParam, Pick<ParamStatus, 'followers' | 'followers_unknown'> {}

export interface ListedVersion extends HistoryEntry, Pick<AskedBy, 'user'> {
  readonly changes: readonly ListedChange[];
}

export type ListedChange = HistoryChange & {
  readonly old_release?: JudgedRelease;
  readonly new_release?: JudgedRelease;
  /** In a rollback: the carried files that change, as lines for a person. */
  readonly file_lines?: readonly string[];
};

export interface RolledBack extends Published {
  readonly changes: readonly ListedChange[];
  readonly release: Release;
  /** The release that was in force at the place. */
  readonly replaced?: Release;
  readonly place: ValueSource;
  /** The releases that the place had after `release`, newest first. `text` names the release and the reason. */
  readonly passed_over?: readonly {
    readonly release: Release;
    readonly reason: 'failed' | 'never-ran' | 'unpromoted' | 'taken-back';
    readonly text: string;
  }[];
  /** The leader does not know whether `release` worked at the place. A finding says so. */
  readonly unproven?: true;
}

export interface StoredPayload {
  readonly payload: Json;
  readonly signature: string;
  readonly leader_key: string | null;
}

export interface FileApplied extends Published {
  /** The labels that no member has, and that were left out. */
  readonly not_joined?: readonly string[];
  /** `hidden`: the values look like a secret, and are emptied. */
  readonly changes: readonly (HistoryChange & { readonly hidden?: true })[];
  /** Names of a flat file that became secrets. */
  readonly sealed?: readonly string[];
  /** Names in the file that stand for a param of another spelling. */
  readonly renamed: readonly { readonly from: string; readonly to: string }[];
  readonly warnings: readonly string[];
}

export interface Leaders {
  readonly leader: KnownKey;
  readonly standbys: readonly (KnownKey & { readonly rank: number })[];
  readonly recovery_key: string | null;
  /** The number that the recovery key has to sign for the next recovery. */
  readonly next_recovery: number;
  readonly can_still_lead?: readonly LeadingKey[];
}

/** The starting point of a grove, for the operator to review. */
export interface BaseVersion extends StartingPoint {
  /** The last versions up to `from_seq`; empty when the request named the version. */
  readonly unreviewed: readonly HistoryEntry[];
}

export interface Recovered extends BaseVersion {
  readonly standbys: readonly KnownKey[];
  readonly dropped_standbys: readonly KnownKey[];
}

/** The fields of `Recovered` are there when the request had `recovery`. */
export interface TakenOver extends Membership, Changed, Partial<Recovered> {}

export interface FoundedAgain
  extends BaseVersion,
    LeftBehind,
    MemberCount,
    Pick<Membership, 'grove_id' | 'seq'> {
  readonly invite: string | null;
}

export interface Dismissed {
  readonly seq: number;
  readonly hash: string;
  /** False: the version was not listed as undone. */
  readonly dismissed: boolean;
  /** The label of the healed member whose loss has this id. `seq` is then the version in force. */
  readonly member?: string;
  /** The label of the revoked operator key whose fingerprint begins with `hash`. Its tokens and keys stay. */
  readonly key?: string;
}

export type ListedToken = {
  readonly id: string;
  readonly state: 'valid' | 'used-up' | 'expired' | 'withdrawn';
  readonly uses: number;
  readonly used: number;
  readonly label_prefix: string | null;
  readonly groups?: readonly string[];
  readonly created_at: string;
  readonly expires_at: string;
  readonly withdrawn_at: string | null;
  readonly withdrawn_because: string | null;
  readonly members: readonly {
    readonly fingerprint: string;
    readonly label: string;
    readonly host: string;
    readonly enrolled_at: string;
    readonly groups_left_out?: readonly string[];
  }[];
};

export type RefusedMachine = {
  readonly fingerprint: string;
  /** `gate-shut`: no token was valid, so the machine could show none. `unknown-token`: this leader has no such token. */
  readonly cause:
    | 'withdrawn'
    | 'expired'
    | 'used-up'
    | 'revoked'
    | 'unknown-token'
    | 'gate-shut'
    | 'grove-full';
  /** The id of the token that it showed. Null: it has proved nothing but its key, and may be anybody's. */
  readonly token: string | null;
  /** The groups that this token would have put it into. */
  readonly groups: readonly string[];
  /** What the machine calls itself; null with `gate-shut`. */
  readonly host: string | null;
  /** Its address, or `through` and the label of the member that it asked. */
  readonly from: string | null;
  readonly asked_at: string;
};

export interface TokenCreated extends ListedToken {
  /** Only this answer has it: the node stores a hash. */
  readonly token: string;
  /** To paste on a machine with the package: it trusts the `signers`, which are public SSH keys, and joins. */
  readonly line?: string;
  readonly notes?: readonly string[];
}

export interface Warned {
  /** Parts of the definition that will probably not do what its author meant. */
  readonly warnings?: readonly string[];
}

export interface Scheduled {
  /** `accepted`: the app has begun to apply the change. */
  readonly schedule: 'accepted' | 'not_scheduled';
  readonly generation: number;
}

export interface AppCreated extends Warned {
  readonly app: string;
  readonly generation: number;
}

export interface AppApplied extends Scheduled, Warned {
  readonly app: string;
  readonly created: boolean;
  /** The fields of the definition that changed. */
  readonly changed: readonly string[];
}

export interface AppPreviewed extends AppPreviewView, Warned {}

/** It also has the other fields of the app's definition, in the form that `/apps/create` takes. */
export interface ShownApp extends Omit<AppView, 'definition'> {
  readonly app: string;
  /** Of an app that the grove assigned. */
  readonly signed?: { readonly digest: string; readonly signer: string };
}

export interface Mapped extends Scheduled {
  readonly app: string;
  readonly app_param: string;
  readonly grove_param: string;
  /** The app param got a new value. */
  readonly applied: boolean;
  /** The version of that value; null while the node waits for the key of a secret. */
  readonly seq: number | null;
}

export interface Diagnosed extends NodeDiagnosed {
  readonly app: string;
}

export interface NodeDiagnosed extends Diagnosis {
  readonly fingerprint: string;
  readonly label: string;
}
