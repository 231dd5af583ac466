/** Released exports of `machines/supervisor/supervisor-services.ts`, which Grove no longer uses. */

import type { PayloadApplied } from '../../../machines/events.ts';
import type { SupervisorContext, SupervisorStep } from '../../../machines/supervisor/supervisor-context.ts';
import { startPublisher } from '../../../machines/supervisor/supervisor-services.ts';

/** @deprecated The state `leading` starts its publisher with `startPublisher`. */
export function startLeading(context: SupervisorContext, { standing }: PayloadApplied): SupervisorStep {
  const { changes, effects } = startPublisher(context);
  return { changes: { standing, ...changes }, effects };
}
