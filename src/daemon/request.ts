/**
 * `node.request`: a program's call of an operator method. The call goes to the operator server as JSON, like
 * a command's.
 */
import { storeFailureDetail } from '../../actors/index.ts';
import { refuseMisshapen, text } from '../library/plain-shape.ts';
import {
  keepingEveryValue,
  type OperatorError,
  type OperatorServer,
  unlessAborted,
} from '../node/operator/index.ts';
import { errorText, refuse } from '../node/protocol/index.ts';
import type { Refusal, RequestActor } from '../node/protocol/types.ts';
import type { RequestOptions, RequestWith } from './methods/index.ts';
import type { OpenParts } from './open-parts.ts';

/**
 * A cancelled request has the codes of a client: `unreachable` if it never began, and `lost` if the node may
 * have acted.
 */
type Cancelled = Omit<Refusal, 'code'> & { readonly code: 'unreachable' | 'lost' };

export type NodeRequest = RequestWith<Refusal, Cancelled>;

/** The methods that need a connection, and what a program uses in their place. */
const alternatives = new Map([
  ['/events/subscribe', '`node.control.subscribe` or `node.watch`'],
  ['/server/feed', 'the option `inspect` or `inspector`'],
]);

export function requestOf(operators: OperatorServer, opened: OpenParts): NodeRequest {
  return (async (method: string, params?: object, options?: RequestOptions) => {
    // Another node may have the directory by now.
    if (opened.isClosed) return refuse('requirements_invalid', 'this node is closed: call `startNode` again');
    if (alternatives.has(method))
      return refuse('requirements_invalid', `${method} needs a connection: use ${alternatives.get(method)}`);
    if (options?.signal !== undefined && !(options.signal instanceof AbortSignal))
      return refuse('invalid_request', 'signal is no AbortSignal');
    try {
      const bytes = Buffer.from(JSON.stringify({ method, params }, keepingEveryValue));
      const answer = () =>
        operators
          .answer(bytes, authorOf(options))
          .catch((error) => refuse('internal', storeFailureDetail(error)));
      return unlessAborted(options?.signal, 'lost', answer).catch(({ code, message }: OperatorError) => ({
        ok: false,
        reason: { code, message },
      }));
    } catch (error) {
      return refuse('invalid_request', `the request is not JSON: ${errorText(error)}`);
    }
  }) as NodeRequest;
}

/**
 * Completes an author that is missing or partial, because readers of the history take its texts for granted.
 */
function authorOf(options: RequestOptions | undefined): RequestActor {
  const { signal: _signal, ...actor } = Object(options);
  if (refuseMisshapen(actorShape, actor, 'actor') === null) return actor;
  const { kind, id = options, display = id } = Object(options);
  const or = (given: unknown, other: string) =>
    ['string', 'number'].includes(typeof given) ? `${given}` : other;
  return { kind: or(kind, 'program'), id: or(id, 'program'), display: or(display, 'a program') };
}

const actorShape = { kind: text, id: text, display: text, 'session?': text, 'user?': text };
