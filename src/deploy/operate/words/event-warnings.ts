/** The events of deploying that the node's log has as warnings, in words. */
import { shortFingerprint } from '../../../node/protocol/index.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';

/** Null for a routine event, and for one of the node. */
export function eventWarning(given: { readonly type: string }): string | null {
  const event = given as DeployEvent;
  switch (event.type) {
    case 'OperationFinished': {
      const { app, kind, outcome, detail } = event;
      if (outcome === 'succeeded') return null;
      const run = kind === 'install' ? kind : 'a change';
      const how = outcome === 'failed' ? 'failed' : 'was interrupted';
      return `${run} of the app ${app} ${how}${detail === null ? '' : `: ${detail}`}`;
    }
    case 'AppProbationFailed':
      return `the app ${event.app} failed its probation: ${event.reason}`;
    case 'AppUnhealthy':
      return `the app ${event.app} is unhealthy: ${event.reason}`;
    case 'grove.app-unhealthy':
      return `the app ${event.app} is unhealthy on ${shortFingerprint(event.fp)}`;
    case 'grove.param-deferred':
      return event.reason === 'operation_in_progress'
        ? null
        : `${event.app_param} of the app ${event.app} does not get the grove's value`;
    case 'grove.trial-paused':
      return `the trial of version ${event.trial} is paused, and waits for an operator`;
    case 'grove.trial-aborted':
      return `the trial of version ${event.trial} was aborted`;
    default:
      return null;
  }
}
