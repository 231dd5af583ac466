/**
 * The port for persistent storage. Every method is synchronous and atomic: its effects are stored when it
 * returns, and a call that throws a `StoreError` has changed nothing. Unless a method says otherwise, its
 * result is a copy that belongs to the caller.
 */

import type { SavedRow } from '../protocol/dialling/book.ts';
import type { ParsedPayload } from '../protocol/payload/payload-patch.ts';
import type { Exposure } from '../protocol/secrets/exposure.ts';
import type {
  JsonObject,
  Member,
  Param,
  Payload,
  Report,
  RequestActor,
  Role,
  SignedPayload,
  VersionId,
} from '../protocol/types.ts';
import type { NoteChanges, NotesStore } from './notes.ts';
import type { ReplacedStore } from './replaced-store.ts';
import type { StoreCare } from './store-care.ts';

export type StoreErrorCode = 'disk_full' | 'busy' | 'corrupt' | 'newer_schema' | 'locked_by_process' | 'io';

/**
 * The highest version of a grove that a node held before it left, kept as rollback protection. Joining again
 * at a lower version needs the operator's consent.
 */
export interface GroveFloor {
  readonly groveId: string;
  /**
   * The fingerprint of the grove's founder. After a takeover with the recovery key, it is the fingerprint of
   * the recovery key instead.
   */
  readonly leaderFingerprint: string;
  readonly seqMax: number;
  /**
   * The term chain of the version with the number `seqMax`. A term chain lists the leaders' terms that led to
   * a version. The field is called `line` because the database and the recovery file use that name.
   */
  readonly line?: string;
}

/**
 * A current or former payload. `leader_key` is null if the payload was stored by an older release of Grove,
 * which did not store the leader's key.
 */
export type KeptPayload = Omit<SignedPayload, 'leader_key'> & { readonly leader_key: string | null };

/** This node's membership, as stored in the row of `grove_membership` and its related rows. */
export interface StoredMembership {
  readonly groveId: string;
  readonly role: Role;
  readonly leaderFingerprint: string;
  /**
   * The leader's raw public key as 64 hex digits, stored when it is first seen. Null in a database from an
   * older release, which did not store this key.
   */
  readonly leaderKey: string | null;
  readonly current: VersionId;
  readonly signed: KeptPayload;
  readonly joinedAt: string;
  /**
   * The number of the payload that removed this node. It is set once the node has applied that payload or
   * seen proof of it.
   */
  readonly revokedAtSeq: number | null;
}

/** The param values that apply to this node, in the form in which the store keeps them. */
export interface FollowedRows {
  /**
   * The value that each param has for this node. A value that is set on the node or on one of its groups
   * overrides the grove's value.
   */
  readonly params: readonly Param[];
  /**
   * Facts about the node that are stored like params. The only such fact is its label. If this is absent, the
   * stored label stays unchanged.
   */
  readonly facts?: readonly Param[];
}

/**
 * Everything that the store writes for one applied or published payload. The membership, the history and this
 * node's param values are written in one transaction.
 */
