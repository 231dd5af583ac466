/** The HTTP routes of the inspector's server. They never reject and never throw for input of a client. */

import { createReadStream } from 'node:fs';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { bundleName, operatorLimitsOf } from '../node/operator/index.ts';
import type { Clock } from '../node/ports/index.ts';
import { highestLimits, isCapacity, isObject, parseStrictJson, printable } from '../node/protocol/index.ts';
import type { RequestActor } from '../node/protocol/types.ts';
import { type Access, isFromHere, type Session } from './access.ts';
import type { Assets } from './assets.ts';
import { type About, contractVersion, type OperatorAnswer } from './contract.ts';
import type { InspectorLog } from './inspected-node.ts';
import { bodyBytesMax } from './limits.ts';
import { answerMonitoring, monitoringPaths } from './monitoring.ts';
import { isPageMethod, methodsHere } from './read-only.ts';
import { declaredBytes, readBody } from './request-body.ts';
import {
  answerCompressed,
  answerJson,
  answerWithText,
  refuseHttpRequest,
  setSecurityHeaders,
} from './responses.ts';
import { NodeUnreachable, PageEnded, type Subject } from './subject.ts';

interface RouteParts {
  readonly subject: Subject;
  readonly clock: Clock;
  readonly readOnly: boolean;
  readonly access: Access;
  readonly assets: Assets;
  readonly log: InspectorLog;
}

interface Call {
  readonly parts: RouteParts;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly path: string;
  readonly query: URLSearchParams;
}

export function createRoutes(parts: RouteParts): RequestListener {
  return (request, response) => {
    const [path = '/', query = ''] = (request.url ?? '/').split('?', 2);
    const call = { parts, request, response, path, query: new URLSearchParams(query) };
    serve(call).catch((error: unknown) => {
      if (error instanceof PageEnded) return refuseHttpRequest(response, 403, error.message, 'page_ended');
      if (error instanceof NodeUnreachable)
        return refuseHttpRequest(response, 502, error.message, 'unreachable');
      parts.log.error({ err: error, path: printable(path, 128) }, 'a request of the inspector failed');
      if (response.headersSent) response.destroy();
      else refuseHttpRequest(response, 500, 'the node could not do this: its log says why');
    });
  };
}

async function serve(call: Call): Promise<void> {
  const { parts, request, response, path } = call;
  setSecurityHeaders(response);
  const refusal = parts.access.judge(request);
  if (refusal !== null) return refuseHttpRequest(response, refusal.status, refusal.message);
  if (monitoringPaths.has(path)) return serveMonitoring(call);
  if (path === '/' && call.query.has('token')) return exchangeLink(call);
  if (path === '/session' && request.method === 'POST') return exchangeToken(call);
  const session = parts.access.sessionOf(request);
  if (session === null) return refuseUnknown(call);
  // An open page asks every few minutes: its session lasts as long as it is used.
  const renewed = parts.access.renew(session, request);
  if (renewed !== null) response.setHeader('Set-Cookie', renewed);
  return serveSession(call, session);
}

async function serveSession(call: Call, session: Session): Promise<void> {
  const { parts, request, response, path } = call;
  const method = request.method ?? '';
  if (path === '/api/about' && method === 'GET')
    return answerJson(response, 200, await about(parts, session));
  if (path === '/api/request' && method === 'POST') return answerRequest(call, session);
  if (path === '/api/trace' && method === 'GET') return serveTrace(call);
  if (path === '/api/debug-bundle' && method === 'GET') return serveBundle(call);
  if (path === '/session' && method === 'DELETE') {
    response.setHeader('Set-Cookie', parts.access.end(session, request));
    response.writeHead(204).end();
    return;
  }
  if (method !== 'GET' && method !== 'HEAD') {
    return refuseHttpRequest(response, 405, 'this path does not take this method');
  }
  if (await parts.assets.serve(path, response)) return;
  if (path === '/') return answerWithText(response, 503, pageMissing, 'text/plain; charset=utf-8');
  refuseHttpRequest(response, 404, 'there is nothing at this path');
}

const pageMissing = 'The page is not in this installation: run npm run build, then start the node again.\n';

async function about({ subject, readOnly, clock }: RouteParts, session: Session): Promise<About> {
  return {
    contract: contractVersion,
    ...subject.identity,
    read_only: readOnly,
    methods: methodsHere(subject.methods ?? {}, readOnly),
    actor: actorOf(session),
    ...(await subject.remote?.describe()),
    now: clock.now(),
  };
}

/** A simulation's trace as its file is: JSON lines. */
async function serveTrace({ parts, response }: Call): Promise<void> {
  const { traceFile } = parts.subject;
  if (traceFile === undefined)
    return refuseHttpRequest(response, 404, 'a node runs here, and no trace is shown');
  response.writeHead(200, { 'Content-Type': 'application/x-ndjson; charset=utf-8' });
  await pipeline(createReadStream(traceFile), response);
}

async function serveBundle({ parts, response }: Call): Promise<void> {
  const { bundle } = parts.subject;
  if (bundle === undefined) return refuseHttpRequest(response, 404, 'no node runs here: a trace is shown');
  const bytes = await bundle();
  response.writeHead(200, {
    'Content-Type': 'application/gzip',
    'Content-Length': bytes.length,
    'Content-Disposition': `attachment; filename="${bundleName(new Date(parts.clock.now()))}"`,
  });
  response.end(bytes);
}

