/**
 * Parses a request as strict JSON, and checks its outer fields, such as `method` and `actor`. Each method
 * checks its own `params`.
 */
import * as z from 'zod';
import { limitsOf, parseStrictJson, printable, refuse } from '../protocol/index.ts';
import type { Json, Refusal, RequestActor, Result } from '../protocol/types.ts';
import { ownWords } from './schema-words.ts';
import { actorCharactersMax, actorSchema, refuseShape, userSchema } from './schemas.ts';

export interface OperatorRequest {
  readonly method: string;
  readonly actor: RequestActor | null;
  readonly user: string | null;
  readonly accept?: 'gzip';
  readonly params: { readonly [key: string]: Json };
}

const envelopeSchema = z.strictObject({
  method: z.string().min(1).max(128),
  actor: actorSchema.optional(),
  user: userSchema.optional(),
  accept: z.literal('gzip').optional(),
  params: z.record(z.string(), z.unknown()).optional(),
});

// i[impl request.strict]
export function parseRequest(bytes: Uint8Array, capacityBytes?: number): Result<OperatorRequest, Refusal> {
  const json = parseStrictJson(bytes, limitsOf(capacityBytes));
  if (!json.ok) return refuse('invalid_request', `the request is not strict JSON: ${json.reason.message}`);
  // Copy the parsed value, because the parser's strings are slices of the request's text. Otherwise a method
  // that keeps one short string, such as a hash, would keep the whole text in memory.
  const envelope = envelopeSchema.safeParse(structuredClone(json.value), { error: ownWords });
  if (!envelope.success) return refuseShape(envelope.error, 'the request');
  const { method, actor, user, accept, params } = envelope.data;
  return {
    ok: true,
    value: {
      method,
      actor: actor === undefined ? null : printableActor(actor),
      user: user === undefined ? null : printable(user, actorCharactersMax),
      ...(accept && { accept }),
      params: (params ?? {}) as { readonly [key: string]: Json },
    },
  };
}

/**
 * Makes the fields of a request's author (`actor`) safe to print. They come from a client, and go into the
 * audit log, into events and into the node's log.
 */
function printableActor(actor: z.infer<typeof actorSchema>): RequestActor {
  const id = printable(actor.id, actorCharactersMax);
  const display = printable(actor.display, actorCharactersMax);
  const { kind, session } = actor;
  if (session === undefined) return { kind, id, display };
  return { kind, id, display, session: printable(session, actorCharactersMax) };
}

/**
 * A replacer for `JSON.stringify`. It throws for a value that JSON would drop or turn into null, such as a
 * function or NaN. Losing a value silently is dangerous: a change that loses its field `on` would apply to
 * the whole grove instead of one member or group.
 */
export function keepingEveryValue(field: string, value: unknown): unknown {
  const isLost =
    typeof value === 'number' ? !Number.isFinite(value) : ['function', 'symbol'].includes(typeof value);
  if (isLost) throw new TypeError(`${field} is no text, finite number, list or object`);
  return value;
}
