/** The notes that a restore from a backup leaves for the apps. */
import { declareNote } from '../../../ports/index.ts';

/** What the first peer after a start held. `atMs` is by the wall clock. */
export interface FirstGreeting {
  readonly seq: number;
  readonly isLeader: boolean;
  readonly atMs: number;
}

interface Restore {
  readonly at: string;
  readonly seq: number;
  readonly greeting?: FirstGreeting;
  /** The replaced node's recovery file has told what the apps ran. Otherwise they catch up with earlier versions, whatever their windows say. */
  readonly hasRecord?: true;
  /** The apps that an operator has started without waiting for a peer. */
  readonly startedApps?: readonly string[];
  /** The database is no backup, but a copy. These apps wait as restored ones do, until their files tell whether the node has only moved. */
  readonly copiedApps?: readonly string[];
}

/** Begins the record of a file in a restored or copied database. */
export const restoredMark = 'restored ';

/** When the node was restored from a backup, RFC 3339 UTC. Cleared by the first retry or restart request after that. */
export const restoredAtNote = declareNote<string | null>('restoredAt', null);
/** The last restore, with the version of its backup. */
export const restoreNote = declareNote<Restore | null>('restore', null);