/** Whom the audit log and the events name. */
function actorOf({ id }: Session): RequestActor {
  return { kind: 'web', id: `web-${id}`, display: 'web page', session: id };
}

async function answerRequest({ parts, request, response }: Call, session: Session): Promise<void> {
  const { answer } = parts.subject;
  if (answer === undefined) return refuseHttpRequest(response, 404, 'no node runs here: a trace is shown');
  if (!/^application\/json\s*(;|$)/i.test(request.headers['content-type'] ?? '')) {
    return refuseHttpRequest(response, 415, 'a request is JSON: its content type is application/json');
  }
  const bytesMax =
    declaredBytes(request) > bodyBytesMax ? await requestBytesMax(answer, session) : bodyBytesMax;
  const body = await readBody(request, bytesMax);
  if (body === null) return refuseBody(response, bytesMax);
  const method = textField(body, 'method');
  const { methods = {} } = parts.subject;
  const isOffered = (readOnly: boolean) => method !== null && methodsHere(methods, readOnly).includes(method);
  if (!isOffered(parts.readOnly) && isOffered(false)) {
    const message = `${method} changes the node, and this page is read-only`;
    return answerJson(response, 200, { error: { code: 'unauthorized', message } } satisfies OperatorAnswer);
  }
  if (method !== null && !isPageMethod(method)) {
    return refuseHttpRequest(response, 400, 'events come over the feed');
  }
  // A read-only page asks with the least role, because some answers show more to higher ones.
  const outcome = await answer(
    body,
    actorOf(session),
    parts.readOnly ? (methods[method ?? '']?.role ?? 'admin') : 'admin',
  );
  const answered: OperatorAnswer = outcome.ok ? { result: outcome.value } : { error: outcome.reason };
  await answerCompressed(
    response,
    Buffer.from(`${JSON.stringify(answered)}\n`),
    'application/json; charset=utf-8',
  );
}

// g[impl capacity.bounds]
/** The node may run in another process, so it is asked for its capacity. */
async function requestBytesMax(answer: NonNullable<Subject['answer']>, session: Session): Promise<number> {
  const method = '/grove/capacity';
  const room = await answer(Buffer.from(JSON.stringify({ method })), actorOf(session), 'read');
  const capacity = room.ok && isObject(room.value) ? room.value.bytes_max : null;
  return isCapacity(capacity) ? operatorLimitsOf(capacity).requestBytesMax : bodyBytesMax;
}

/**
 * The text in one field of a JSON body; null for any other body. It reads all that a node reads, or a long
 * request would pass a read-only page unseen.
 */
function textField(body: Buffer, name: string): string | null {
  const read = parseStrictJson(body, highestLimits);
  const value = read.ok && isObject(read.value) ? read.value[name] : null;
  return typeof value === 'string' ? value : null;
}

function refuseBody(response: ServerResponse, bytesMax: number): void {
  response.setHeader('Connection', 'close');
  refuseHttpRequest(response, 413, `a request is at most ${bytesMax} bytes`);
}

const tokenBodyBytesMax = 1_024;

async function exchangeToken({ parts, request, response }: Call): Promise<void> {
  const body = await readBody(request, tokenBodyBytesMax);
  if (body === null) return refuseBody(response, tokenBodyBytesMax);
  const token = textField(body, 'token');
  const cookie = token === null ? null : parts.access.signIn(token, request);
  if (cookie === null) return refuseHttpRequest(response, 401, 'this is not the token of this node');
  response.setHeader('Set-Cookie', cookie);
  response.writeHead(204).end();
}

/** The link that `seedling-ctl inspect` prints. */
function exchangeLink(call: Call): void {
  const { parts, request, response, query } = call;
  const cookie = request.method === 'GET' ? parts.access.signIn(query.get('token') ?? '', request) : null;
  if (cookie === null) {
    refuseUnknown(call);
    return;
  }
  response.setHeader('Set-Cookie', cookie);
  response.writeHead(303, { Location: '/' }).end();
}

function refuseUnknown({ request, response, path }: Call): void {
  if (path === '/' && request.method === 'GET') {
    answerWithText(response, 401, signInPage, 'text/html; charset=utf-8');
  } else {
    const message =
      'open the page with the address that `seedling-ctl page` or `seedling-ctl inspect` prints: it holds the token';
    refuseHttpRequest(response, 401, message);
  }
}

async function serveMonitoring(call: Call): Promise<void> {
  const { parts, request, response, path } = call;
  const { metrics } = parts.subject;
  if (metrics === undefined) return refuseHttpRequest(response, 404, 'no node runs in this process');
  if (!isFromHere(request) && parts.access.sessionOf(request) === null) return refuseUnknown(call);
  return answerMonitoring(metrics, path, response);
}

/** The page for a browser without a session: plain HTML that explains how to sign in. */
const signInPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>Grove: this page needs its token</title>
<h1>This page needs its token</h1>
<p>Open the whole address that <code>seedling-ctl page</code> printed.
For a node that was started with --inspect, <code>seedling-ctl inspect</code> prints the address on that node's machine.</p>
<p>The address opens a session in this browser, which lasts a day and is renewed while it is used.</p>
</html>
`;
