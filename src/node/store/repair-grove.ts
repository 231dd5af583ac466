/**
 * Checks and repairs the stored grove when a database is opened: the payload in force, the history, and the
 * table of params. A damaged payload in force is replaced by its copy in the history. If the copy is damaged
 * too, the node falls back to its newest version with a valid signature, and gets newer versions from other
 * members.
 */

import type { GroveRepair, PayloadCommit, StoredVersion } from '../ports/store.ts';
import {
  beginnersOf,
  canonicalBytes,
  fingerprintOfKey,
  isLater,
  paramRows,
  parseTermChain,
  payloadView,
  seqJumpMax,
  usesLevels,
  versionFrom,
  versionOf,
} from '../protocol/index.ts';
import type { Param, Payload, VersionId } from '../protocol/types.ts';
import { followParams } from './commit-payload.ts';
import type { SqlConnection } from './database.ts';
import { hexToBytes } from './encoding.ts';
import { floorAt } from './floors.ts';
import type { GroveTables } from './grove-tables.ts';
import type { CurrentVersion } from './membership.ts';
import { StoreError } from './store-error.ts';

// g[impl store.repair]
/**
 * Checks and repairs the stored grove. Returns what was repaired, or null if nothing was damaged. Throws
 * `corrupt` when no authentic payload is left.
 */
export function repairGrove(
  connection: SqlConnection,
  tables: GroveTables,
  isReread = false,
): GroveRepair | null {
  const stored = tables.membership.current();
  if (stored === null) return null;
  forgetDamagedKey(tables, stored);
  const damagedSeqs = tables.history.check();
  const current = currentPayload(tables);
  const base = current ?? tables.history.history({ limit: 1 })[0];
  if (base === undefined) throw nothingAuthentic(connection.path);
  const payload = payloadView(base.signed.payload);
  const version = versionOf(payload, payload.seq, base.version.hash);
  const isCurrentSound = current !== null && agrees(stored, payload, version);
  const lost = current === null ? lostVersion(stored, version) : null;
  // Damage in the table of params is found by comparing its rows with the payload's grove-wide values. That
  // works only if the two should be equal, so it is skipped in two cases. First, the payload may have groups,
  // values for single members or a trial. Each member then has its own values, and rewrites the table at its
  // start anyway. Second, a removed node keeps the values of an earlier payload.
  const isGroveLevel = !usesLevels(payload) && tables.membership.state()?.revokedAtSeq === null;
  const areRowsSound = !isGroveLevel || isProjected(tables.params.params(), paramRows(payload));

  const parts = [
    ...(isCurrentSound ? [] : ['payload' as const]),
    ...(damagedSeqs.length === 0 ? [] : ['history' as const]),
    // The table of params may differ from the payload for an innocent reason: the newest payload was lost,
    // and the comparison used an older one. Do not report the table as damaged in that case.
    ...(lost !== null || areRowsSound ? [] : ['params' as const]),
  ];
  if (parts.length === 0) return null;
  // g[impl healing.read-errors]
  // Check a second time before repairing. SQLite reports a transient read error as damage, and the repair
  // would delete a sound version.
  if (!isReread) return repairGrove(connection, tables, true);

  connection.write(() => {
    if (!isCurrentSound || damagedSeqs.some((seq) => seq >= version.seq)) {
      const commit = commitOf({ ...base, version }, payload, tables);
      if (commit === null) throw nothingAuthentic(connection.path);
      const { cell } = tables.cells.put(commit.canonical);
      if (!isCurrentSound) tables.membership.put(commit, cell, hexToBytes(commit.signature, 64));
      tables.history.replaceFrom(commit, cell);
    }
    if (lost !== null) keepLostNumber(tables, payload, lost);
    if (isGroveLevel) followParams(tables, { params: paramRows(payload) }, version.seq);
  });
  // Read each version that was damaged once more. A successful read takes it off the list of damaged rows.
  for (const seq of damagedSeqs) tables.history.payloadAt(seq);
  return { parts, seq: version.seq, lostSeq: lost?.seq ?? null };
}

/**
 * Removes the leader's stored key if it is damaged, that is, if it does not match the leader's fingerprint.
 * The node then starts without that key, as it does with an old database, and learns the key from the next
 * payload.
 */
