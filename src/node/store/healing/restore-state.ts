/**
 * Copies data from a recovery file into a database that lacks it: the version that the node must wait for,
 * the operator keys, and the state of the store's extension. On a member, the target is the database that was
 * salvaged from a damaged one. On a leader, it is a sound database that has lost its last writes.
 */

import { hashOf } from '../../../support/files/index.ts';
import { rejoinRouteNote } from '../../ports/index.ts';
import type { RejoinRoute } from '../../ports/store-care.ts';
import { versionFrom } from '../../protocol/index.ts';
import { floorAt } from '../floors.ts';
import type { NodeStore } from '../node-store.ts';
import type { LeaderState, LocalState } from './recovery-state.ts';

export interface Incident {
  /** The time of the incident, in RFC 3339 UTC. */
  readonly at: string;
  /**
   * A value that differs between members, so that two members that lose data at the same moment get different
   * incident ids.
   */
  readonly salt: string;
}

// g[impl healing.lost-writes]
/**
 * Restores a leader's lost writes from its recovery file. If the node crashes halfway, the next start notices
 * the loss again and repeats this, because the database keeps its outdated serial number until the next
 * recovery file is written.
 */
export function restoreLeader(store: NodeStore, recoveryState: LeaderState, at: string): void {
  // Store the recovery file's version as the highest one seen (the floor), so that the leader never signs two
  // versions with the same number.
  awaitVersion(store, recoveryState.way, recoveryState.way.confirmed.seq);
  restoreKeys(store, recoveryState);
  store.extension?.restore(store, recoveryState, {
    at,
    isCurrent: false,
    isWhole: () => true,
    healing: null,
  });
}

// g[impl healing.floor]
/**
 * Protects a node that has lost data against a rollback. The recovery file names the last version that the
 * node had confirmed. From that version's term, the node will accept only versions numbered `seqMax` or
 * higher. Its apps wait until it has received the confirmed version again.
 */
export function awaitVersion(store: NodeStore, rejoinRoute: RejoinRoute, seqMax: number): void {
  const { groveId, beginner, confirmed } = rejoinRoute;
  store.recording.keepFloor(floorAt(groveId, beginner, versionFrom(confirmed.line, seqMax)));
  holdApps(store, rejoinRoute);
}

/**
 * Keeps the apps waiting until the node has the version that its recovery file names. It also copies the
 * members' addresses from that file into the address book, so that the node can fetch the version.
 */
export function holdApps(store: NodeStore, rejoinRoute: RejoinRoute): void {
  store.keepNotes(rejoinRouteNote.of(rejoinRoute));
  const book = new Map(store.peers().map((row) => [row.fingerprint, row]));
  for (const { fingerprint, address } of rejoinRoute.targets) {
    const row = book.get(fingerprint) ?? { fingerprint, label: null, addresses: [], ...neverMet };
    if (row.addresses.some((known) => known.address === address)) continue;
    book.set(fingerprint, { ...row, addresses: [...row.addresses, { address, source: 'verified' }] });
  }
  store.savePeers([...book.values()]);
}

const neverMet = { lastSeenAt: null, lastConnectedAt: null };

export function restoreKeys({ operatorKeys }: NodeStore, recoveryState: LocalState): void {
  for (const { fingerprint } of operatorKeys.list()) operatorKeys.revoke(fingerprint);
  for (const { addedAt, ...key } of recoveryState.operatorKeys)
    operatorKeys.authorise(addedAt === null ? key : { ...key, addedAt });
  operatorKeys.setUnconfirmed(recoveryState.unconfirmedKeys ?? []);
}

/** The id of an incident, twelve hex digits, by which an operator names it in `dismiss`. */
export function incidentId({ at, salt }: Incident): string {
  return hashOf(JSON.stringify([at, salt])).slice(0, 12);
}
