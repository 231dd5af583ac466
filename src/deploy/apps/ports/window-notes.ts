/** The note of the changes that wait for a maintenance window. */
import { declareNote } from '../../../ports/index.ts';

interface StoredWait {
  readonly app: string;
  readonly param: string;
  readonly sinceMs: number;
  /** The hours are `never`. */
  readonly isFrozen?: boolean;
}

/** The apps with a change that waits for the window `param`. `sinceMs` is by the wall clock. */
export const windowWaitsNote = declareNote<readonly StoredWait[]>('windowWaits', []);
