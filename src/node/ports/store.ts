/**
 * The port for persistent storage. Every method is one synchronous step: its effects are stored when it
 * returns, and a call that throws a `StoreError` changed nothing. Results are copies that the caller owns.
 */

import type { SavedRow } from '../protocol/dialling/book.ts';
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

/** The floor a node keeps after leaving a grove: joining again below it needs the operator's word. */
export interface GroveFloor {
  readonly groveId: string;
  /** Who began the grove: the founder, or its recovery key. */
  readonly leaderFingerprint: string;
  readonly seqMax: number;
  /** The term chain of that number, under the name that the database and the recovery file have for it. */
  readonly line?: string;
}

/** A current or former payload. The leader's key is null in databases older than the storage of keys. */
export type KeptPayload = Omit<SignedPayload, 'leader_key'> & { readonly leader_key: string | null };

/** What this node is a member of, as one row of `grove_membership` and the rows beside it. */
export interface StoredMembership {
  readonly groveId: string;
  readonly role: Role;
  readonly leaderFingerprint: string;
  /** 64 hex digits, raw key, stored at first sight. Null as in `KeptPayload`. */
  readonly leaderKey: string | null;
  readonly current: VersionId;
  readonly signed: KeptPayload;
  readonly joinedAt: string;
  /** Set once this node applied, or saw proof of, a payload that removes it. */
  readonly revokedAtSeq: number | null;
}

/** The values of a node, as rows. */
export interface FollowedRows {
  /** This node's own values. */
  readonly params: readonly Param[];
  /** The node's label, in the form of a param. Absent: as before. */
  readonly facts?: readonly Param[];
}

/**
 * One applied or published payload. The store writes membership, history and the params projection in one
 * transaction.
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
  /** The typed view of `canonical`. */
  readonly payload?: Payload;
  /** The typed view of the payload in force, which spares the store reading it when a term chain ends. */
  readonly previous?: Payload;
  readonly signature: string;
  /** The members of the payload, for the projections. */
  readonly members: readonly Member[];
  /**
   * Members of the previous payload that this one no longer lists. Remembered, so that their dials are
   * answered `revoked`.
   */
  readonly removedFingerprints: readonly string[];
  /** The secrets that those members could read. */
  readonly exposures?: readonly Exposure[];
  /** The same for members that this payload takes out of groups. */
  readonly groupExposures?: readonly Exposure[];
  /** The same for leaders and standbys whose role this payload ends. */
  readonly roleExposures?: readonly Exposure[];
  /** The labels that this payload takes from members. */
  readonly formerLabels?: readonly string[];
  /** The notes that change with this payload. */
  readonly notes?: NoteChanges;
  /** RFC 3339 UTC. */
  readonly receivedAt: string;
  /**
   * True when the payload removes this node: it is stored and the membership is marked revoked at its seq.
   */
  readonly revokesUs: boolean;
  /**
   * True only when a fork is settled: same seq, smaller hash. Otherwise the commit must raise the seq or it
   * throws.
   */
  readonly replacesSameSeq: boolean;
  /**
   * After a change of the leader: the newest stored payload that the new history builds on. Later stored ones
   * are set aside.
   */
  readonly sharedUpTo?: number;
  /** The payload in force until now, if the leader has to hear of it. */
  readonly replaced?: { readonly seq: number; readonly hash: string; readonly state: 'doubted' | 'left-out' };
  /**
   * The first payload of a grove that takes the place of the stored one: that one is left with this floor.
   */
  readonly leaves?: GroveFloor;
  /** For leaders: what the operator asked for, in the audit log of the same transaction. */
  readonly audit?: AuditEntry;
  /** For leaders: what the operator said of the version. */
  readonly message?: string;
}

export interface AuditEntry {
  readonly at: string;
  readonly actor: RequestActor;
  readonly method: string;
  readonly summary: string;
}

/** A stored version without its payload, and so not checked for damage. */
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

