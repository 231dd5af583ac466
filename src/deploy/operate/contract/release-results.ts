/** The answers about the history and the ways back. */
import type { AskedBy, HistoryEntry, ValueSource } from '../../../node/operator/index.ts';
import type { HistoryChange } from '../../../node/protocol/types.ts';
import type { JudgedRelease, Release } from './fleet-results.ts';
import type { Answered, Published } from './publish-results.ts';

export interface ListedVersion extends HistoryEntry, Pick<AskedBy, 'user'> {
  readonly changes: readonly ListedChange[];
  /**
   * Details that a wait needs. Only if the request asks for this version alone, and the node knows every
   * answer that named it.
   */
  readonly answered?: Answered;
}

export type ListedChange = HistoryChange & {
  readonly old_release?: JudgedRelease;
  readonly new_release?: JudgedRelease;
  /** In a rollback: the carried files that change, as lines for a person. */
  readonly file_lines?: readonly string[];
};

export interface RolledBack extends Published {
  readonly changes: readonly ListedChange[];
  readonly release: Release;
  /** The release that was in force at the place. */
  readonly replaced?: Release;
  readonly place: ValueSource;
  /**
   * The releases that the place had after `release`, newest first. `text` names the release and the reason.
   */
  readonly passed_over?: readonly {
    readonly release: Release;
    readonly reason: 'failed' | 'never-ran' | 'unpromoted' | 'taken-back';
    readonly text: string;
  }[];
  /** The leader does not know whether `release` worked at the place. A finding says so. */
  readonly unproven?: true;
}
