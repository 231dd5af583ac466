/**
 * Notices that a leader's database is a copy, which may lack versions that the members have.
 *
 * Each start, and a leader's stop, makes the empty file `copy-mark` anew, and notes its time of birth in the database. No program can
 * copy that time. So a database that notes another time has been copied, either into a new directory or over later files. A `mv` within
 * the file system or a `chown` changes nothing. A snapshot of the whole disk goes unnoticed.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { copiedSeqNote } from '../../actors/index.ts';
import { replaceFileDurably } from '../files/index.ts';
import { declareNote, type GroveStore } from '../ports/index.ts';
import { createdMs, errorText } from '../protocol/index.ts';
import type { NodeLog } from './log.ts';
import type { OpenParts } from './open-parts.ts';

/** When the file `copy-mark` was made, at the last start with this database. */
const copyMarkNote = declareNote<string | undefined>('copyMark', undefined);

// g[impl leader.copied]
export function watchForCopies(dataDir: string, store: GroveStore, log: NodeLog, opened: OpenParts): void {
  const renew = (isStart: boolean) => {
    try {
      if (isStart || store.membership()?.role === 'leader') noteCopy(dataDir, store);
    } catch (error) {
      // A node also starts and stops on a full or read-only disk.
      log.info({ detail: errorText(error) }, 'the file copy-mark could not be renewed');
    }
  };
  renew(true);
  opened.add({ close: () => renew(false) });
}

function noteCopy(dataDir: string, store: GroveStore): void {
  const path = join(dataDir, 'copy-mark');
  const [copyMark, inForce] = [store.note(copyMarkNote), store.inForce()];
  if (inForce !== null && store.membership()?.role === 'leader') {
    // A database without the note is a copy if its file is younger than its version, whose date has whole seconds.
    const isCopy =
      copyMark === undefined
        ? statSync(join(dataDir, 'grove.db')).birthtimeMs >= createdMs(inForce.payload) + 1_000
        : copyMark !== birthOf(path);
    if (isCopy) store.keepNotes(copiedSeqNote.of(inForce.payload.seq));
  }
  replaceFileDurably(path, new Uint8Array(), 0o600);
  store.keepNotes(copyMarkNote.of(birthOf(path)));
}

/** Some file systems know only the time of the last change. */
function birthOf(path: string): string {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return String(stats?.birthtimeNs || stats?.ctimeNs);
}