function forgetDamagedKey(tables: GroveTables, { leaderFingerprint }: CurrentVersion): void {
  const key = tables.membership.leaderKey();
  if (key === null || fingerprintOfKey(key) === leaderFingerprint) return;
  // The leader's key and the leader's fingerprint are both stored, and they do not match. To tell which is
  // damaged, verify the stored payload with the key. If that succeeds, the key is intact and is kept.
  if (currentPayload(tables) === null) tables.membership.forgetKey();
}

/** Reads the stored payload in force. Returns null if it is damaged. */
function currentPayload(tables: GroveTables): StoredVersion | null {
  try {
    const membership = tables.membership.membership();
    if (membership === null) return null;
    const { current, signed, joinedAt } = membership;
    // Without the leader's key, damage can be found only by comparing the payload with its copy in the
    // history.
    const copy = signed.leader_key === null ? tables.history.payloadAt(current.seq) : null;
    if (copy !== null && copy.version.hash !== current.hash) return null;
    return { version: current, signed, receivedAt: copy?.receivedAt ?? joinedAt };
  } catch (error) {
    if (error instanceof StoreError && error.code === 'corrupt') return null;
    throw error;
  }
}

/**
 * Whether the columns that are stored beside the payload in force (grove, leader, number and terms) match
 * that payload.
 */
function agrees(stored: CurrentVersion, payload: Payload, version: VersionId): boolean {
  return (
    payload.grove_id === stored.groveId &&
    payload.leader_fp === stored.leaderFingerprint &&
    payload.seq === stored.seq &&
    version.termChain === stored.termChain
  );
}

function isProjected(rows: readonly Param[], params: readonly Param[]): boolean {
  const published = new Map(params.map((param) => [param.name, param]));
  return (
    rows.length === published.size &&
    rows.every(({ name, kind, value }) => {
      const param = published.get(name);
      return param?.kind === kind && param.value === value;
    })
  );
}

/**
 * Identifies the version that was in force before its payload was damaged, from the columns stored beside the
 * payload. Returns null if those columns look damaged too.
 */
function lostVersion({ seq, termChain }: CurrentVersion, base: VersionId): VersionId | null {
  if (parseTermChain(termChain) === null) return null;
  const lost = versionFrom(termChain, seq);
  return isLater(lost, base) && seq - base.seq <= seqJumpMax ? lost : null;
}

/**
 * Builds the commit that stores an undamaged version again. Returns null if the leader's key is unknown,
 * because the node cannot tell without it which copy of the payload is the right one.
 */
function commitOf(
  { version, signed, receivedAt }: StoredVersion,
  payload: Payload,
  tables: GroveTables,
): PayloadCommit | null {
  if (signed.leader_key === null) return null;
  const state = tables.membership.state();
  const { revokedAtSeq = null, role = 'follower' } = state ?? {};
  return {
    role,
    groveId: payload.grove_id,
    leaderFingerprint: payload.leader_fp,
    leaderKey: signed.leader_key,
    version,
    canonical: canonicalBytes(signed.payload),
    signature: signed.signature,
    members: payload.members,
    params: paramRows(payload),
    removedFingerprints: [],
    receivedAt,
    revokesUs: revokedAtSeq !== null && version.seq >= revokedAtSeq,
    replacesSameSeq: true,
  };
}

/**
 * Called when the payload in force was lost to damage, and the node has fallen back to an older one. It
 * stores the lost payload's number as the floor, the highest number that the node has seen. For example, a
 * leader that fell back from version 8 to 7 must not sign another version 8, because that would be a fork.
 */
function keepLostNumber(tables: GroveTables, payload: Payload, lost: VersionId): void {
  const [beginner = payload.leader_fp] = beginnersOf(payload.leader_fp, payload);
  tables.floors.keep(floorAt(payload.grove_id, beginner, lost));
}

function nothingAuthentic(path: string): StoreError {
  return new StoreError(
    'corrupt',
    `${path} is damaged: no version in it is what its leader signed. Restore the file from a backup, or move it aside and join the grove again`,
    { details: { path } },
  );
}
