/**
 * The client of the operator interface, used by the command line, the page's server, the demo and the tests.
 */

import type { LinkClosed } from '../ports/transport.ts';
import {
  closeCodes,
  guardCodes,
  isObject,
  longestArrivalMs,
  printable,
  refusalOf,
  refuse,
} from '../protocol/index.ts';
import type { Json, Refusal, RequestActor, Result } from '../protocol/types.ts';
import { commandTimeouts } from '../transport/index.ts';
import type { Connection, Endpoint, Stream } from '../transport/types.ts';
import { operatorAlpn } from './alpn.ts';
import { Body } from './body.ts';
import { isErrorCode } from './errors.ts';
import { acceptFor, packRequest, unpackBody } from './gzip.ts';
import { operatorLimits } from './limits.ts';
import { LineReader, type RawEventLine } from './line-reader.ts';
import { LineStream } from './line-stream.ts';
import { closedError, dialError, OperatorError, unlessAborted } from './operator-error.ts';
import { backgroundTimers, type Timers } from './timers.ts';

export interface OperatorClient {
  /** The node's fingerprint, proved by the handshake. */
  readonly fingerprint: string;
  readonly address: string;
  /** The release of Grove that the node runs. Null until a successful answer has reported it. */
  release(): string | null;
  /**
   * Sends one request. If the node answers with an `error`, returns a failed result with that error as its
   * `reason`. Throws `OperatorError` when there is no answer at all.
   */
  request(
    method: string,
    params?: { readonly [key: string]: Json },
    actor?: RequestActor,
    signal?: AbortSignal,
  ): Promise<Result<Json, Refusal>>;
  /**
   * Delivers the events after the id `since` in order, until `close` is called or the connection ends. If
   * `since` is null, only new events are delivered. With `follow: false`, only stored events are delivered.
   * `onEvent` gets each line of the stream unchanged, including the `gap` lines that mark missing events. A
   * connection can have one subscription at a time.
   */
  subscribe(
    since: string | null,
    onEvent: (event: RawEventLine) => void,
    options?: { readonly follow?: boolean },
  ): Promise<Result<EventSubscription, Refusal>>;
  /** Opens the stream of live updates (the feed) for one inspector page. Throws as `request` does. */
  openFeed(): Promise<Result<LineStream, Refusal>>;
  /** Resolves with the reason when the connection has closed. */
  readonly closed: Promise<OperatorError>;
  close(): void;
}

export interface EventSubscription {
  /**
   * The subscription delivers the events after this id. If the connection is lost before the first event
   * arrives, the reader can subscribe again from this id.
   */
  readonly since: string;
  /** Resolves after the subscription has delivered its last event. */
  readonly ended: Promise<void>;
  close(): void;
}

export interface ConnectOptions {
  readonly endpoint: Endpoint;
  readonly address: string;
  /** The fingerprint of the node that must answer. */
  readonly fingerprint: string;
  /** The protocol to ask for. The default is the operator interface. */
  readonly alpn?: string;
  readonly connectTimeoutMs?: number | undefined;
  /** How long the client waits for the answer to one request. */
  readonly answerTimeoutMs?: number;
  readonly timers?: Timers;
  /** The name of the system user who sends the requests. Set it only for a node on the same machine. */
  readonly user?: string;
  /**
   * If true, and the node's release is too old, the client throws `node_too_old` before it sends any request
   * that could change something.
   */
  readonly refusesOld?: boolean;
}

/**
 * Options for connecting without checking the node's fingerprint. That is safe only if the request is
 * encrypted for its real recipient, and the answer is signed.
 */
type ConnectToAnyOptions = Omit<ConnectOptions, 'fingerprint'> & { readonly fingerprint: null };
type Connected = Omit<ConnectOptions, 'fingerprint'>;

/**
 * How long the client waits for an answer by default. A join tries several addresses, and may take this long.
 */
const answerTimeoutMsDefault = 90_000;
/**
 * Before its first request, the client normally pings the node to check that its release is not too old.
 * These methods, with which most commands begin, need no ping: they change nothing, and their own answers
 * report the release.
 */
const firstReads = [
  '/server/ping',
  '/server/status',
  '/grove/status',
  '/grove/rollout',
  '/grove/params',
  '/grove/members',
];

/**
 * Connects over an endpoint that the caller owns. Throws `OperatorError`. A successful connection does not
 * yet prove that the node accepts the client's key; only the answer to a request does.
 */
export function connectOver(options: ConnectOptions | ConnectToAnyOptions): Promise<OperatorClient> {
  const { endpoint, address, fingerprint } = options;
  return new Promise((resolve, reject) => {
    endpoint.dial(
      {
        alpn: options.alpn ?? operatorAlpn,
        address,
        fingerprint,
        ...commandTimeouts(options.connectTimeoutMs),
      },
      {
        connected: (connection) => resolve(clientOn(connection, options)),
        failed: (failure) => reject(dialError(address, failure)),
      },
    );
  });
}

