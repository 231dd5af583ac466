/** Released exports of `actors/apps/app-values.ts`, which Grove no longer uses. */
import type { AppValues, HeldApp } from '../../apps/rules/index.ts';
import { effectiveValues, missingValues } from '../../apps/rules/index.ts';
import type { AppRow } from '../../ports/index.ts';

/** The last good values of an app without a copy of them in `lastGood`; null when there are none that its definition can use. */
export function goodValues({ definition, values }: HeldApp, { hasGoodValues }: AppRow): AppValues | null {
  const delivered = Object.fromEntries(
    Object.entries(values).map(([name, { toldValue }]) => [name, { value: toldValue }]),
  );
  return hasGoodValues && missingValues(definition, delivered).length === 0
    ? effectiveValues(definition, delivered)
    : null;
}
