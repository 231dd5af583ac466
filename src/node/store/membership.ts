/**
 * `grove_membership` and `grove_membership_details`: the one grove that this node is in, and its payload in
 * force.
 */

import type { PayloadCommit, PayloadInForce, StoredMembership } from '../ports/store.ts';
import { payloadView, versionFrom } from '../protocol/index.ts';
import type { Role, VersionId } from '../protocol/types.ts';
import type { SqlConnection } from './database.ts';
import { bytesToHex, bytesToUuid, damagedRow, hexToBytes, parsePayload, uuidToBytes } from './encoding.ts';
import type { HistoryReading } from './history.ts';

interface MembershipColumns {
  readonly grove_id: Uint8Array;
  readonly role: Role;
  readonly leader_fingerprint: string;
  readonly current_seq: number;
  readonly current_payload: Uint8Array;
  readonly current_signature: Uint8Array;
  readonly joined_at: string;
  readonly leader_key: Uint8Array;
  readonly revoked_at_seq: number | null;
  readonly line: string | null;
}

/**
 * A few fields of the payload in force. They are enough to check that a new commit is for the same grove, and
 * that it is newer.
 */
export interface CurrentVersion extends VersionId {
  readonly groveId: string;
  readonly leaderFingerprint: string;
}

export interface MembershipTable {
  /**
   * Reads the membership with its payload. Throws `corrupt` when the payload is not what its leader signed.
   */
  membership(): StoredMembership | null;
  inForce(): PayloadInForce | null;
  current(): CurrentVersion | null;
  /**
   * The leader's key. It is null without a membership, and in an old database that does not store the key.
   */
  leaderKey(): string | null;
  /** The node's role, and the version that revoked it if there is one. Null without a membership. */
  state(): Pick<StoredMembership, 'role' | 'revokedAtSeq'> | null;
  /**
   * Forgets the leader's key. The membership then looks like one in an old database that does not store the
   * key.
   */
  forgetKey(): void;
  /**
   * Stores a committed version as the one in force. `cell` and `signature` are its payload and signature,
   * encoded for their columns.
   */
  put(commit: PayloadCommit, cell: Uint8Array, signature: Uint8Array): void;
  /** Called after a rollback, which makes the cached row stale. */
  reread(): void;
  clear(): void;
}

export function membershipTable(connection: SqlConnection, reading: HistoryReading): MembershipTable {
  const select = connection.prepare<MembershipColumns>(
    `SELECT grove_id, role, leader_fingerprint, current_seq, current_payload, current_signature, joined_at,
       leader_key, revoked_at_seq, line
     FROM grove_membership JOIN grove_membership_details USING (id)`,
  );
  const selectCurrent = connection.prepare<
    Pick<MembershipColumns, 'grove_id' | 'leader_fingerprint' | 'current_seq' | 'line'>
  >(
    `SELECT grove_id, leader_fingerprint, current_seq, line
     FROM grove_membership LEFT JOIN grove_membership_details USING (id)`,
  );
  const selectKey = connection.prepare<Pick<MembershipColumns, 'leader_key'>>(
    'SELECT leader_key FROM grove_membership_details',
  );
  const selectState = connection.prepare<Pick<MembershipColumns, 'role' | 'revoked_at_seq'>>(
    'SELECT role, revoked_at_seq FROM grove_membership JOIN grove_membership_details USING (id)',
  );
  const forgetKey = connection.prepare("UPDATE grove_membership_details SET leader_key = x''");
  const upsert = connection.prepare(
    `INSERT INTO grove_membership (id, grove_id, role, leader_fingerprint, current_seq, current_payload,
       current_signature, joined_at)
     VALUES (1, @groveId, @role, @leaderFingerprint, @seq, @payload, @signature, @joinedAt)
     ON CONFLICT (id) DO UPDATE SET role = excluded.role,
       leader_fingerprint = excluded.leader_fingerprint, current_seq = excluded.current_seq,
       current_payload = excluded.current_payload, current_signature = excluded.current_signature`,
  );
  const remove = connection.prepare('DELETE FROM grove_membership');
  const details = membershipDetails(connection);
  /**
   * The cached current version. It is null without a membership, and undefined until the row has been read.
   */
  let current: CurrentVersion | null | undefined;
  /** Caches the bytes of the grove's id, which every commit writes. */
  let grove: { readonly id: string; readonly bytes: Uint8Array } | null = null;

  let inForce: PayloadInForce | null = null;

  function membership(): StoredMembership | null {
    const columns = select.get();
    return columns === undefined ? null : toMembership(columns, reading, connection.path);
  }

  function reread(): void {
    current = undefined;
    inForce = null;
    details.reread();
  }

  return {
    membership,
    inForce: () => {
      inForce ??= inForceOf(membership());
      return inForce;
    },
    current: () => {
      if (current !== undefined) return current;
      const columns = selectCurrent.get();
      current =
        columns === undefined
          ? null
          : {
              groveId: bytesToUuid(columns.grove_id),
              leaderFingerprint: columns.leader_fingerprint,
              ...versionFrom(columns.line, columns.current_seq),
            };
      return current;
    },
    leaderKey: () => {
      const columns = selectKey.get();
      return columns === undefined ? null : keyOf(columns);
    },
    state: () => {
      const columns = selectState.get();
      return columns === undefined ? null : { role: columns.role, revokedAtSeq: columns.revoked_at_seq };
    },
    forgetKey: () => {
      forgetKey.run();
      inForce = null;
      details.reread();
    },
    put: (commit, cell, signature) => {
      if (grove?.id !== commit.groveId) grove = { id: commit.groveId, bytes: uuidToBytes(commit.groveId) };
      upsert.run({
        groveId: grove.bytes,
        role: commit.role,
        leaderFingerprint: commit.leaderFingerprint,
        seq: commit.version.seq,
        payload: cell,
        signature,
        joinedAt: commit.receivedAt,
      });
      details.put(commit);
      const { groveId, leaderFingerprint, version, leaderKey, payload, revokesUs } = commit;
      current = { groveId, leaderFingerprint, ...version };
      const revokedAtSeq = revokesUs ? version.seq : null;
      inForce = payload === undefined ? null : { current: version, leaderKey, revokedAtSeq, payload };
    },
    reread,
    clear: () => {
      remove.run();
      reread();
    },
  };
}

