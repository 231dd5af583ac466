/** Reads and checks the requests that a page sends over its feed. */
import * as z from 'zod';
import type { Clock } from '../../node/ports/index.ts';
import { parseStrictJson } from '../../node/protocol/index.ts';
import { type FeedRequest, feedCloseCodes, watchedActorsMax } from '../contract.ts';
import { feedRequestsPerSecondMax } from '../limits.ts';
import type { FeedSocket } from './feed-page.ts';

const id = z.int().nonnegative();

const schema = z.union([
  z.strictObject({
    type: z.literal('subscribe'),
    channel: z.literal('events'),
    since: z
      .string()
      .regex(/^[0-9A-Za-z_-]{0,64}$/)
      .nullable()
      .default(null),
    newest: z.boolean().default(false),
  }),
  z.strictObject({ type: z.literal('subscribe'), channel: z.enum(['machines', 'convergence']) }),
  z.strictObject({
    type: z.literal('unsubscribe'),
    channel: z.enum(['events', 'machines', 'convergence']),
  }),
  z.strictObject({
    type: z.literal('watch'),
    actors: z.array(z.string().max(64)).max(watchedActorsMax),
  }),
  z.strictObject({
    type: z.literal('query'),
    id,
    method: z.string().max(128),
    params: z.record(z.string(), z.json()).default({}),
  }),
  z.strictObject({ type: z.enum(['forget', 'refresh']), id }),
]);

/**
 * Gives the reader of one page's messages; null stands for a binary one. A malformed message, or too many,
 * close the socket.
 */
export function readRequests(
  socket: FeedSocket,
  clock: Clock,
  handle: (request: FeedRequest) => void,
): (message: Uint8Array | null) => void {
  let second = 0;
  let said = 0;
  return (message) => {
    const now = Math.floor(clock.monotonicMs() / 1_000);
    said = now === second ? said + 1 : 1;
    second = now;
    const request = message === null || said > feedRequestsPerSecondMax ? null : parseFeedRequest(message);
    if (request === null) socket.close(feedCloseCodes.badRequest, 'this is no request of the feed');
    else handle(request);
  };
}

/** Null for anything else. */
function parseFeedRequest(bytes: Uint8Array): FeedRequest | null {
  const json = parseStrictJson(bytes);
  if (!json.ok) return null;
  const request = schema.safeParse(json.value);
  return request.success ? request.data : null;
}