/** A former payload that the present leader's history leaves out. */
export interface SetAsideVersion extends StoredVersion {
  /** Number of the payload that took its place. */
  readonly untilSeq: number;
}

export interface SetAsideHead {
  readonly seq: number;
  readonly hash: string;
  readonly untilSeq: number;
}

export interface ParamRow extends Param {
  /** The seq at which this param last changed. */
  readonly version_seq: number;
}

/** One address of the address book. Hints never replace verified addresses. */
export type AddressRow = SavedRow['addresses'][number];

export interface PeerRow extends SavedRow {
  readonly label: string | null;
}

/** The newest report of a member, this node's own included. */
export interface ReportRow {
  readonly fingerprint: string;
  /** Verified before it was kept. */
  readonly report: Report;
  /** When it came, by the clock of this node, RFC 3339 UTC. */
  readonly heardAt: string;
  /** Time of the first report with the current version, apps and problems. */
  readonly since: string;
  /** On the leader: the version in the first report that it had of the member. */
  readonly firstSeq?: number | undefined;
}

/** A payload kept aside: created in the future, or a jump too wide to take without the operator. */
export interface ParkedPayload extends VersionId {
  readonly signed: SignedPayload;
  readonly reason: 'created_in_future' | 'seq_jump';
  readonly peerFingerprint: string;
  readonly parkedAt: string;
}

/** Two payloads the leader signed under one number. */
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
  /** RFC 3339 UTC; forgotten after it. */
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

/** Events from one point on. `gap` says which were lost to a reader that came too late or read too slowly. */
export type EventDelivery =
  | { readonly kind: 'event'; readonly event: StoredEvent }
  | { readonly kind: 'gap'; readonly from: string; readonly to: string }
  /**
   * Sent once to each subscription, when every stored event has been delivered. Later events are new ones.
   */
  | { readonly kind: 'caught-up' };

/** Unreadable rows of one table that were found since the start. */
export interface DamagedRows {
  readonly table: string;
  readonly rows: number;
}

/** What was damaged in the stored grove when the database was opened, and is repaired. */
export interface GroveRepair {
  readonly parts: readonly ('payload' | 'history' | 'params')[];
  /** The payload in force after the repair. */
  readonly seq: number;
  /**
   * The number of the payload in force before the damage, if no intact copy was left on this disk; null
   * otherwise.
   */
  readonly lostSeq: number | null;
}

/** A key that had the right to lead under earlier terms. */
export interface LeadingKeyRow {
  readonly fingerprint: string;
  readonly label: string | null;
  /** The best term chain that its grants begin; null without a grant. */
  readonly termChain: string | null;
  /** The operator said that the machine with this key is destroyed. */
  readonly isDestroyed: boolean;
}

export interface GroveStore extends ReplacedStore, NotesStore {
  membership(): StoredMembership | null;
  /** The payload of the membership, which is read and verified only once. All callers share it. */
  inForce(): PayloadInForce | null;
  /** Durable (fsync) when it returns. */
  commitPayload(commit: PayloadCommit): void;
  /**
   * The same without waiting for the disk: it survives a killed process at once, and a power failure a second
   * later.
   */
  commitPayloadUnflushed(commit: PayloadCommit): void;
  /**
   * Ends the membership in one transaction: deletes the grove's params and history, and stores the
   * floor.
   */
  leave(floor: GroveFloor): void;
  floor(groveId: string, leaderFingerprint: string): GroveFloor | null;
  /** This node's own values. */
  params(): readonly ParamRow[];
  /** Replaces the rows without a new payload. */
  projectParams(rows: FollowedRows, seq: number): void;
  /** The message of the version with this hash; null unless this node published it with one. */
  messageOf(hash: string): string | null;
  /** Fingerprints of removed members of this grove, with the number of the payload that removed each. */
  formerMembers(): readonly { readonly fingerprint: string; readonly removedAtSeq: number }[];
  /**
   * The secrets that former members could read, as far as their removals were stored with them, and those of
   * members that left a group or lost a role.
   */
  exposures(): readonly Exposure[];
  /** Newest first. `beforeSeq` is exclusive. */
  history(options: { readonly limit: number; readonly beforeSeq?: number }): readonly StoredVersion[];
  /** As `history`, at a small part of its cost. */
  historyHeads(options: { readonly limit: number; readonly beforeSeq: number }): readonly VersionHead[];
  payloadAt(seq: number): StoredVersion | null;
  /** False: that version has no trial. It is neither verified nor parsed for this. */
  mayHaveTrial(seq: number): boolean;
  /** Newest first. */
  setAside(): readonly SetAsideVersion[];
  /** As `setAside`, without reading the payloads. */
  setAsideHeads(): readonly SetAsideHead[];
  /** By number, the newest one; or by the beginning of its hash. */
  setAsideAt(name: number | string): SetAsideVersion | null;