export interface PayloadCommit extends FollowedRows {
  readonly role: Role;
  readonly groveId: string;
  readonly leaderFingerprint: string;
  readonly leaderKey: string;
  readonly version: VersionId;
  /**
   * The canonical JSON (RFC 8785) of the payload, without the signature's domain prefix. Must hash to
   * `version.hash`.
   */
  readonly canonical: Uint8Array;
  /** The payload that `canonical` encodes, already parsed. */
  readonly payload?: Payload;
  /**
   * The parsed payload that is in force until this commit. The store needs it when the leader changes, and
   * passing it here saves reading it from the database.
   */
  readonly previous?: Payload;
  readonly signature: string;
  /** The payload's members, for the tables that the store derives from it. */
  readonly members: readonly Member[];
  /**
   * The members of the previous payload that this one no longer lists. The store remembers them, so that
   * their dials are refused with `revoked`.
   */
  readonly removedFingerprints: readonly string[];
  /** The secrets that the removed members were able to read, and may still know. */
  readonly exposures?: readonly Exposure[];
  /**
   * For members that this payload removes from groups: the secrets that they were able to read through those
   * groups.
   */
  readonly groupExposures?: readonly Exposure[];
  /**
   * For leaders and standbys that lose their role with this payload: the secrets that they were able to read
   * through that role.
   */
  readonly roleExposures?: readonly Exposure[];
  /** The labels that members lose with this payload, because it removes or renames them. */
  readonly formerLabels?: readonly string[];
  /**
   * Updates to the notes, which are facts about the grove that no payload contains. They are written in the
   * same transaction as the payload.
   */
  readonly notes?: NoteChanges;
  /** When this node stored the payload, in RFC 3339 UTC. */
  readonly receivedAt: string;
  /**
   * True if the payload removes this node. The payload is still stored, and the membership is marked as
   * revoked at the payload's `seq`.
   */
  readonly revokesUs: boolean;
  /**
   * True only if this payload wins a fork: it has the same `seq` as the stored payload, and a smaller hash.
   * Without this flag, the commit throws unless the payload has a higher `seq`.
   */
  readonly replacesSameSeq: boolean;
  /**
   * Set if the new payload continues from an older version than the one in force, as can happen after a
   * change of leader. It is the number of the newest stored payload that the new one builds on. All later
   * stored payloads are set aside.
   */
  readonly sharedUpTo?: number;
  /**
   * Set if the new payload replaces a payload whose changes may now be lost. The store records that payload,
   * so that the node can report it to the leader.
   */
  readonly replaced?: { readonly seq: number; readonly hash: string; readonly state: 'doubted' | 'left-out' };
  /**
   * Set if the node is moving to another grove, and this is the new grove's first payload. The same
   * transaction then leaves the old grove. The value names the old grove's highest version, which is kept as
   * rollback protection.
   */
  readonly leaves?: GroveFloor;
  /** On the leader: the operator's request, which is written to the audit log in the same transaction. */
  readonly audit?: AuditEntry;
  /** On the leader: the message that the operator gave for the version. */
  readonly message?: string;
}

export interface AuditEntry {
  readonly at: string;
  readonly actor: RequestActor;
  readonly method: string;
  readonly summary: string;
}

/** A stored version without its payload. It is not checked for damage, because the payload is not read. */
export interface VersionHead {
  readonly seq: number;
  readonly signature: string;
  readonly receivedAt: string;
}

export interface StoredVersion {
  readonly version: VersionId;
  readonly signed: KeptPayload;
  readonly receivedAt: string;
}

/** A payload that was once in force on this node, but that is missing from the current leader's history. */
export interface SetAsideVersion extends StoredVersion {
  /** The number of the payload that replaced this one. */
  readonly untilSeq: number;
}

export interface SetAsideHead {
  readonly seq: number;
  readonly hash: string;
  readonly untilSeq: number;
}

export interface StoredParamRow extends Param {
  /** The seq at which this param last changed. */
  readonly version_seq: number;
}

/**
 * One address in the address book. An address that was only learned from another peer never replaces a
 * verified address.
 */
export type AddressRow = SavedRow['addresses'][number];

export interface PeerRow extends SavedRow {
  readonly label: string | null;
}

/** The newest report of a member, this node's own included. */
export interface ReportRow {
  readonly fingerprint: string;
  /** The report, which was verified before it was stored. */
  readonly report: Report;
  /** When the report arrived, by this node's clock, in RFC 3339 UTC. */
  readonly heardAt: string;
  /** The time since which the member's reports have shown the same version, apps and problems. */
  readonly since: string;
  /** On the leader: the version in the first report that the leader received from this member. */
  readonly firstSeq?: number | undefined;
}

/**
 * A payload that is not applied but kept for later. Either it is dated in the future, or its number is so far
 * ahead that an operator has to approve it.
 */
export interface ParkedPayload extends VersionId {
  readonly signed: SignedPayload;
  readonly reason: 'created_in_future' | 'seq_jump';
  readonly peerFingerprint: string;
  readonly parkedAt: string;
}

/** One of two payloads that the leader signed with the same number. */
export interface ForkEvidence {
  readonly seq: number;
  readonly hash: string;
  readonly signed: SignedPayload;
  readonly peerFingerprint: string;
  readonly seenAt: string;
}

export interface RefusedPayload {
  readonly hash: string;
  readonly reason: string;
  /** When the refusal is forgotten, in RFC 3339 UTC. */
  readonly until: string;
}

