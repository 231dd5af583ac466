/**
 * The errors that a client throws when it cannot get an answer from a node. If the node answers with the
 * field `error`, that is a refusal, and is returned instead of thrown.
 */
import { addAbortListener } from 'node:events';
import type { DialFailure, LinkClosed } from '../ports/transport.ts';
import { closeCodes, printable } from '../protocol/index.ts';

export const operatorFailures = [
  'unreachable',
  'unauthorized',
  'wrong_fingerprint',
  'unknown_host',
  'local_files',
  'lost',
  'node_too_old',
  'bad_answer',
] as const;

export type OperatorFailure = (typeof operatorFailures)[number];

export class OperatorError extends Error {
  readonly failure: OperatorFailure;

  constructor(failure: OperatorFailure, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'OperatorError';
    this.failure = failure;
  }

  /** An alias of `failure`, because programs expect an error to have a `code`. */
  get code(): OperatorFailure {
    return this.failure;
  }
}

/**
 * Waits for `work`, but throws the given failure as soon as the signal aborts. If the signal has already
 * aborted, `work` is not called.
 */
export async function unlessAborted<Value>(
  signal: AbortSignal | undefined,
  failure: 'unreachable' | 'lost',
  work: () => Promise<Value>,
): Promise<Value> {
  if (signal === undefined) return work();
  const errorOf = (code: typeof failure) => {
    const when = code === 'lost' ? 'after' : 'before';
    return new OperatorError(code, `the request was cancelled ${when} it was sent`, { cause: signal.reason });
  };
  if (signal.aborted) throw errorOf('unreachable');
  const { promise, reject } = Promise.withResolvers<never>();
  using _listener = addAbortListener(signal, () => reject(errorOf(failure)));
  return await Promise.race([work(), promise]);
}

/** A node answered at the address, but does not offer the protocol that was asked for. */
export class NotOfferedError extends OperatorError {}

/** The node has dialled an address that turned out to be its own. */
export class OwnAddressError extends OperatorError {}

const detailCharactersMax = 256;

export function dialError(address: string, failure: DialFailure): OperatorError {
  if (failure.isOwnAddress) return new OwnAddressError('wrong_fingerprint', failure.detail);
  const detail = printable(failure.detail, detailCharactersMax);
  if (failure.kind === 'wrong_fingerprint') {
    return new OperatorError('wrong_fingerprint', `${address} is not the node that was expected: ${detail}`);
  }
  if (failure.code === closeCodes.unauthorised) return unauthorised(address);
  const message = `no answer from ${address}: ${detail}`;
  return failure.isNotOffered
    ? new NotOfferedError('unreachable', message)
    : new OperatorError('unreachable', message);
}

export function closedError(address: string, end: LinkClosed): OperatorError {
  if (end.by === 'peer' && end.code === closeCodes.unauthorised) return unauthorised(address);
  if (end.by === 'peer' && end.code === closeCodes.busy) {
    return new OperatorError(
      'unreachable',
      `${address} has as many operator connections as it allows: try again later`,
    );
  }
  const detail = printable(end.reason, detailCharactersMax);
  return new OperatorError('lost', `the connection to ${address} ended${detail === '' ? '' : `: ${detail}`}`);
}

function unauthorised(address: string): OperatorError {
  return new OperatorError('unauthorized', `the node at ${address} does not accept this key`);
}
