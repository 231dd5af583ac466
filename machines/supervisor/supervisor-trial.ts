/** The supervisor and the trial's machine, which runs while the node leads. */

import {
  type TrialChanged,
  type TrialHappened,
  type TrialInput,
  trialRequestPrefix,
} from '../../src/deploy/trials/machine/trial-events.ts';
import type { PayloadApplied, PayloadPublished, PublishRefused } from '../events.ts';
import { nothing, sending } from '../step.ts';
import type { SupervisorContext, SupervisorStep } from './supervisor-context.ts';

export function startTrial(): SupervisorStep {
  return sending({ do: 'spawn-service', name: 'trial' });
}

export function stopTrial(): SupervisorStep {
  return sending({ do: 'stop', id: 'trial' });
}

export function trialInput({ input, standing }: SupervisorContext): TrialInput {
  return {
    ownFingerprint: input.ownFingerprint,
    seq: standing?.version.seq ?? 0,
    trial: standing?.trial ?? null,
  };
}

/** Runs before the payload is taken into the context. A grove without a trial sends the machine nothing. */
export function tellTrial(
  { standing: before }: SupervisorContext,
  event: PayloadApplied | PayloadPublished,
): SupervisorStep {
  const { trial = null, version } = event.standing;
  if (trial === null && before?.trial === undefined) return nothing;
  const isOwn = event.type === 'payload.published';
  const changed: TrialChanged = {
    type: 'trial.changed',
    seq: version.seq,
    trial,
    actor: isOwn ? event.actor : null,
    ending: (isOwn ? event.trialEnding : undefined) ?? null,
    ...(isOwn && event.keptTrial !== undefined && { kept: event.keptTrial }),
  };
  return sending({ do: 'trial', event: changed });
}

export function passRefusal(_context: SupervisorContext, event: PublishRefused): SupervisorStep {
  if (!event.requestId.startsWith(trialRequestPrefix)) return nothing;
  return sending({ do: 'trial', event });
}

export function reportTrial(_context: SupervisorContext, { event }: TrialHappened): SupervisorStep {
  return sending({ do: 'emit', event });
}