export interface StoredEvent {
  /** Sortable: ids ascend in the order of events, across restarts. */
  readonly id: string;
  readonly type: string;
  readonly timestamp: string;
  readonly actor?: RequestActor;
  readonly data: JsonObject;
}

/**
 * What a subscriber of the events receives. A `gap` marks the events that it missed, because it subscribed
 * too late or read too slowly.
 */
export type EventDelivery =
  | { readonly kind: 'event'; readonly event: StoredEvent }
  | { readonly kind: 'gap'; readonly from: string; readonly to: string }
  /**
   * Sent once to each subscription, when every stored event has been delivered. Later events are new ones.
   */
  | { readonly kind: 'caught-up' };

/** How many unreadable rows have been found in one table since the node started. */
export interface DamagedRows {
  readonly table: string;
  readonly rows: number;
}

/** Describes the damage that was found in the stored grove, and repaired, when the database was opened. */
export interface GroveRepair {
  readonly parts: readonly ('payload' | 'history' | 'params')[];
  /** The number of the payload that is in force after the repair. */
  readonly seq: number;
  /**
   * If the payload in force was damaged and the disk had no intact copy, this is the number of that lost
   * payload. Otherwise null.
   */
  readonly lostSeq: number | null;
}

/** The key of a former leader or standby. */
export interface LeadingKeyRow {
  readonly fingerprint: string;
  readonly label: string | null;
  /**
   * Used to judge whether a former standby could still take over the grove with its old grant. This is the
   * term chain that the standby's payloads would have after such a takeover. Members compare term chains to
   * choose between those payloads and the current leader's. If the key has several grants, this is the
   * highest of their term chains. Null if the key has no grant.
   */
  readonly termChain: string | null;
  /** The operator said that the machine with this key is destroyed. */
  readonly isDestroyed: boolean;
}

export interface GroveStore extends ReplacedStore, NotesStore {
  membership(): StoredMembership | null;
  /** The payload in force. It is read and verified only once, so all callers share the same object. */
  inForce(): PayloadInForce | null;
  /** Stores a payload, and waits until it is on the disk (fsync). */
  commitPayload(commit: PayloadCommit): void;
  /**
   * Like `commitPayload`, but does not wait for the disk. As soon as this returns, the payload is safe if the
   * process is killed. About a second later, it is also safe from a power failure.
   */
  commitPayloadUnflushed(commit: PayloadCommit): void;
  /**
   * Ends the membership in one transaction: deletes the grove's params and history, and stores `floor`, the
   * grove's highest version, as rollback protection.
   */
  leave(floor: GroveFloor): void;
  floor(groveId: string, leaderFingerprint: string): GroveFloor | null;
  /** The value that each param has for this node. */
  params(): readonly StoredParamRow[];
  /** Replaces the stored param values of this node without storing a new payload. */
  projectParams(rows: FollowedRows, seq: number): void;
  /**
   * The message that the operator gave when publishing the version with this hash. Null if there was none, or
   * if another node published the version.
   */
  messageOf(hash: string): string | null;
  /** Fingerprints of removed members of this grove, with the number of the payload that removed each. */
  formerMembers(): readonly { readonly fingerprint: string; readonly removedAtSeq: number }[];
  /**
   * The secrets that members could read before they were removed, left a group or lost a role. For a removed
   * member, the store knows only the secrets that were passed to it in `PayloadCommit.exposures`.
   */
  exposures(): readonly Exposure[];
  /** The stored versions below `beforeSeq`, newest first. */
  history(options: { readonly limit: number; readonly beforeSeq?: number }): readonly StoredVersion[];
  /** Like `history`, but without the payloads, which makes it much cheaper. */
  historyHeads(options: { readonly limit: number; readonly beforeSeq: number }): readonly VersionHead[];
  payloadAt(seq: number): StoredVersion | null;
  /**
   * Reads and verifies the same payload as `payloadAt`, but parses only the parts that differ from `similar`.
   * The result shares all other objects with `similar`, so they need not be validated again.
   */
  payloadBeside(seq: number, similar: ParsedPayload): ParsedPayload | null;
  /** Compresses a payload in advance, so that its commit is shorter if it comes next. Writes nothing. */
  preparePayload(canonical: Uint8Array): void;
  /**
   * Tests quickly whether the stored version may contain a trial, without verifying or parsing it. False
   * means that it certainly has none.
   */
  mayHaveTrial(seq: number): boolean;
  /** The versions that were set aside, newest first. */
  setAside(): readonly SetAsideVersion[];
  /** As `setAside`, without reading the payloads. */
  setAsideHeads(): readonly SetAsideHead[];
  /**
   * Finds a set-aside version by its number or by the beginning of its hash. If several have that number, it
   * returns the newest.
   */
  setAsideAt(name: number | string): SetAsideVersion | null;

