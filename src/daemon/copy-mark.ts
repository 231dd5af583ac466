/**
 * Notices that a node's database is a copy, which may lack versions that the members have.
 *
 * Each start and each stop makes the empty file `copy-mark` anew, and notes its time of birth in the
 * database. No program can copy that time. So a database that notes another time has been copied, either into
 * a new directory or over later files. A `mv` within the file system or a `chown` changes nothing. A snapshot
 * of the whole disk goes unnoticed.
 *
 * A copy may be a move, which must disturb nobody. So it counts as restored only on evidence: a later version
 * with its own signature, or files of an app that differ.
 */

import { statSync } from 'node:fs';
import { join } from 'node:path';
import {
  copiedSeqNote,
  copyNote,
  type GroveSystem,
  noteOf,
  rollCallNote,
  whenStoreFails,
} from '../../actors/index.ts';
import type { AuthorisedKeys } from '../node/operator/index.ts';
import { declareNote, type NodeLog, rejoinRouteNote } from '../node/ports/index.ts';
import { createdMs, errorText, formatTimestamp } from '../node/protocol/index.ts';
import type { NodeStore } from '../node/store/index.ts';
import { replaceFileDurably } from '../support/files/index.ts';
import type { OpenParts } from './open-parts.ts';
import { systemClock } from './system-ports.ts';

/** When the file `copy-mark` was made, at the last start with this database. */
const copyMarkNote = declareNote<string | undefined>('copyMark', undefined);

/** What a copy means for the node's apps. */
interface CopiedApps {
  /** Whether a restore of this version has seen to them. */
  isRestored(seq: number): boolean;
  markCopied(at: string, seq: number): void;
}

// g[impl leader.copied]
export function watchForCopies(
  dataDir: string,
  store: NodeStore,
  apps: CopiedApps,
  log: NodeLog,
  opened: OpenParts,
): void {
  const renew = (isStart: boolean) => {
    try {
      // A store in memory would lose its note, and the database on the disk would then look like a copy.
      if (store.care.condition().unwritable !== null) return;
      if (isStart || store.membership() !== null) noteCopy(dataDir, store, apps);
    } catch (error) {
      // A node also starts and stops on a full or read-only disk.
      log.info({ detail: errorText(error) }, 'the file copy-mark could not be renewed');
    }
  };
  renew(true);
  opened.add({ close: () => renew(false) });
}

function noteCopy(dataDir: string, store: NodeStore, apps: CopiedApps): void {
  const path = join(dataDir, 'copy-mark');
  const copyMark = store.note(copyMarkNote);
  const inForce = store.inForce();
  if (inForce !== null) {
    const { seq, members } = inForce.payload;
    const isLeader = store.membership()?.role === 'leader';
    // A leader's database without the note is a copy if its file is younger than its version, whose date has
    // whole seconds.
    const isCopy =
      copyMark === undefined
        ? isLeader && statSync(join(dataDir, 'grove.db')).birthtimeMs >= createdMs(inForce.payload) + 1_000
        : copyMark !== birthOf(path);
    if (isCopy && isLeader) store.keepNotes(copiedSeqNote.of(seq));
    if (apps.isRestored(seq) || isRevived(store)) store.keepNotes(copyNote.of(null));
    else if (isCopy && members.length > 1) {
      store.keepNotes(copyNote.of({ ...store.note(copyNote), seq }));
      apps.markCopied(formatTimestamp(systemClock.now()), seq);
    }
  }
  replaceFileDurably(path, new Uint8Array(), 0o600);
  store.keepNotes(copyMarkNote.of(birthOf(path)));
}

/**
 * Whether a healing or a repair has set the database back. Like a restore, each sees to keys and apps itself.
 */
function isRevived(store: NodeStore): boolean {
  return store.note(rejoinRouteNote) != null || store.repaired?.lostSeq != null;
}

const lookMs = 1_000;

// g[impl leader.copied]
/** Does to an outdated copy what a restore does. The note outlives a crash, so each start looks too. */
export function suspendOutdatedCopy(
  { events }: GroveSystem,
  store: NodeStore,
  keys: AuthorisedKeys,
  log: NodeLog,
) {
  const suspend = (isFork: boolean) => {
    const copy = store.note(copyNote);
    if (copy === null || !(copy.isOutdated || isFork)) return;
    const payload = store.inForce()?.payload;
    const isLeader = store.membership()?.role === 'leader';
    if (payload === undefined || !(copy.isOutdated || (isLeader && payload.seq > copy.seq))) return;
    keys.suspend();
    store.enrolments.withdrawRestored(formatTimestamp(systemClock.now()));
    const awaited = payload.members.filter(({ fp }) => fp !== payload.leader_fp);
    const counts = Object.fromEntries(awaited.map(({ fp }) => [fp, -1]));
    const rollCall = rollCallNote.of({ after: 'restore', seq: payload.seq, counts, isHoldingOver: true });
    store.keepNotes({ ...copyNote.of(null), ...(isLeader && rollCall) });
    log.warn({}, 'this is an outdated copy: its tokens have ended, and its keys wait for `keys confirm`');
  };
  const look = (isFork: boolean) =>
    whenStoreFails(
      () => suspend(isFork),
      (detail) => log.warn({ detail }, 'the keys and tokens of an outdated copy could not be suspended'),
    );
  look(false);
  // Only a start finds a copy, so other nodes need not watch.
  if (noteOf(store, copyNote) === null) return { close: () => {} };
  const subscription = events.subscribe(null, (delivery) => {
    if (delivery.kind === 'event') look(delivery.event.type === 'grove.fork-detected');
    return true;
  });
  // A replaced version that a member hands over causes no event.
  const timer = setInterval(() => look(false), lookMs).unref();
  return {
    close: () => {
      clearInterval(timer);
      subscription.close();
    },
  };
}

/** Some file systems know only the time of the last change. */
function birthOf(path: string): string {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return String(stats?.birthtimeNs || stats?.ctimeNs);
}