function clientOn(connection: Connection, options: Connected): OperatorClient {
  let reader: LineReader | null = null;
  let over: OperatorError | null = null;
  /**
   * While a feed is being opened, this callback receives the feed's stream, or null if the connection closes
   * first.
   */
  let takeFeed: ((feed: LineStream | null) => void) | null = null;
  let openingFeed: Promise<unknown> = Promise.resolve();
  const closed = new Promise<OperatorError>((resolve) => {
    connection.onClosed((end: LinkClosed) => {
      over = closedError(options.address, end);
      reader?.end();
      takeFeed?.(null);
      resolve(over);
    });
  });
  // Accept the node's streams from the start, because events may arrive before the answer to the subscription
  // has been read.
  connection.onStream((stream) => {
    if (stream.kind === 'unidirectional' && reader !== null) reader.attach(stream);
    else if (stream.kind === 'bidirectional' && takeFeed !== null) takeFeed(new LineStream(stream));
    else stream.reset(closeCodes.ok);
  });
  let isAccepted = options.refusesOld !== true;
  let readsGzip = false;
  let nodeRelease: string | null = null;
  const judgeNode = (release: string | null, acceptsGzip: boolean): void => {
    readsGzip ||= acceptsGzip;
    nodeRelease = release;
    if (!isAccepted && isTooOld(release)) throw tooOld(options.address, release);
    isAccepted = true;
  };
  const whyOver = () => over ?? closed;
  const send = async (envelope: Parameters<typeof requestOn>[1], signal?: AbortSignal) =>
    parseAnswer(await requestOn(connection, envelope, { ...options, whyOver, readsGzip, signal }), judgeNode);
  const ping = () => send({ method: '/server/ping', params: {} });
  const request: OperatorClient['request'] = async (method, params = {}, actor, signal) => {
    if (!isAccepted && !firstReads.includes(method)) {
      const pinged = await ping();
      if (!pinged.ok) return pinged;
    }
    const envelope = { method, actor, user: options.user, accept: acceptFor(method), params };
    const answer = await send(envelope, signal);
    // The client has to check that the node's release is not too old, but only a successful answer names the
    // release. If the check has not happened yet, the node has refused this request, perhaps because it is
    // too old. A ping gets the release, and throws in that case.
    if (!isAccepted) await ping();
    const withKnownGuards = answer.ok ? null : withoutNewerGuard(params, answer.reason.details?.field);
    return withKnownGuards === null ? answer : request(method, withKnownGuards, actor, signal);
  };
  async function openFeed(): Promise<Result<LineStream, Refusal>> {
    const arriving = new Promise<LineStream | null>((resolve) => {
      takeFeed = resolve;
    });
    try {
      const answer = await request('/server/feed');
      if (!answer.ok) return answer;
      const feed = await arriving;
      if (feed === null) throw await closed;
      return { ok: true, value: feed };
    } finally {
      takeFeed = null;
    }
  }
  return {
    // Open feeds (the live updates for inspector pages) one at a time. The node opens a new stream for each
    // feed. With several requests pending, the client could not tell which stream belongs to which request.
    openFeed: () => {
      const opened = openingFeed.then(openFeed, openFeed);
      openingFeed = opened;
      return opened;
    },
    fingerprint: connection.fingerprint,
    address: options.address,
    release: () => nodeRelease,
    closed,
    request,
    subscribe: async (since, onEvent, { follow } = {}) => {
      if (reader !== null && !reader.over) {
        return refusalOf('follows-events');
      }
      const lines = new LineReader(onEvent);
      reader = lines;
      const answer = await request('/events/subscribe', {
        ...(since === null ? {} : { since }),
        ...(follow === false ? { follow } : {}),
      });
      if (!answer.ok) {
        lines.end();
        return answer;
      }
      return {
        ok: true,
        value: {
          since: (answer.value as { readonly since: string }).since,
          ended: lines.ended,
          close: () => lines.end(),
        },
      };
    },
    close: () => connection.close(closeCodes.ok, ''),
  };
}

// i[impl guards.older-node]
/**
 * An older node refuses a request whose `accept` names a guard from a later release. Such a node does not
 * have that guard, so there is nothing to lift. This function returns the parameters without that guard's
 * code, so that the request can be repeated. It returns null for any other refusal, for example of a mistyped
 * guard code.
 */
function withoutNewerGuard(params: Json, refusedField: Json | undefined): { [key: string]: Json } | null {
  if (!isObject(params) || !Array.isArray(params.accept)) return null;
  const { accept, ...others } = params;
  const isKnown = (code: Json | undefined) => guardCodes.some((known) => known === code);
  // An older node may refuse the whole field `accept`, because in that node's release the method has no
  // guards.
  if (refusedField === 'accept' && accept.every(isKnown)) return others;
  const code = accept.find((_code, index) => refusedField === `accept.${index}`);
  return isKnown(code) ? { ...others, accept: accept.filter((other) => other !== code) } : null;
}

/**
 * Whether a node's release is too old for this client. A leader that old would publish changes that the
 * guards of this release refuse.
 */
