/** Reads and checks the requests that a page sends over its feed. */
import * as z from 'zod';
import { parseStrictJson } from '../../protocol/index.ts';
import { type FeedRequest, watchedActorsMax } from '../contract.ts';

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

/** Null for anything else. */
export function parseFeedRequest(bytes: Uint8Array): FeedRequest | null {
  const json = parseStrictJson(bytes);
  if (!json.ok) return null;
  const request = schema.safeParse(json.value);
  return request.success ? request.data : null;
}
