/** What the report of a member says about the signed apps that the grove assigns to it. */
import { needsPrepare, restMs } from '../../src/apps/rules/index.ts';
import type { Assignment, CompleteAppStore } from '../../src/ports/index.ts';
import { paramOfApp } from '../../src/protocol/index.ts';

/** The params of the signed apps that have a health check. */
export function checkedAssignments(
  apps: CompleteAppStore,
  assigned: readonly Assignment[],
): readonly string[] {
  return assigned.flatMap(({ app }) => (apps.app(app)?.definition.confirm?.command ? [paramOfApp(app)] : []));
}

/** The longest time until an accepted definition is judged. `AppSafetyRow.takesMs` covers taken definitions. */
export function takesMsOf(apps: CompleteAppStore, assigned: readonly Assignment[]): number {
  let [longestMs, preparesMs] = [0, 0];
  for (const { app, definition } of assigned.filter((one) => one.is === 'accepted')) {
    const { spread_ms = 0, confirm, prepare } = definition;
    longestMs = Math.max(longestMs, restMs(definition) + spread_ms + (confirm?.within_ms ?? 0));
    if (needsPrepare({ definition, prepared: apps.app(app)?.prepared ?? null }))
      preparesMs += prepare?.timeout_ms ?? 0;
  }
  return longestMs + preparesMs;
}