function isTooOld(release: string | null): boolean {
  const [major, minor = 0] = (release ?? '0').split('.').map(Number);
  return major === 0 && minor < 16;
}

function tooOld(address: string, release: string | null): OperatorError {
  const runs = release === null ? 'a Grove before 0.11.0' : `Grove ${printable(release, 32)}`;
  return new OperatorError(
    'node_too_old',
    `the node at ${address} runs ${runs}, which is too old for this seedling-ctl, and nothing was changed: upgrade the node to 0.16.0, or use the seedling-ctl of its own release`,
  );
}

interface Sending extends Connected {
  /**
   * Returns the error with which the connection closed. If the connection has not closed yet, returns a
   * promise of that error.
   */
  whyOver(): OperatorError | Promise<OperatorError>;
  readonly readsGzip: boolean;
  readonly signal: AbortSignal | undefined;
}

// i[impl client.lost]
async function requestOn(
  connection: Connection,
  request: { readonly method: string; readonly params: unknown },
  options: Sending,
): Promise<Uint8Array> {
  // Allow a join more time, because the node answers only when it has received the grove's payload. That
  // takes minutes on a slow line.
  const slowMs = request.method === '/grove/join' ? longestArrivalMs : 0;
  const deadlineMs = options.answerTimeoutMs ?? answerTimeoutMsDefault + slowMs;
  const timers = options.timers ?? backgroundTimers;
  const stream =
    connection.openStream('bidirectional') ?? (await laterStream(connection, deadlineMs, options));
  const body = new Body(stream, {
    bytesMax: operatorLimits.answerBytesMax,
    deadlineMs,
    timers,
  });
  const text = new TextEncoder().encode(JSON.stringify(request));
  const send = () => {
    void body.send(options.readsGzip ? packRequest(request.method, text) : text, deadlineMs);
    return body.received;
  };
  const received = await unlessAborted(options.signal, 'lost', send).catch((error: unknown) => {
    stream.reset(closeCodes.ok);
    throw error;
  });
  if (received.ok) return received.value;
  if (received.reason === 'aborted') throw await lateReason(options);
  stream.reset(closeCodes.ok);
  const problem = received.reason === 'too_large' ? 'is too large' : `did not come within ${deadlineMs} ms`;
  throw new OperatorError('lost', `the answer ${problem}`);
}

const streamPollMs = 10;

/**
 * Waits until another stream can be opened, because a burst of requests can reach the node's stream limit. A
 * failure here is never reported as `lost`. That code means that the node may have carried out the request,
 * and this request has not been sent yet.
 */
async function laterStream(connection: Connection, deadlineMs: number, options: Sending): Promise<Stream> {
  const { timers = backgroundTimers, signal } = options;
  const pause = () => new Promise<void>((later) => timers.setTimeout(later, streamPollMs));
  for (let waitedMs = 0; waitedMs < deadlineMs; waitedMs += streamPollMs) {
    const over = options.whyOver();
    if (over instanceof OperatorError)
      throw over.failure === 'lost' ? new OperatorError('unreachable', over.message) : over;
    await unlessAborted(signal, 'unreachable', pause);
    const stream = connection.openStream('bidirectional');
    if (stream !== null) return stream;
  }
  throw new OperatorError('unreachable', `${options.address} took no further request for ${deadlineMs} ms`);
}

const lateReasonMs = 1_000;

async function lateReason(options: Sending): Promise<OperatorError> {
  const timers = options.timers ?? backgroundTimers;
  const { promise: unexplained, resolve } = Promise.withResolvers<OperatorError>();
  const giveUp = () =>
    resolve(new OperatorError('lost', `${options.address} ended the request without an answer`));
  const timer = timers.setTimeout(giveUp, lateReasonMs);
  const reason = await Promise.race([options.whyOver(), unexplained]);
  timers.clearTimeout(timer);
  return reason;
}

// i[impl client.answers]
/**
 * Parses an answer, and checks its form even though the node is authenticated. If the answer is a success,
 * calls `onResult` with the node's release and with whether the node accepts gzip.
 */
export function parseAnswer(
  bytes: Uint8Array,
  onResult?: (release: string | null, acceptsGzip: boolean) => void,
): Result<Json, Refusal> {
  const bad = (): OperatorError =>
    new OperatorError('bad_answer', 'the node answered with something else than an answer');
  let answer: Json;
  try {
    const plain = unpackBody(bytes, operatorLimits.answerBytesMax);
    answer = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(plain));
  } catch (cause) {
    throw new OperatorError('bad_answer', 'the node answered with something else than JSON', { cause });
  }
  if (!isObject(answer)) throw bad();
  const { result, release, accept, error } = answer;
  if (result !== undefined) {
    onResult?.(typeof release === 'string' ? release : null, accept === 'gzip');
    return { ok: true, value: result };
  }
  if (!isObject(error)) throw bad();
  const { code, message, details } = error;
  if (typeof code !== 'string' || !isErrorCode(code) || typeof message !== 'string') throw bad();
  return refuse(code, message, isObject(details) ? details : undefined);
}
