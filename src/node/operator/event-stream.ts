/**
 * Streams a node's events to one client, as one JSON object per line. A slow client slows the stream down
 * (backpressure).
 */

import type { GroveSystem } from '../../../actors/index.ts';
import type { EventDelivery } from '../ports/index.ts';
import type { Connection } from '../transport/types.ts';
import { whoAsked } from './who-asked.ts';

export interface EventsWanted {
  /** The stream begins with the first event after this id. */
  readonly since: string;
  /** If true, the stream continues with new events after it has sent the stored ones. */
  readonly follow: boolean;
}

// i[impl events.stream]
/**
 * Opens a unidirectional stream on `connection` and sends events until the connection ends. Returns null if
 * the client does not allow another stream.
 */
export function streamEvents(
  connection: Connection,
  events: GroveSystem['events'],
  wanted: EventsWanted,
  ended: () => void,
): { close(): void } | null {
  const stream = connection.openStream('unidirectional');
  if (stream === null) return null;
  let waiting: Uint8Array | null = null;
  let closed = false;
  let subscription: { pull(): void; close(): void } | null = null;
  const close = (): void => {
    if (closed) return;
    closed = true;
    subscription?.close();
    ended();
  };
  const finish = (): void => {
    if (!closed) stream.end();
    close();
  };
  stream.open({
    data: () => {},
    end: () => {},
    drain: () => {
      if (waiting !== null && !stream.write(waiting)) return;
      waiting = null;
      if (!closed) subscription?.pull();
    },
    aborted: close,
  });
  subscription = events.subscribe(wanted.since, (delivery) => {
    if (closed) return false;
    // i[impl events.kept]
    if (delivery.kind === 'caught-up') {
      if (!wanted.follow) finish();
      return wanted.follow;
    }
    const line = eventLine(delivery);
    // If the stream's buffer is full, keep the line in `waiting` and write it when the stream drains.
    // Returning false pauses the subscription until `pull` is called. The subscription then goes on with the
    // next event, and does not repeat this one.
    if (!stream.write(line)) waiting = line;
    return waiting === null;
  });
  // Close the subscription now if the stream already ended while `subscribe` was delivering the stored
  // events.
  if (closed) subscription.close();
  return { close: finish };
}

// i[impl events.gap]
/**
 * Encodes an event as one line of JSON. The fields of the event's `data` go at the top level, beside `id`,
 * `type` and `timestamp`. If events are missing, the line has the type `gap`, and says which events the
 * client will not get.
 */
function eventLine(delivery: Exclude<EventDelivery, { kind: 'caught-up' }>): Uint8Array {
  if (delivery.kind === 'gap') return line({ type: 'gap', from: delivery.from, to: delivery.to });
  const { id, type, timestamp, actor: asked, data } = delivery.event;
  const { actor, user } = whoAsked(asked ?? null);
  const by = { ...(actor === null ? {} : { actor }), ...(user === null ? {} : { user }) };
  // Drop any field of `data` that would overwrite one of the fields that all events have.
  const { id: _id, type: _type, timestamp: _timestamp, actor: _actor, user: _user, ...rest } = data;
  return line({ id, type, timestamp, ...by, ...rest });
}

function line(value: object): Uint8Array {
  return new TextEncoder().encode(`${JSON.stringify(value)}\n`);
}
