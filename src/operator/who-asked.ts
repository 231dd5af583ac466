/** Who asked for something, as answers, event lines and the audit log say it. */

import type { AuditEntry } from '../ports/store.ts';
import { formatTimestamp } from '../protocol/index.ts';
import type { RequestActor } from '../protocol/types.ts';
import type { NodeView } from './node-view.ts';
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

export function recordAudit({ store, clock }: NodeView, entry: Omit<AuditEntry, 'at'>): void {
  store.appendAudit({ at: formatTimestamp(clock.now()), ...entry });
}