  /** Leaders and standbys of the terms that ended while this node held them. */
  leadingKeys(): readonly LeadingKeyRow[];
  /** Holds until a payload removes the key again. */
  markDestroyed(fingerprint: string): void;

  peers(): readonly PeerRow[];
  /** Writes address book rows in one batch; not fsynced (losing the last batch at power loss is harmless). */
  savePeers(rows: readonly PeerRow[]): void;

  /** Of members that the payload in force lists, ascending by fingerprint. */
  reports(): readonly ReportRow[];
  /**
   * Stores a batch of reports and skips those older than the stored ones. Not flushed, because later reports
   * replace a lost batch.
   */
  keepReports(rows: readonly ReportRow[]): void;

  parked(): readonly ParkedPayload[];
  /** At most `parkedPayloadsMax`; the oldest goes. */
  park(parked: ParkedPayload): void;
  forkEvidence(): readonly ForkEvidence[];
  /** Idempotent by seq and hash; at most `forkEvidenceMax`, the oldest go. */
  keepForkEvidence(evidence: readonly ForkEvidence[]): void;
  refused(now: string): readonly RefusedPayload[];
  /**
   * Not fsynced: a lost refusal costs one more look. At most `refusedPayloadsMax`; those forgotten soonest
   * go.
   */
  refuse(refused: RefusedPayload): void;

  /**
   * Appends in one batch whose ids ascend beyond the newest kept (otherwise it throws); survives a killed
   * process, not fsynced. Bounded: the oldest go.
   */
  appendEvents(events: readonly StoredEvent[]): void;
  /** Events after `since` (exclusive), oldest first. */
  eventsSince(since: string | null, limit: number): readonly StoredEvent[];
  /**
   * Returns a look-up of who asked for a stored version between these numbers. The events say so only for
   * versions that this node published.
   */
  publishers(
    fromSeq: number,
    toSeq: number,
  ): (version: Pick<VersionHead, 'seq' | 'receivedAt'>, isSetAside?: boolean) => RequestActor | undefined;
  /** The oldest and newest ids kept, or null when there are none. */
  eventBounds(): { readonly oldest: string; readonly newest: string } | null;
  appendAudit(entry: AuditEntry): void;
  /** Newest first. With `before`, only entries with a lower id. */
  audit(limit: number, before?: number): readonly (AuditEntry & { readonly id: number })[];
  /**
   * What `reports`, `parked`, `forkEvidence`, `eventsSince` and `audit` left out, because it cannot be read.
   */
  damaged(): readonly DamagedRows[];

  /**
   * The process before this one did not close the store: a power cut may have taken its unflushed commits.
   */
  readonly wasInterrupted: boolean;

  readonly care: StoreCare;

  close(): void;
}

export interface PayloadInForce extends Pick<StoredMembership, 'current' | 'leaderKey' | 'revokedAtSeq'> {
  readonly payload: Payload;
}
