/**
 * Makes a sound database from a member's recovery file and the rest of its damaged one.
 *
 * The two may disagree. The recovery file is written a moment after the database, so a database that has all
 * its writes is the newer one. But a database may also have fallen back, as after the loss of its write-ahead
 * log, and its rows are then sound and outdated. The recovery file's serial number, which the database has
 * too, tells the cases apart.
 *
 * What must always hold: the new database brings back nothing that the recovery file knows to be over (a
 * membership, an operator's key, an app's earlier value), and names everything that it lacks and that the
 * grove cannot send again.
 */

import { hashOf } from '../../../support/files/index.ts';
import { healingNote, recordSerialNote, rejoinRouteNote } from '../../ports/index.ts';
import type { StoredMembership } from '../../ports/store.ts';
import type { Healing, RejoinRoute } from '../../ports/store-care.ts';
import { confirmedVersion, isLater, isSameTermChain, versionFrom } from '../../protocol/index.ts';
import { SqlConnection } from '../database.ts';
import { floorAt } from '../floors.ts';
import type { NodeStore } from '../node-store.ts';
import { type OpenStoreOptions, openStore } from '../open-store.ts';
import { unlessFailing } from '../store-error.ts';
import { damagedCopies } from './damaged-files.ts';
import type { HealableState, LeaderState, LocalState } from './recovery-state.ts';
import { type Salvage, salvage, withoutGrove } from './salvage.ts';

interface HealOptions extends Incident, Pick<OpenStoreOptions, 'verify' | 'payloadCells' | 'extension'> {
  /** The path of the damaged database, or its content. Null: it is gone. */
  readonly damaged: string | Uint8Array | null;
  readonly recoveryState: HealableState;
  readonly serial: number;
}

export interface Incident {
  /** Now, RFC 3339 UTC. */
  readonly at: string;
  /** Differs between members, so that the same loss at the same moment gets another id on each. */
  readonly salt: string;
}

// g[impl healing.one-way]
/**
 * Returns the content of the new database; null when the damaged one shows that the node has become the
 * leader. Writes no file.
 */
export function heal({
  damaged,
  recoveryState,
  serial,
  at,
  salt,
  ...reading
}: HealOptions): Uint8Array | null {
  const saved = salvageFrom(damaged);
  const open = (image: Uint8Array) => openStore({ directory: ':memory:', image, ...reading });
  const found = survey(saved.image, open);
  const isCurrent = found.serial >= serial;
  if (isCurrent && found.membership?.role === 'leader') return null;
  const keepsGrove = found.membership !== null && isKept(found.membership, recoveryState, isCurrent, saved);
  const kept = recoveryState.is === 'member' && isCurrent ? ['grove_notes', 'grove_peers'] : [];
  const store = open(keepsGrove ? saved.image : withoutGrove(saved.image, kept));
  using opened = new DisposableStack();
  opened.defer(() => store.close());
  // Accept an earlier version of the term, because a restored leader may have no later one, and the member
  // could not report to it. The member's apps wait.
  if (recoveryState.is === 'member')
    awaitVersion(store, recoveryState.way, recoveryState.way.isRevoked ? recoveryState.way.confirmed.seq : 1);
  else if (recoveryState.is === 'left') store.recording.keepFloor(recoveryState.floor);
  if (!isCurrent || !['operator_keys', 'unconfirmed_keys'].every(saved.isWhole))
    restoreKeys(store, recoveryState);
  if (recoveryState.machineId !== null) store.enrolments.ownMachine(recoveryState.machineId);
  const healing = { at, id: incidentId({ at, salt }), lost: [] };
  store.keepNotes(recordSerialNote.of(serial), healingNote.of(healing));
  store.extension?.restore(store, recoveryState, { at, isCurrent, isWhole: saved.isWhole, healing });
  return store.image();
}

/** Whether a healing lost data, and no operator has dismissed the loss. */
export function hasOpenLoss(healing: Healing | null | undefined): boolean {
  return healing != null && healing.lost.length > 0 && healing.isDismissed !== true;
}

