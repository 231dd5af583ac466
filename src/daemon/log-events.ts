/**
 * Writes the node's events to its log, each at the level that it deserves. Events never contain values of
 * params.
 */

import type { GroveSystem } from '../../actors/index.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import type { NodeLog } from '../node/ports/index.ts';
import { shortFingerprint } from '../node/protocol/index.ts';

export function logEvents(
  events: Pick<GroveSystem['events'], 'subscribe'>,
  log: NodeLog,
  since: string,
  otherWarning: (event: { readonly type: string }) => string | null,
): void {
  events.subscribe(since, (delivery) => {
    if (delivery.kind !== 'event') return true;
    const { type, data, actor } = delivery.event;
    const fields = actor === undefined ? data : Object.assign({}, data, { actor: actor.display });
    const event = Object.assign({ type }, data);
    const summary = otherWarning(event);
    const trouble = summary === null ? troubleOf(event as GroveEvent) : warning(summary);
    if (trouble === null) log.info(fields, type);
    else log[trouble.level](Object.assign({ summary: trouble.summary }, fields), type);
    return true;
  });
}

interface Trouble {
  /** `error`: the node or the grove is in danger. `warn`: one change did not have its effect. */
  readonly level: 'warn' | 'error';
  readonly summary: string;
}

const warning = (summary: string): Trouble => ({ level: 'warn', summary });
const error = (summary: string): Trouble => ({ level: 'error', summary });

/** Null for routine events. */
function troubleOf(event: GroveEvent): Trouble | null {
  switch (event.type) {
    case 'grove.payload-rejected':
      return warning(`a version from ${shortFingerprint(event.peer_fp)} was not applied`);
    case 'grove.publish-rejected':
      return warning('a change was refused');
    case 'grove.leader-state-recovered':
      return warning(`this leader was behind its members, and took version ${event.seq} from them`);
    case 'grove.leader-replaced':
      return event.set_aside === 0 ? null : warning('another member leads, and versions were set aside');
    case 'grove.store-repaired':
      return warning('the disk had damaged the stored grove');
    case 'grove.store-degraded':
      return error('the newest version could not be stored');
    case 'grove.fork-detected':
      return error(`the leader signed two different contents as version ${event.seq}`);
    case 'grove.identity-conflict':
      return error(`two processes use the key ${shortFingerprint(event.fp)}`);
    default:
      return null;
  }
}
