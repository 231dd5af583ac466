/**
 * The recovery key that a node makes by itself. Whoever leads a grove without one can name it, once and for
 * good, so the grove must have its key before a second key can lead. It waits in the data directory until the
 * operator moves it out.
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
 * The change, with a recovery key if it lets a second key lead a grove without one. The key is on the disk
 * before a payload names it.
 */
export function withRecoveryKey(parts: NodeView, change: Change): Result<Change, Refusal> {
  if (change.kind !== 'hand-over' && !(change.kind === 'standby' && change.add))
    return { ok: true, value: change };
  const payload = currentPayload(parts);
  const isNeeded = payload?.leader_fp === parts.ownFingerprint && payload.recovery_key === undefined;
  const path = isNeeded ? pathOf(parts, payload) : null;
  if (path === null) return { ok: true, value: change };
  try {
    // A change that was refused, or that still waits, has made the key already.
    const seed = readSeed(path) ?? createSeed(path);
    return { ok: true, value: { ...change, recoveryKey: signerOfSeed(seed).publicKey } };
  } catch (cause) {
    const wording = say`the grove needs a recovery key first, and ${path} cannot be written: ${writeReason(cause)}. ${run(step('grove recovery-key create', 'FILE'), 'Run')}`;
    return refuseWithSteps('internal', wording);
  }
}

/** Notes that an operator has the key, and deletes its file. Idempotent. */
export function forgetRecoveryKey(parts: NodeView): void {
  const kept = keptRecoveryKey(parts);
  // The note comes first: after a crash in between, the file alone keeps the problem.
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

/** Lines of the audit log in which a restore is looked for. */
const auditLinesRead = 1_000;

// g[impl terms.key-place]
/**
 * At the start: earlier releases kept no note of the key's place. A maker that no longer has the file has
 * moved it out, unless it came back from a backup, which lacked the file.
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
 * Null unless the data directory has the key that the payload in force names. The seed must reach no event or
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

/** A file that the node may not read is as good as none, and must not break `status`. */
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
