/**
 * `client.events`: a node's events as an asynchronous iterator. A connection has one subscription, so each
 * stream dials its own.
 */
import { Readable } from 'node:stream';
import type { SubscribedEvent } from '../../daemon/methods/index.ts';
import { followEvents } from '../../node/operator/index.ts';
import type { Json } from '../../node/protocol/index.ts';
import { type EventSource, markIn } from './event-source.ts';

/** Stands for the events between two ids that the reader does not get. */
type Gap = { readonly type: 'gap'; readonly from: string; readonly to: string };
type Stamped = { readonly timestamp: string; readonly user?: string };

/** `events({ since: id })` goes on after an event, and also after a gap. */
export type EventLine = ((SubscribedEvent & Stamped) | Gap) & {
  readonly id: string;
  readonly [field: string]: Json;
};

/**
 * Resolves when the connection is closed, and rejects if the stream does not begin. An error after `begin` is
 * also thrown to the reader of the events.
 *
 * Each node has events of its own. So when the source moves to another node, the reader gets a gap. The ids
 * of all nodes begin with the time, and the new node therefore goes on at about the moment where the former
 * one has ended.
 */
export async function readEvents(
  opened: EventSource,
  since: string | null,
  ended: AbortSignal,
  begin: (events: AsyncIterable<EventLine>) => void,
): Promise<void> {
  using source = opened;
  const left = new AbortController();
  const signal = AbortSignal.any([left.signal, ended]);
  const stream = new Readable({ objectMode: true, read() {} });
  // The reader's position has two parts: the node's own id of the last event, and the mark of that node.
  let mark = markIn(since ?? '');
  let position = since?.slice(0, since.length - mark.length) ?? null;
  const dial = async () => {
    const dialled = await source.dial(mark);
    const [from, to] = [`${position}${mark}`, `${position}${dialled.mark}`];
    if (position && from !== to) stream.push({ type: 'gap', from, to, id: to });
    mark = dialled.mark;
    return dialled.client;
  };
  let client = await dial();
  try {
    const refused = await followEvents(client, {
      since: position,
      follow: true,
      waitMs: Infinity,
      signal,
      async reconnect() {
        await client.dispose();
        client = await dial();
        return client;
      },
      onEvent(event) {
        position = `${event.type === 'gap' ? event.to : event.id}`;
        const id = `${position}${mark}`;
        stream.push({ ...event, ...(event.type === 'gap' && { from: `${event.from}${mark}`, to: id }), id });
        if (event.type === 'grove.leader-replaced') source.reconsider();
      },
      onSubscribed(after) {
        position ??= after;
        begin(iteratorOf(stream, left));
      },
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
