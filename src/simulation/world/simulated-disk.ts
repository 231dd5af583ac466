/**
 * The disk of a simulated node: a real in-memory database with delays, crashes and a full disk. It outlives
 * the node's process.
 */

import type { DeployStore } from '../../deploy/ports.ts';
import type { DeployNodeStore } from '../../deploy/store/index.ts';
import type { PayloadCommit } from '../../node/ports/index.ts';
import { StoreError } from '../../node/store/index.ts';
import type { ChangePoint } from './simulated-hooks.ts';
import type { UnflushedWrites } from './unflushed-writes.ts';

/** The moments of a process at which it can be made to die, around a payload. */
export const payloadPoints = ['signing', 'verifying', 'before-commit', 'after-commit', 'sending'] as const;
/** And around what an app does: its change is stored, its command runs, how that ended is stored. */
const appPoints = ['before-change', 'after-change', 'running', 'before-record', 'after-record'] as const;
export const crashPoints = [...payloadPoints, ...appPoints] as const;
export type CrashPoint = (typeof crashPoints)[number] | ChangePoint;

interface DiskConditions {
  readonly isDead: () => boolean;
  /** The disk takes no more bytes. */
  readonly isFull: () => boolean;
  /** Called around each commit; a node that dies there does nothing afterwards. */
  readonly reach: (point: CrashPoint) => void;
  /** A payload is on the disk. */
  readonly committed: (commit: PayloadCommit) => void;
  /** Called when the node has left its grove. */
  readonly left: () => void;
  /** Keeps what a power cut would leave; null for a node that never loses power. */
  readonly unflushed: UnflushedWrites | null;
  readonly wasInterrupted: boolean;
}

/** The store as one process of the node uses it. A dead process cannot write any more. */
export function withDiskConditions(store: DeployNodeStore, around: DiskConditions): DeployStore {
  const refuse = () => {
    if (around.isDead()) throw new StoreError('io', 'the process is gone');
    if (around.isFull()) throw new StoreError('disk_full', 'the disk is full: make room');
  };
  const { unflushed } = around;
  /** A durable write: when it returns, it and all earlier writes are on the disk. */
  const writing: Writing =
    (write) =>
    (...given) => {
      refuse();
      const result = write(...given);
      unflushed?.flushed();
      return result;
    };
  /** Writes that a power cut may take back. */
  const relaxed: Writing =
    (write) =>
    (...given) => {
      refuse();
      unflushed?.writing(store.image, false);
      return write(...given);
    };
  const commitPayload = (commit: PayloadCommit, isFlushed: boolean) => {
    around.reach('before-commit');
    refuse();
    if (!isFlushed) unflushed?.writing(store.image, true);
    store.commitPayload({ ...commit, members: memberRows(commit.members) });
    if (isFlushed) unflushed?.flushed();
    around.committed(commit);
    around.reach('after-commit');
  };
  return {
    ...store,
    wasInterrupted: around.wasInterrupted,
    commitPayload: (commit) => commitPayload(commit, true),
    commitPayloadUnflushed: (commit) => commitPayload(commit, false),
    leave: writing((floor) => {
      store.leave(floor);
      around.left();
    }),
    savePeers: relaxed(store.savePeers),
    park: writing(store.park),
    noteReplaced: writing(store.noteReplaced),
    keepNotes: writing(store.keepNotes),
    keepForkEvidence: writing(store.keepForkEvidence),
    refuse: relaxed(store.refuse),
    appendEvents: relaxed(store.appendEvents),
    appendAudit: writing(store.appendAudit),
    apps: appsOf(store.apps, { writing, relaxed }, around.reach),
    close: () => {},
  };
}

type Writing = <Given extends unknown[], Result>(
  write: (...given: Given) => Result,
) => (...given: Given) => Result;

function appsOf(
  apps: DeployNodeStore['apps'],
  { writing, relaxed }: { readonly writing: Writing; readonly relaxed: Writing },
  reach: DiskConditions['reach'],
): DeployNodeStore['apps'] {
  const between =
    <Given extends unknown[], Result>(
      before: CrashPoint,
      write: (...given: Given) => Result,
      after: CrashPoint,
    ) =>
    (...given: Given): Result => {
      reach(before);
      const result = write(...given);
      reach(after);
      return result;
    };
  return {
    ...apps,
    ...(apps.assignments && {
      assignments: {
        ...apps.assignments,
        noteAnswer: writing(apps.assignments.noteAnswer),
        begin: between('before-change', writing(apps.assignments.begin), 'after-change'),
        replace: writing(apps.assignments.replace),
        end: between('before-change', writing(apps.assignments.end), 'after-change'),
      },
    }),
    createApp: writing(apps.createApp),
    removeApp: writing(apps.removeApp),
    changeApp: (change) =>
      between('before-change', (change.durable ? writing : relaxed)(apps.changeApp), 'after-change')(change),
    finishOperation: (end) =>
      between(
        'before-record',
        (end.safety === undefined ? relaxed : writing)(apps.finishOperation),
        'after-record',
      )(end),
    changeSafety: between('before-record', writing(apps.changeSafety), 'after-record'),
    noteFailure: relaxed(apps.noteFailure),
    ...(apps.noteChecks && { noteChecks: relaxed(apps.noteChecks) }),
    ...(apps.noteExit && { noteExit: relaxed(apps.noteExit) }),
    noteRestart: relaxed(apps.noteRestart),
    saveFile: relaxed(apps.saveFile),
    interruptOperations: relaxed(apps.interruptOperations),
    unmap: writing(apps.unmap),
    markMissed: writing(apps.markMissed),
  };
}

/** In larger groves the rows of members are left out. */
const memberRowsMax = 200;

/**
 * Each database has a row for each member, a copy of the payload's list for whoever reads the file. In one
 * process that is the square of the grove's size, and nobody reads it.
 */
export function memberRows<Row>(members: readonly Row[]): readonly Row[] {
  return members.length > memberRowsMax ? [] : members;
}
