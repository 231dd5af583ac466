/** An app's operations as `/apps/show` lists them. */
import { healthCheckName } from '../../apps/rules/index.ts';
import type { OperationView } from '../../operator/index.ts';
import type { CheckResult, OperationRow } from '../../ports/index.ts';

/** `rows`: newest first. */
export function operationViews(rows: readonly OperationRow[]): readonly OperationView[] {
  return rows.map((row, index) => {
    const { id, kind, reason, attempt, generation, changes, actor, state, signal, detail } = row;
    return {
      id,
      kind,
      reason,
      attempt,
      generation,
      seq: row.groveSeq,
      changes,
      actor,
      state,
      started_at: row.startedAt,
      finished_at: row.finishedAt,
      duration_ms: row.durationMs,
      exit_code: row.exitCode,
      signal,
      detail,
      ...outputOf(row, rows[index + 1]),
      ...(row.checks === undefined ? {} : { checks: row.checks.map(checkView) }),
    };
  });
}

// i[impl app.checks-shown]
/**
 * Scripts search `output` for the text of checks, so it has everything in the order in which it was printed: the health check that caused
 * an undo, the checks that passed, and the stored output, which has that of a failed check.
 */
function outputOf(
  { reason, checks = [], output }: OperationRow,
  previous: OperationRow | undefined,
): Pick<OperationView, 'output' | 'own_output'> {
  const isOfHealth = ({ name }: CheckResult) => name === healthCheckName;
  const causes = reason === 'undo' && previous?.reason !== 'undo' ? (previous?.checks ?? []) : [];
  const earlier = [
    ...causes.filter((check) => isOfHealth(check) && !check.passed),
    ...checks.filter((check) => !isOfHealth(check) && check.passed),
  ]
    .map((check) => check.output)
    .join('');
  return earlier === '' ? { output } : { output: earlier + (output ?? ''), own_output: output };
}

function checkView({ name, passed, exitCode, output }: CheckResult) {
  return { name, state: passed ? 'passed' : 'failed', exit_code: exitCode, output: output || null } as const;
}
