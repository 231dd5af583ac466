/** Released exports of `src/cli/commands/rollout.ts`, which Grove no longer uses. */

import type { PublishedAnswer } from '../../cli/answer-types.ts';
import { unfollowedText } from '../../text/index.ts';

export function unfollowedWarnings({
  unfollowed = [],
}: Pick<PublishedAnswer, 'unfollowed'>): readonly string[] {
  return unfollowed.map(unfollowedText);
}
