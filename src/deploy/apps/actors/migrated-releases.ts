/**
 * Which releases have migrated this machine's data, and whether the leader has gone back behind one of them.
 */

import { declareNote } from '../../../node/ports/index.ts';
import { leftFor, shortDigest } from '../../../node/protocol/index.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { AppRow } from '../../ports.ts';
import type { AppDefinition } from '../rules/index.ts';

/**
 * The short digests of the releases whose `migrate` has passed on this machine, also of undone ones. The
 * newest first.
 */
const migratedNote = declareNote<readonly string[]>('migrated', []);

/** Of all apps together. */
const migratedMax = 256;

export function noteMigrated(store: DeployPorts['store'], { signed }: AppDefinition): void {
  if (signed === undefined) return;
  const digests = new Set([shortDigest(signed.digest), ...store.note(migratedNote)]);
  store.keepNotes(migratedNote.of([...digests].slice(0, migratedMax)));
}

// g[impl apps.return-mark]
/** Whether the app's wanted release is marked as a return from one that has migrated here. */
export function hasNewerData(store: DeployPorts['store'], { definition, lastGood }: AppRow): boolean {
  const payload = definition.migrate && store.inForce()?.payload;
  if (payload === undefined || definition.signed === undefined) return false;
  // The note lacks the last good release after a healing, and if Grove 0.8.0 has run it.
  const good = lastGood?.definition.migrate && lastGood.definition.signed;
  const migrated = store.note(migratedNote);
  return leftFor(payload, definition.name, definition.signed.digest).some(
    (digest) => migrated.includes(digest) || good?.digest.startsWith(digest),
  );
}
