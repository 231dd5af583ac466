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

import { healingNote, recordSerialNote } from '../../ports/index.ts';
import type { StoredMembership } from '../../ports/store.ts';
import type { Healing } from '../../ports/store-care.ts';
import { confirmedVersion, isLater, isSameTermChain } from '../../protocol/index.ts';
import { SqlConnection } from '../database.ts';
import type { NodeStore } from '../node-store.ts';
import { type OpenStoreOptions, openStore } from '../open-store.ts';
import { unlessFailing } from '../store-error.ts';
import { damagedCopies } from './damaged-files.ts';
import type { HealableState } from './recovery-state.ts';
import { awaitVersion, type Incident, incidentId, restoreKeys } from './restore-state.ts';
import { type Salvage, salvage, withoutGrove } from './salvage.ts';

interface HealOptions extends Incident, Pick<OpenStoreOptions, 'verify' | 'payloadCells' | 'extension'> {
  /** The path of the damaged database, or its content. Null: it is gone. */
  readonly damaged: string | Uint8Array | null;
  readonly recoveryState: HealableState;
  readonly serial: number;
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
