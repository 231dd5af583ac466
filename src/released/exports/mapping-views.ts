/** Released exports of `src/daemon/control/mapping-views.ts`, which Grove no longer uses. */

import { appStatus } from '../../apps/rules/index.ts';
import type { MappedApp } from '../../daemon/control/mapping-views.ts';
import { stateOfMapping } from '../../daemon/control/mapping-views.ts';
import type { MappingRow } from '../../ports/index.ts';

type ReleasedMappedApp = Omit<MappedApp, 'undelivered'> & {
  readonly runs: boolean;
  readonly isUndone?: boolean;
  readonly isHeld?: boolean;
};

/** @deprecated An export of version 0.2.0, whose callers pass the signs of the app. */
export function mappingState(
  mapping: MappingRow,
  mappedApp: ReleasedMappedApp | null,
): ReturnType<typeof stateOfMapping> {
  if (mappedApp === null) return stateOfMapping(mapping, null);
  const { runs: isUnderWay, isUndone, isHeld = false, lastError } = mappedApp;
  const code = isUndone ? 'app-rolled-back' : 'app-failing';
  const status = appStatus({
    isUnderWay,
    isHeld,
    failure: isUndone || lastError !== null ? { code } : undefined,
  });
  return stateOfMapping(mapping, { ...mappedApp, undelivered: status.mapping });
}
