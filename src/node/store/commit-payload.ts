/**
 * Stores a payload in a single transaction, so that the membership, the history, the tables derived from the
 * payload and the audit log change together or not at all.
 */

import type { HandedPayload, ReplacedRow } from '../ports/replaced-store.ts';
import type { FollowedRows, GroveFloor, PayloadCommit } from '../ports/store.ts';
import { assert, isLater, isSameTermChain, payloadView } from '../protocol/index.ts';
import type { Member, Payload } from '../protocol/types.ts';
import type { SqlConnection } from './database.ts';
import { hexToBytes } from './encoding.ts';
import { floorAt } from './floors.ts';
import type { GroveTables } from './grove-tables.ts';
import type { CurrentVersion } from './membership.ts';

// g[impl store.one-transaction]
/**
 * Stores a payload in one transaction. With `flushed`, the commit is on the disk when the function returns.
 * Otherwise the caller flushes it later.
 */
export function writePayload(
  connection: SqlConnection,
  tables: GroveTables,
  commit: PayloadCommit,
  flushed: boolean,
): void {
  const { cell, hash } = tables.cells.put(commit.canonical);
  assert(commit.version.hash === hash, 'the hash is that of the payload');
  const signature = hexToBytes(commit.signature, 64);
  const body = () => {
    // g[impl membership.instead]
    if (commit.leaves !== undefined) forgetGrove(connection, tables, commit.leaves);
    const current = tables.membership.current();
    assertGoesForward(current, commit);
    if (current !== null && !isSameTermChain(current, commit.version)) {
      const last = commit.previous?.seq === current.seq ? commit.previous : storedView(tables, current.seq);
      if (last !== null) tables.leadingKeys.remember(last);
      // g[impl store.set-aside]
      tables.history.endTerm(commit.sharedUpTo ?? current.seq, commit.version.seq);
    }
    tables.membership.put(commit, cell, signature);
    tables.history.keep(commit, cell, signature);
    if (commit.message !== undefined) tables.messages.keep(commit.version, commit.message);
    followParams(tables, commit, commit.version.seq);
    followMembers(tables, commit);
    tables.follower?.keep(commit, current === null);
    if (commit.notes !== undefined) tables.notes.put(commit.notes);
    if (commit.formerLabels !== undefined) tables.notes.putLabels(commit.formerLabels);
    tables.parked.forgetOvertaken(commit.version);
    if (commit.replaced !== undefined)
      tables.replaced.put({
        ...commit.replaced,
        noticedAt: commit.receivedAt,
        heardFrom: null,
        undone: null,
      });
    if (commit.audit !== undefined) tables.audit.append(commit.audit);
  };
  try {
    if (flushed) connection.write(body);
    else connection.writeUnflushed(body);
  } catch (error) {
    // The transaction was rolled back, so the cached rows of the tables are stale.
    tables.membership.reread();
    tables.history.recount();
    tables.params.reread();
    tables.facts.reread();
    tables.parked.reread();
    throw error;
  }
  // Update the cached list of members only now, after the transaction has committed.
  tables.listed.members = commit.members;
}

/** Reads a payload from the history. Returns null if it is missing or damaged. */
function storedView(tables: GroveTables, seq: number): Payload | null {
  const stored = tables.history.payloadAt(seq);
  return stored && payloadView(stored.signed.payload);
}

/**
 * Brings two tables to version `seq`: `params`, which holds this node's values, and `facts`, which holds this
 * node's label. It runs as part of the caller's transaction.
 */
export function followParams(tables: GroveTables, { params, facts }: FollowedRows, seq: number): void {
  const ofParams = tables.params.project(params, seq);
  const ofFacts = facts === undefined ? [] : tables.facts.project(facts, seq);
  tables.follower?.markChanged([...ofParams, ...ofFacts], seq);
}

export function projectParams(
  connection: SqlConnection,
  tables: GroveTables,
  rows: FollowedRows,
  seq: number,
): void {
  try {
    connection.write(() => followParams(tables, rows, seq));
  } catch (error) {
    tables.params.reread();
    tables.facts.reread();
    throw error;
  }
}

/**
 * Updates the tables that depend on the list of members. Most of them are written only when the list has
 * changed.
 */
