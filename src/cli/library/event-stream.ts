/** `client.events`: a node's events as an asynchronous iterator. A connection has one subscription, so each stream dials its own. */
import { Readable } from 'node:stream';
import type { SubscribedEvent } from '../../daemon/methods/index.ts';
import { followEvents } from '../../operator/index.ts';
import type { Json } from '../../protocol/index.ts';
import type { Dial } from './dial-target.ts';

/** Stands for the events between two ids that the reader does not get. */
type Gap = { readonly type: 'gap'; readonly from: string; readonly to: string };
type Stamped = { readonly timestamp: string; readonly user?: string };

/** `events({ since: id })` goes on after an event, and also after a gap. */
export type EventLine = ((SubscribedEvent & Stamped) | Gap) & {
  readonly id: string;
  readonly [field: string]: Json;
};

/** Resolves when the connection is closed, and rejects if the stream does not begin. An error after `begin` is also thrown to the reader of the events. */
export async function streamEvents(
  dial: Dial,
  since: string | null,
  ended: AbortSignal,
  begin: (events: AsyncIterable<EventLine>) => void,
): Promise<void> {
  const left = new AbortController();
  const signal = AbortSignal.any([left.signal, ended]);
  const stream = new Readable({ objectMode: true, read() {} });
  let client = await dial();
  try {
    const refused = await followEvents(client, {
      since,
      follow: true,
      waitMs: Infinity,
      signal,
      async reconnect() {
        await client.dispose();
        client = await dial();
        return client;
      },
      onEvent: (event) => stream.push(event.type === 'gap' ? { ...event, id: event.to } : event),
      onSubscribed: () => begin(iteratorOf(stream, left)),
    });
    if (refused !== null) throw Object.assign(new Error(), refused.reason);
    stream.push(null);
  } catch (error) {
    // Without a listener, the error would end a program that has not begun to read. A reader still gets it.
    stream.once('error', () => {}).destroy(error as Error);
    throw error;
  } finally {
    await client.dispose();
  }
}

/** The `return` of a stream's own iterator waits behind a pending `next`, which only an event would end. */
function iteratorOf(stream: Readable, left: AbortController): AsyncIterable<EventLine> {
  stream.once('close', () => left.abort());
  return {
    [Symbol.asyncIterator]() {
      const lines = stream[Symbol.asyncIterator]();
      return {
        next: () => lines.next(),
        async return() {
          left.abort();
          await lines.return?.();
          return { done: true, value: undefined };
        },
      };
    },
  };
}
