/**
 * The recovery key that a leader creates automatically. In a grove without a recovery key, any leader can
 * choose one, and that choice is permanent. So the key must be created before a second node gets the right to
 * lead. The key stays in the data directory until the operator moves it out.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  keyPlaceInHistory,
  recoveryKeyPlaceNote,
  storedKeyOrigin,
  storeFailureOf,
} from '../../../actors/index.ts';
import { createFileDurably, isCode, syncDirectory, writeReason } from '../../support/files/index.ts';
import {
  recoveryKeyFileName,
  recoveryKeyFileText,
  refuseWithSteps,
  run,
  say,
  seedInRecoveryKeyFile,
  signerOfSeed,
  step,
} from '../protocol/index.ts';
import type { Change, Payload, Refusal, Result } from '../protocol/types.ts';
import { currentPayload } from './grove-view.ts';
import type { NodeView } from './node-view.ts';

// g[impl terms.key-before-grant]
/**
 * Adds a recovery key to a change that lets a second node lead, if the grove has none yet. The key is written
 * to the disk before a payload names it.
 */
export function withRecoveryKey(parts: NodeView, change: Change): Result<Change, Refusal> {
  if (change.kind !== 'hand-over' && !(change.kind === 'standby' && change.add))
    return { ok: true, value: change };
  const payload = currentPayload(parts);
  const isNeeded = payload?.leader_fp === parts.ownFingerprint && payload.recovery_key === undefined;
  const path = isNeeded ? pathOf(parts, payload) : null;
  if (path === null) return { ok: true, value: change };
  try {
    // An earlier change may have created the key file, and then have been refused or still be waiting. Reuse
    // the key in that case.
    const seed = readSeed(path) ?? createSeed(path);
    return { ok: true, value: { ...change, recoveryKey: signerOfSeed(seed).publicKey } };
  } catch (cause) {
    const wording = say`the grove needs a recovery key first, and ${path} cannot be written: ${writeReason(cause)}. ${run(step('grove recovery-key create', 'FILE'), 'Run')}`;
    return refuseWithSteps('internal', wording);
  }
}

/**
 * Records that an operator has saved the recovery key elsewhere, and deletes the key file from the data
 * directory. Idempotent.
 */
export function forgetRecoveryKey(parts: NodeView): void {
  const kept = keptRecoveryKey(parts);
  // Record that the key was moved out before deleting the file. If the node crashes in between, the file is
  // still there, so `status` still reports that the recovery key is on this node.
  parts.store.keepNotes(recoveryKeyPlaceNote.of('out'));
  parts.system.reportFacts();
  if (kept === null) return;
  rmSync(kept.path);
  syncDirectory(dirname(kept.path));
}

/** Whether this member may have led when the grove got its recovery key. */
export function wasKeyMadeUnder(parts: NodeView, fingerprint: string): boolean {
  const payload = currentPayload(parts);
  // In a grove that never changed its leader, the history need not be read.
  if (
    payload === null ||
    (payload.terms?.at(-1)?.grant === undefined &&
      parts.store.leadingKeys().every((key) => key.fingerprint !== fingerprint))
  )
    return false;
  return storedKeyOrigin(parts.store, payload)?.leaders.includes(fingerprint) ?? false;
}

/** How many lines of the audit log are searched for a restore. */
const auditLinesRead = 1_000;

// g[impl terms.key-place]
/**
 * Called at the node's start. Earlier releases did not record where the recovery key is kept, so this works
 * it out and records it. If this node created the key and no longer has the file, the operator must have
 * moved it out. That does not hold for a node that was restored from a backup, because backups do not contain
 * the file.
 */
export function noteEarlierKeyPlace(
  parts: NodeView,
  log: { warn(fields: object, message: string): void },
): void {
  const detail = storeFailureOf(() => noteKeyPlaceOnce(parts));
  // A full disk must not stop the start. The next start tries again.
  if (detail !== null) log.warn({ detail }, 'the place of the recovery key could not be stored');
}

function noteKeyPlaceOnce(parts: NodeView): void {
  const { store, ownFingerprint } = parts;
  const payload = currentPayload(parts);
  if (payload?.recovery_key === undefined || store.note(recoveryKeyPlaceNote) != null) return;
  const isHere = keptRecoveryKey(parts) !== null;
  const place = isHere ? { keeper: ownFingerprint } : keyPlaceInHistory(store, payload);
  const methods = store.audit(auditLinesRead).map(({ method }) => method);
  const isOwn = typeof place === 'object' && place.keeper === ownFingerprint;
  const hasLeft =
    methods.includes('/grove/recovery-key/forget') || (isOwn && !isHere && !methods.includes('restore'));
  store.keepNotes(recoveryKeyPlaceNote.of(hasLeft ? 'out' : place));
  parts.system.reportFacts();
}

/**
 * Returns the recovery key in the data directory, or null unless it is the one that the payload in force
 * names. Its seed must never reach an event or a log.
 */
export function keptRecoveryKey(parts: NodeView): { readonly path: string; readonly seed: string } | null {
  const payload = currentPayload(parts);
  const path = payload?.recovery_key === undefined ? null : pathOf(parts, payload);
  const seed = path === null ? null : readSeed(path);
  return path !== null && seed !== null && signerOfSeed(seed).publicKey === payload?.recovery_key
    ? { path, seed }
    : null;
}

function pathOf({ dataDir }: NodeView, { grove_id }: Payload): string | null {
  return dataDir === undefined ? null : join(dataDir, recoveryKeyFileName(grove_id));
}

/**
 * Reads the seed from a key file. A file that the node has no permission to read counts as missing, so that
 * it cannot break `status`.
 */
function readSeed(path: string): string | null {
  try {
    return seedInRecoveryKeyFile(readFileSync(path, 'utf8'));
  } catch (error) {
    if (isCode(error, 'ENOENT', 'EACCES')) return null;
    throw error;
  }
}

function createSeed(path: string): string {
  const seed = randomBytes(32).toString('hex');
  createFileDurably(path, Buffer.from(recoveryKeyFileText(seed)), 0o600);
  return seed;
}
