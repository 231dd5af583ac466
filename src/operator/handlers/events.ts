/** The methods `/events/…`: subscriptions to the node's events. */
import { refusalOf } from '../../protocol/index.ts';
import { implement, type Method } from '../method.ts';

export const eventsMethods = [
  // i[impl events.subscribe] i[impl events.position]
  implement('/events/subscribe', (call, { since, follow }) => {
    const start = since ?? call.control.newestEvent();
    return call.streamEvents({ since: start, follow: follow !== false })
      ? { ok: true, value: { since: start } }
      : refusalOf('follows-events');
  }),
] satisfies Method[];