  /**
   * The keys of former leaders and standbys. A former leader is included only if this node saw its term end.
   */
  leadingKeys(): readonly LeadingKeyRow[];
  /**
   * Records the operator's statement that the machine with this removed key was destroyed, so the key is no
   * longer reported as able to take over. The record is cleared if the key becomes a member again and is
   * removed a second time.
   */
  markDestroyed(fingerprint: string): void;

  peers(): readonly PeerRow[];
  /** Writes address book rows in one batch; not fsynced (losing the last batch at power loss is harmless). */
  savePeers(rows: readonly PeerRow[]): void;

  /** The stored reports of the members that the payload in force lists, in ascending order of fingerprint. */
  reports(): readonly ReportRow[];
  /**
   * Stores a batch of reports, skipping any that is older than the member's stored report. The batch is not
   * flushed to the disk, because members send new reports anyway.
   */
  keepReports(rows: readonly ReportRow[]): void;

  parked(): readonly ParkedPayload[];
  /**
   * Stores a payload that is kept for later because its number or date is too far ahead. If there are more
   * than `parkedPayloadsMax`, the oldest is deleted.
   */
  park(parked: ParkedPayload): void;
  forkEvidence(): readonly ForkEvidence[];
  /**
   * Stores evidence of a fork, and ignores entries whose `seq` and hash are stored already. Above
   * `forkEvidenceMax`, the oldest are deleted.
   */
  keepForkEvidence(evidence: readonly ForkEvidence[]): void;
  refused(now: string): readonly RefusedPayload[];
  /**
   * Remembers a refused payload. The write is not fsynced, because losing it only means that the payload is
   * checked again. Above `refusedPayloadsMax`, the refusals that expire soonest are deleted.
   */
  refuse(refused: RefusedPayload): void;

  /**
   * Appends a batch of events, and throws unless their ids ascend from the newest stored id. The batch
   * survives a killed process, but is not fsynced. When the log is full, the oldest events are deleted.
   */
  appendEvents(events: readonly StoredEvent[]): void;
  /** Events after `since` (exclusive), oldest first. */
  eventsSince(since: string | null, limit: number): readonly StoredEvent[];
  /**
   * Returns a function that looks up who requested a version, for the stored versions from `fromSeq` to
   * `toSeq`. The answer comes from the event log, so it is known only for versions that this node published.
   */
  publishers(
    fromSeq: number,
    toSeq: number,
  ): (version: Pick<VersionHead, 'seq' | 'receivedAt'>, isSetAside?: boolean) => RequestActor | undefined;
  /** The oldest and newest ids kept, or null when there are none. */
  eventBounds(): { readonly oldest: string; readonly newest: string } | null;
  appendAudit(entry: AuditEntry): void;
  /**
   * The entries of the audit log, newest first. If `before` is given, only entries with a lower id are
   * returned.
   */
  audit(limit: number, before?: number): readonly (AuditEntry & { readonly id: number })[];
  /**
   * Counts the unreadable rows that `reports`, `parked`, `forkEvidence`, `eventsSince` and `audit` have
   * skipped.
   */
  damaged(): readonly DamagedRows[];

  /**
   * True if the previous process did not close the store. If a power cut was the cause, commits that were not
   * flushed yet may be lost.
   */
  readonly wasInterrupted: boolean;

  readonly care: StoreCare;

  close(): void;
}

export interface PayloadInForce extends Pick<StoredMembership, 'current' | 'leaderKey' | 'revokedAtSeq'> {
  readonly payload: Payload;
}
