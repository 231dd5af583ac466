/** Released exports of `actors/apps/probation-actor.ts`, which Grove no longer uses. */

import { fromCallback } from 'xstate';
import { AppHealth } from '../../../actors/apps/health-actor.ts';
import { HealthRecords } from '../../../actors/apps/health-records.ts';
import type { NoEvent, OptionalLog } from '../../../actors/apps/probation-actor.ts';
import { noLog } from '../../../actors/apps/probation-actor.ts';
import { Slots } from '../../../actors/apps/slots.ts';
import type { Needs } from '../../../actors/node-resources.ts';
import type { ProbeInput } from '../../../machines/apps/app-context.ts';

/** @deprecated The probes of one probation in the form of version 0.2.0. A node has a health actor for each app instead. */
export function probeChangeActor(
  needs: OptionalLog & Needs<'pace' | 'probes', 'store' | 'clock' | 'changes' | 'secrets'>,
) {
  const { log = noLog } = needs;
  const completed = {
    ...needs,
    log,
    healthRecords: new HealthRecords(),
    reporter: { ownTrial: () => null, heldSeq: () => 0 },
  };
  const shared = { slots: new Slots(1), checksCount: 0 };
  return fromCallback<NoEvent, ProbeInput>(({ input: { app }, sendBack, self }) => {
    const health = new AppHealth(completed, shared, { app, self, tell: sendBack });
    health.hear({ type: 'health.pace', pace: 'probation' });
    return () => health.stop();
  });
}