function inForceOf(membership: StoredMembership | null): PayloadInForce | null {
  if (membership === null) return null;
  const { current, leaderKey, revokedAtSeq, signed } = membership;
  return { current, leaderKey, revokedAtSeq, payload: payloadView(signed.payload) };
}

/**
 * `grove_membership_details`: the leader's key, the chain of terms, and the version that revoked this node.
 * The row is written only when it changes, and is deleted together with the row of `grove_membership`.
 */
function membershipDetails(connection: SqlConnection) {
  const upsert = connection.prepare(
    `INSERT INTO grove_membership_details (id, leader_key, revoked_at_seq, line)
     VALUES (1, @leaderKey, @revokedAtSeq, @line)
     ON CONFLICT (id) DO UPDATE SET leader_key = excluded.leader_key, revoked_at_seq = excluded.revoked_at_seq,
         line = excluded.line
       WHERE leader_key IS NOT excluded.leader_key OR revoked_at_seq IS NOT excluded.revoked_at_seq
         OR line IS NOT excluded.line`,
  );
  /**
   * Caches the row as it was last written, so that an unchanged row is not written again. Null if unknown.
   */
  let written: { leaderKey: string; revokedAtSeq: number | null; line: string | null } | null = null;

  return {
    put: ({ leaderKey, revokesUs, version }: PayloadCommit) => {
      // g[impl store.revoked]
      const revokedAtSeq = revokesUs ? version.seq : null;
      const termChain = version.termChain ?? null;
      if (
        written?.leaderKey === leaderKey &&
        written.revokedAtSeq === revokedAtSeq &&
        written.line === termChain
      )
        return;
      upsert.run({ leaderKey: hexToBytes(leaderKey, 32), revokedAtSeq, line: termChain });
      written = { leaderKey, revokedAtSeq, line: termChain };
    },
    reread: () => {
      written = null;
    },
  };
}

/** Old databases have an empty key, because they were written before keys were stored. */
function keyOf({ leader_key }: Pick<MembershipColumns, 'leader_key'>): string | null {
  return leader_key.length === 0 ? null : bytesToHex(leader_key);
}

function toMembership(
  columns: MembershipColumns,
  { cells, isAuthentic }: HistoryReading,
  path: string,
): StoredMembership {
  const leaderKey = keyOf(columns);
  const { canonical, hash, parsed } = cells.get(columns.current_payload);
  const signature = bytesToHex(columns.current_signature);
  if (!isAuthentic(canonical, signature, leaderKey))
    throw damagedRow(path, 'the signature is not valid for the version');
  return {
    groveId: bytesToUuid(columns.grove_id),
    role: columns.role,
    leaderFingerprint: columns.leader_fingerprint,
    leaderKey,
    current: versionFrom(columns.line, columns.current_seq, hash),
    signed: {
      payload: parsed ?? parsePayload(canonical, path),
      signature,
      leader_key: leaderKey,
    },
    joinedAt: columns.joined_at,
    revokedAtSeq: columns.revoked_at_seq,
  };
}
