/**
 * Heals a member's database: builds a sound one from the recovery file and from what is left of the damaged
 * database.
 *
 * The two may disagree. The recovery file is written a moment after the database, so the database is normally
 * the newer one. But a database may also have lost its last writes, for example if its write-ahead log was
 * lost. Its rows are then sound but outdated. The recovery file has a serial number, which the database
 * stores too, and comparing them tells the two cases apart.
 *
 * What must always hold: if the recovery file shows that something has ended, such as a membership, an
 * operator's key or an app's earlier value, the new database does not bring it back. The new database also
 * lists all lost data that the grove cannot send again.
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
  /** The path of the damaged database, or its content. Null if the database is gone. */
  readonly damaged: string | Uint8Array | null;
  readonly recoveryState: HealableState;
  readonly serial: number;
}

// g[impl healing.one-way]
/**
 * Returns the content of the rebuilt database, and writes no file. Returns null if the damaged database shows
 * that the node has become the leader, because a leader does not heal itself.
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
  // Set the lowest version that the healed member will accept. Suppose that its recovery file names version
  // 20, but the leader was restored from a backup and has only version 15. If the member refused version 15,
  // it could not report to that leader. So it accepts any version of the same term, from 1 upwards. Only a
  // revoked member insists on version 20. The apps wait for version 20 in both cases.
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

/** Whether rebuilding the database lost some data, and no operator has dismissed that loss yet. */
export function hasOpenLoss(healing: Healing | null | undefined): boolean {
  return healing != null && healing.lost.length > 0 && healing.isDismissed !== true;
}

/**
 * Searches the damaged databases in `damaged/` for data that was lost when the database was rebuilt. For each
 * database that has such data, it yields a function that recovers the data. The databases are read one at a
 * time, and the search stops once all lost data is recovered or dismissed.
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

/**
 * Reads two things from the rows that were salvaged from the damaged database. One is the database's own copy
 * of the recovery file's serial number, which shows whether the database has lost writes. The other is the
 * membership, if its payload has a valid signature.
 */
function survey(image: Uint8Array, open: (image: Uint8Array) => NodeStore) {
  const store = unlessFailing(() => open(image)) ?? open(withoutGrove(image, ['grove_notes']));
  using opened = new DisposableStack();
  opened.defer(() => store.close());
  return { serial: store.note(recordSerialNote) ?? 0, membership: unlessFailing(store.membership) };
}

/**
 * Whether the rebuilt database keeps the membership and payload that were saved from the damaged one. Keeping
 * them is better where it is safe, because a member with a payload can serve as a hub for others, and can
 * keep working without a link.
 */
function isKept(
  membership: StoredMembership,
  recoveryState: HealableState,
  isCurrent: boolean,
  saved: Salvage,
): boolean {
  // A revoked node keeps its params from before its removal, so they do not come from the stored payload. If
  // the table of params is damaged, it therefore cannot be rebuilt from that payload.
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
