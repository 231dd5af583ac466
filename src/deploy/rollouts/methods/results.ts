/** A failure as operators see it in the status of a rollout or a trial. */

import type { NamedMember } from '../../../operator/settings/types.ts';
import type { NextSteps } from '../../../protocol/index.ts';

/** One app's failure on all members where it has the same cause. `next` is the advice for the first member. */
export interface SharedFailure extends NextSteps {
  readonly app: string;
  readonly code: string;
  /** Such as `menu failed on shop-04 and 2 more, and was undone`. */
  readonly text: string;
  readonly cause: string;
  /** The likely cause: the version to undo, unless there is `way_back`. */
  readonly cause_seq?: number;
  /** The advice in place of an undo. Its `next` is null when there is no way back, or when the entry's own has that advice. */
  readonly way_back?: NextSteps;
  /** For a failed release: `diagnose` is a command of the definition, whose output no report has. */
  readonly has_diagnose_command?: true;
  /** The trial that this failure has aborted. */
  readonly trial?: number;
  /** The answering node is affected too, so its own problem with this code duplicates this failure. */
  readonly is_own?: true;
  readonly members_count: number;
  /** The first 50, by label. */
  readonly members: readonly NamedMember[];
}
