/**
 * The recovery key that a leader creates automatically.
 *
 * In a grove without a recovery key, any node that becomes the leader can choose the key, and that choice is
 * permanent. So the first leader must create the key before a second node gets the right to lead. The key
 * stays in the data directory until the operator moves it out.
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
 * If a change gives a second node the right to lead, and the grove has no recovery key yet, creates a key and
 * adds it to the change. The key is written to the disk before its public key is published.
 */
export function withRecoveryKey(parts: NodeView, change: Change): Result<Change, Refusal> {
  if (change.kind !== 'hand-over' && !(change.kind === 'standby' && change.add))
    return { ok: true, value: change };
  const payload = currentPayload(parts);
  const isNeeded = payload?.leader_fp === parts.ownFingerprint && payload.recovery_key === undefined;
  const path = isNeeded ? pathOf(parts, payload) : null;
  if (path === null) return { ok: true, value: change };
  try {
    // The key file may already exist, because an earlier change created it and was then refused, or is still
    // waiting. Reuse the key in that case.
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
  // First record that the key was moved out, and only then delete the file. If the node crashes in between,
  // the file is still there, so `status` still reports that the recovery key is on this node.
  parts.store.keepNotes(recoveryKeyPlaceNote.of('out'));
  parts.system.reportFacts();
  if (kept === null) return;
  rmSync(kept.path);
  syncDirectory(dirname(kept.path));
}

/** Whether this member may have been the leader when the grove's recovery key was created. */
export function wasKeyMadeUnder(parts: NodeView, fingerprint: string): boolean {
  const payload = currentPayload(parts);
  // Shortcut: if the grove has never changed its leader, answer without reading the history.
  if (
    payload === null ||
    (payload.terms?.at(-1)?.grant === undefined &&
      parts.store.leadingKeys().every((key) => key.fingerprint !== fingerprint))
  )
    return false;
  return storedKeyOrigin(parts.store, payload)?.leaders.includes(fingerprint) ?? false;
}

/** How many lines of the audit log are searched to find out whether the node was restored from a backup. */
const auditLinesRead = 1_000;

// g[impl terms.key-place]
/**
 * Works out where the recovery key is kept, and records it, because earlier releases did not. Called at the
 * node's start.
 *
 * If this node created the key and the key's file is gone, the operator is assumed to have moved the key off
 * the node. The exception is a node that was restored from a backup. Backups do not contain the file, so its
 * absence proves nothing there.
 */
export function noteEarlierKeyPlace(
  parts: NodeView,
  log: { warn(fields: object, message: string): void },
): void {
  const detail = storeFailureOf(() => noteKeyPlaceOnce(parts));
  // Only log a failure, because a full disk must not keep the node from starting. The next start tries again.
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
 * Returns the recovery key that is stored in the data directory. Returns null if there is none, or if it is
 * not the grove's current recovery key. The `seed` is the private key, and must never appear in an event or a
 * log.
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
 * Reads the seed (the private key) from a key file. If the node has no permission to read the file, it counts
 * as missing, so that `status` does not fail because of it.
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
