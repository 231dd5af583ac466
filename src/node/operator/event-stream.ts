/** One reader's stream of events: one JSON object a line, no faster than the reader reads. */

import type { GroveSystem } from '../../../actors/index.ts';
import type { EventDelivery } from '../ports/index.ts';
import type { Connection } from '../transport/types.ts';
import { whoAsked } from './who-asked.ts';

export interface EventsWanted {
  /** The stream begins with the first event after this id. */
  readonly since: string;
  /** Continue with new events after the stored ones. */
  readonly follow: boolean;
}

// i[impl events.stream]
/**
 * Opens a unidirectional stream on `connection` and sends events until the connection ends.
 * Null when the client allows no stream.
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
    // If the stream has no room, keep the line in `waiting` until the stream drains. Returning false pauses
    // the subscription until `pull` is called, and the event is not delivered again.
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
 * Encodes the line for an event, with its data beside its fixed fields. For a gap, the line says which events
 * the reader will not get.
 */
function eventLine(delivery: Exclude<EventDelivery, { kind: 'caught-up' }>): Uint8Array {
  if (delivery.kind === 'gap') return line({ type: 'gap', from: delivery.from, to: delivery.to });
  const { id, type, timestamp, actor: asked, data } = delivery.event;
  const { actor, user } = whoAsked(asked ?? null);
  const by = { ...(actor === null ? {} : { actor }), ...(user === null ? {} : { user }) };
  // Drop the fields of the data that would overwrite one of the fixed fields.
  const { id: _id, type: _type, timestamp: _timestamp, actor: _actor, user: _user, ...rest } = data;
  return line({ id, type, timestamp, ...by, ...rest });
}

function line(value: object): Uint8Array {
  return new TextEncoder().encode(`${JSON.stringify(value)}\n`);
}
