/** Records the author of a request, and formats it for answers, event lines and the audit log. */

import type { AuditEntry } from '../ports/store.ts';
import { formatTimestamp } from '../protocol/index.ts';
import type { RequestActor } from '../protocol/types.ts';
import type { NodeView } from './node-view.ts';
import type { AskedBy } from './results.ts';
import { type OperatorRole, refuseBelow } from './roles.ts';

// i[impl request.user]
/**
 * Splits a stored actor into `actor`, with the fields that programs know, and the system's `user` beside it.
 */
export function whoAsked(asked: RequestActor): AskedBy;
export function whoAsked(asked: RequestActor | null): AskedBy | { actor: null; user: null };
export function whoAsked(asked: RequestActor | null) {
  if (asked === null) return { actor: null, user: null };
  const { user = null, ...actor } = asked;
  return { actor, user };
}

export function recordAudit(
  { node, actor }: { readonly node: NodeView; readonly actor: RequestActor },
  method: string,
  summary: string,
): void {
  node.store.appendAudit({ at: formatTimestamp(node.clock.now()), actor, method, summary });
}

// g[impl run.recorded]
/**
 * The summary of an audit entry as a role may see it. For a `run`, the first line of the summary is the
 * command with its arguments. Any of those may be a secret, so only admins get that line. The further lines
 * describe the run and are shown to every role, but entries written by release 0.15.0 have none.
 */
export function auditSummaryFor(role: OperatorRole, { method, summary }: AuditEntry): string {
  if (method !== 'run') return summary;
  const [words, ...outline] = summary.split('\n');
  return [refuseBelow('admin', role, method) === null ? words : 'a command', ...outline].join(' ');
}