/**
 * Yields a step for each database in `damaged/` that holds something lost. A copy is read when the iteration
 * reaches it, and only while a loss is open.
 */
export function* recoveries(store: NodeStore, directory: string): Generator<(at: string) => void> {
  const { extension } = store;
  if (!hasOpenLoss(store.note(healingNote))) return;
  for (const copy of damagedCopies(directory)) {
    const image = withoutGrove(salvageFrom(copy).image, []);
    const saved = openStore({ directory: ':memory:', image, extension });
    try {
      const recover = extension?.findLost(store, saved);
      if (recover) yield recover;
    } finally {
      saved.close();
    }
    if (!hasOpenLoss(store.note(healingNote))) return;
  }
}

function salvageFrom(damaged: HealOptions['damaged']): Salvage {
  using connection = unlessFailing(() => {
    if (typeof damaged === 'string') return new SqlConnection({ path: damaged, isReadOnly: true });
    return damaged && new SqlConnection({ path: ':memory:', image: damaged });
  });
  return salvage(connection);
}

/** The serial number of the saved rows, and their membership if it has an authentic payload. */
function survey(image: Uint8Array, open: (image: Uint8Array) => NodeStore) {
  const store = unlessFailing(() => open(image)) ?? open(withoutGrove(image, ['grove_notes']));
  using opened = new DisposableStack();
  opened.defer(() => store.close());
  return { serial: store.note(recordSerialNote) ?? 0, membership: unlessFailing(store.membership) };
}

/** With its payload a member stays a hub for others, and needs no link to go on. */
function isKept(
  membership: StoredMembership,
  recoveryState: HealableState,
  isCurrent: boolean,
  saved: Salvage,
): boolean {
  // The values of a revoked node are those of an earlier payload, and cannot be made again.
  if (membership.revokedAtSeq !== null && !saved.isWhole('grove_params')) return false;
  if (recoveryState.is !== 'member') return isCurrent;
  const { groveId, isRevoked } = recoveryState.way;
  const version = confirmedVersion(recoveryState.way);
  if (membership.groveId !== groveId) return isCurrent;
  if (membership.role === 'leader') return false;
  return (
    !isLater(version, membership.current) || (!isRevoked && isSameTermChain(version, membership.current))
  );
}

// g[impl healing.lost-writes]
/**
 * Puts what a recovery file knows into a database that lacks it: the version to wait for, the operator keys,
 * and the extension's part. A member does that to the rows that it has saved, and a leader to a sound
 * database that has lost its last writes. Can be repeated after a crash, because the database keeps its low
 * serial number until the next recovery file.
 */
export function restoreLeader(store: NodeStore, recoveryState: LeaderState, at: string): void {
  // With this floor the leader signs no number a second time.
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
/** `seqMax`: the floor in the term of the recorded version. */
function awaitVersion(store: NodeStore, rejoinRoute: RejoinRoute, seqMax: number): void {
  const { groveId, beginner, confirmed } = rejoinRoute;
  store.recording.keepFloor(floorAt(groveId, beginner, versionFrom(confirmed.line, seqMax)));
  holdApps(store, rejoinRoute);
}

/**
 * Keeps the apps waiting for the recorded version, and notes the addresses of the members that may have it.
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

function restoreKeys({ operatorKeys }: NodeStore, recoveryState: LocalState): void {
  for (const { fingerprint } of operatorKeys.list()) operatorKeys.revoke(fingerprint);
  for (const { addedAt, ...key } of recoveryState.operatorKeys)
    operatorKeys.authorise(addedAt === null ? key : { ...key, addedAt });
  operatorKeys.setUnconfirmed(recoveryState.unconfirmedKeys ?? []);
}

/** Twelve hex digits, for `dismiss`. */
export function incidentId({ at, salt }: Incident): string {
  return hashOf(JSON.stringify([at, salt])).slice(0, 12);
}