function followMembers(tables: GroveTables, commit: PayloadCommit): void {
  const { members, removedFingerprints, version, revokesUs, exposures } = commit;
  const { groupExposures = [], roleExposures = [] } = commit;
  tables.formerMembers.noteFormerReaders([...groupExposures, ...roleExposures]);
  if (removedFingerprints.length === 0 && isSameList(tables.listed.members, members)) return;
  const fingerprints = members.map(({ fp }) => fp);
  tables.formerMembers.update({
    removed: removedFingerprints,
    members: fingerprints,
    seq: version.seq,
    exposures,
  });
  // If this payload removes the node itself, keep the peers' labels in the address book, because a label
  // marks a peer as a member. In a grove whose leader can change, a removed node keeps asking those members
  // for a newer payload, because a new leader may list the node again.
  tables.peers.followPayload(members, revokesUs ? [] : removedFingerprints);
  tables.reports.forget(removedFingerprints);
  tables.leadingKeys.forgetDestroyed(removedFingerprints);
}

function isSameList(some: readonly Member[] | null, others: readonly Member[]): boolean {
  if (some === others) return true;
  if (some === null || some.length !== others.length) return false;
  return some.every(({ fp, label }, index) => fp === others[index]?.fp && label === others[index]?.label);
}

/**
 * Ends the membership, and deletes the grove's data. The events and the audit log stay, and so does the
 * highest version number seen (the floor), as rollback protection.
 */
// g[impl store.leave]
export function leave(connection: SqlConnection, tables: GroveTables, floor: GroveFloor): void {
  connection.write(() => {
    forgetGrove(connection, tables, floor);
    tables.notes.clearLabels();
  });
}

/**
 * The tables that are emptied when the membership ends. Tables with a cache are not listed, because they have
 * their own `clear`.
 */
const plainTables = [
  'grove_messages',
  'grove_former_members',
  'grove_former_readers',
  'grove_leading_keys',
  'grove_notes',
  'grove_peers',
  'grove_reports',
  'grove_parked_payloads',
  'grove_refused_payloads',
  'grove_replaced',
];

function forgetGrove(connection: SqlConnection, tables: GroveTables, floor: GroveFloor): void {
  tables.listed.members = null;
  const current = tables.membership.current();
  if (current !== null) {
    assert(floor.groveId === current.groveId, 'the floor is that of the grove to leave');
    assert(
      current.termChain !== undefined || floor.leaderFingerprint === current.leaderFingerprint,
      'the floor names the founder of the grove',
    );
    tables.floors.keep(floorAt(floor.groveId, floor.leaderFingerprint, current));
  }
  tables.floors.keep(floor);
  tables.membership.clear();
  tables.history.clear();
  tables.params.clear();
  tables.facts.clear();
  tables.evidence.clear();
  for (const table of plainTables) connection.execute(`DELETE FROM ${table}`);
  tables.follower?.clear();
}

export function noteReplaced(
  connection: SqlConnection,
  tables: GroveTables,
  row: ReplacedRow,
  payload: HandedPayload | undefined,
): void {
  connection.write(() => {
    tables.replaced.put(row);
    if (row.undone !== null) tables.notes.putLabels(row.undone.membersLost.map(({ label }) => label));
    const untilSeq = tables.membership.current()?.seq;
    if (payload !== undefined && untilSeq !== undefined)
      tables.history.putAside(row.seq, payload, row.noticedAt, untilSeq);
  });
}

// g[impl store.seq-rises]
function assertGoesForward(current: CurrentVersion | null, commit: PayloadCommit): void {
  assert(Number.isSafeInteger(commit.version.seq) && commit.version.seq >= 1, 'a seq is 1 … 2^53-1');
  if (current === null) return;
  assert(commit.groveId === current.groveId, 'a node is in one grove: leave it before joining another');
  const isOfTerm = isSameTermChain(commit.version, current);
  assert(
    !isOfTerm || commit.leaderFingerprint === current.leaderFingerprint,
    'a leader changes with the terms only',
  );
  if (commit.replacesSameSeq) {
    assert(
      isOfTerm && commit.version.seq === current.seq,
      'a fork is settled under the number it happened at',
    );
  } else {
    assert(isLater(commit.version, current), `the seq rises: ${commit.version.seq} after ${current.seq}`);
  }
}
