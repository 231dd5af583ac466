/** Records the author of a request, and formats it for answers, event lines and the audit log. */

import type { AuditEntry } from '../ports/store.ts';
import { formatTimestamp } from '../protocol/index.ts';
import type { RequestActor } from '../protocol/types.ts';
import type { NodeView } from './node-view.ts';
import type { AskedBy } from './results.ts';
import { type OperatorRole, refuseBelow } from './roles.ts';

// i[impl request.user]
/**
 * The stored author of a request includes the name of the system user. Answers show the two separately, so
 * this splits the author into `actor` and `user`. `actor` keeps only the fields that client programs know.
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
 * Returns as much of an audit entry's summary as `role` may see. Only entries of `run` are restricted. Their
 * first line is the command with its arguments, which may contain a secret, so only admins get that line. The
 * other lines describe the run, and every role gets them. Entries from release 0.15.0 have only the first
 * line.
 */
export function auditSummaryFor(role: OperatorRole, { method, summary }: AuditEntry): string {
  if (method !== 'run') return summary;
  const [words, ...outline] = summary.split('\n');
  return [refuseBelow('admin', role, method) === null ? words : 'a command', ...outline].join(' ');
}
