/** Released exports of `actors/apps/app-values.ts`, which Grove no longer uses. */
import { storedApp, timedPhaseOf } from '../../../actors/apps/app-values.ts';
import type { AppValues, HeldApp } from '../../apps/rules/index.ts';
import { effectiveValues, missingValues } from '../../apps/rules/index.ts';
import type { AppRow } from '../../ports/index.ts';
import { type AppCourse, courseOfTimedPhase } from '../app-course.ts';

/** The last good values of an app without a copy of them in `lastGood`; null when there are none that its definition can use. */
export function goodValues({ definition, values }: HeldApp, { hasGoodValues }: AppRow): AppValues | null {
  const delivered = Object.fromEntries(
    Object.entries(values).map(([name, { toldValue: appliedValue }]) => [name, { value: appliedValue }]),
  );
  return hasGoodValues && missingValues(definition, delivered).length === 0
    ? effectiveValues(definition, delivered)
    : null;
}

/** What the app does next, by its stored state. Call it only while no operation runs. */
export function courseOf(needs: Parameters<typeof timedPhaseOf>[0], app: string): AppCourse | null {
  return courseOfTimedPhase(timedPhaseOf(needs, app), storedApp(needs.ports, app).phase);
}
