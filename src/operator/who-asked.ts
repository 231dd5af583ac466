/** Who asked for something, as answers and event lines say it. */

import type { RequestActor } from '../protocol/types.ts';
import type { AskedBy } from './results.ts';

// i[impl request.user]
/** `actor` keeps the fields that programs know; the system's user stands beside it. */
export function whoAsked(asked: RequestActor): AskedBy;
export function whoAsked(asked: RequestActor | null): AskedBy | { actor: null; user: null };
export function whoAsked(asked: RequestActor | null) {
  if (asked === null) return { actor: null, user: null };
  const { user = null, ...actor } = asked;
  return { actor, user };
}
