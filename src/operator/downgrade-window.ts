/** Refuses every change while an upgrade may still put the node's earlier data back. See `src/daemon/downgrade-window.ts`. */
import type { Json } from '../protocol/types.ts';
import { entries } from './contract/methods.ts';
import { type Refused, refuse } from './errors.ts';
import type { Problem } from './served-node.ts';

// i[impl daemon.downgrade-window]
export function refuseInDowngradeWindow(problem: Problem | null): Refused | null {
  return problem && refuse('operation_in_progress', problem.message, { problem_code: problem.code });
}

/** A method counts as a change unless the contract says otherwise, so that a new one cannot be forgotten. */
export function isChange(method: string, params: { readonly [key: string]: Json }): boolean {
  const entry = entries.get(method);
  return entry?.role !== 'read' && entry?.storesNothing !== true && params.dry_run !== true;
}
