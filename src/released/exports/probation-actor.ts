/** Released exports of `actors/apps/probation-actor.ts`, which Grove no longer uses. */

import { Checker } from '../../../actors/apps/checker-actor.ts';
import { HealthRecords } from '../../../actors/apps/health-records.ts';
import type { NoEvent, OptionalLog } from '../../../actors/apps/probation-actor.ts';
import { noLog } from '../../../actors/apps/probation-actor.ts';
import { Slots } from '../../../actors/apps/slots.ts';
import { callbackActor } from '../../../actors/inbox.ts';
import type { Needs } from '../../../actors/node-resources.ts';
import type { ProbeInput } from '../../../machines/apps/app-context.ts';
import type { CheckerToHealth } from '../../../machines/apps/app-events.ts';
import { appDelays } from '../../../machines/delays.ts';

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
  return callbackActor<NoEvent, ProbeInput>(({ input: { app }, sendBack, self, inbox }) => {
    const timer = inbox.timer(needs.ports.clock, 'probe.due');
    const probe = () => checker.hear({ type: 'probe.start' });
    const tell = (event: CheckerToHealth): void => {
      if (event.type === 'probe.ended') timer.set(event.pauseMs, probe);
      else if (event.type === 'check.blocked') timer.set(appDelays.storeRetry, probe);
      else if (event.type === 'probes.passed') sendBack({ type: 'probation.passed' });
    };
    const checker = new Checker(completed, shared, { app, self, inbox, tell });
    probe();
    return () => checker.stop();
  });
}
