/**
 * Visitors of a web service: five requests a second over kept connections, without retries. Each fifth
 * request is a POST whose body and answer are both slow, so that some are open at every switch. With HTTPS,
 * IPv4 and IPv6 take turns, and so do HTTP/1.1 and HTTP/2.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Agent, request } from 'node:http';
import { connect } from 'node:http2';
import { Agent as TlsAgent, request as tlsRequest } from 'node:https';
import { text } from 'node:stream/consumers';

/**
 * @typedef {object} Visitor
 * @property {string} name
 * @property {(
 *   url: string,
 *   options: { method: string, headers: import('node:http').OutgoingHttpHeaders, signal: AbortSignal },
 *   answered: (status: number | undefined, body: import('node:stream').Readable) => void,
 * ) => import('node:stream').Writable} request
 * @property {() => void} close
 */

const requestEveryMs = 200;
const postEvery = 5;
/** Longer than the checks after a switch, so that only the draining saves such a request. */
const uploadMs = 9_000;
const requestMsMax = 60_000;
/**
 * A program names its release twice: from the code that it has loaded, and from a file that it reads at the
 * end of the request.
 */
const wholeAnswer = /^code (\w+), file \1\n$/;

/**
 * Sends requests while `work` runs. `GET /orders/` must then list each accepted order once.
 *
 * @param {string} url
 * @param {() => Promise<unknown>} work
 * @param {{ readonly hosts: readonly string[], readonly ca: string }} [tls] for HTTPS: the server's
 *   addresses, and the roots
 */
export async function underLoad(url, work, tls) {
  const visitors = tls?.hosts.flatMap((host) => [
    overHttp1(new TlsAgent({ keepAlive: true, host, ca: tls.ca }), `HTTP/1.1 at ${host}`),
    overHttp2({ host, ca: tls.ca }),
  ]) ?? [overHttp1(new Agent({ keepAlive: true }))];
  /** @type {Promise<{ order: string | null, answer: string }>[]} */
  const visits = [];
  const nextVisitor = () => visitors[visits.length % visitors.length] ?? assert.fail('no address');
  const visit = () => {
    const order = visits.length % postEvery === 1 ? randomUUID() : null;
    visits.push(send(url, nextVisitor(), order).then((answer) => ({ order, answer })));
  };
  visit();
  const timer = setInterval(visit, requestEveryMs);
  await work().finally(() => clearInterval(timer));
  visit();
  const ended = await Promise.all(visits);
  const stored = (await send(`${url}orders/`, nextVisitor())).split('\n');
  for (const visitor of visitors) visitor.close();
  for (const { order, answer } of ended)
    if (order !== null && wholeAnswer.test(answer))
      assert.equal(stored.filter((line) => line === order).length, 1, 'an order is stored once');
  const answers = ended.map(({ answer }) => answer);
  return {
    sent: answers.length,
    failures: answers.filter((answer) => !wholeAnswer.test(answer)),
    /** In the order in which they first answered. */
    releases: [...new Set(answers.flatMap((answer) => wholeAnswer.exec(answer)?.[1] ?? []))],
  };
}

/**
 * The body of a good answer, or else the failure.
 *
 * @param {string} url
 * @param {Visitor} visitor
 * @param {string | null} [order] makes it a POST
 * @returns {Promise<string>}
 */
function send(url, visitor, order = null) {
  return new Promise((resolve) => {
    const method = order === null ? 'GET' : 'POST';
    const fail = (/** @type {unknown} */ cause) => resolve(`${method} of ${visitor.name} failed: ${cause}`);
    const headers = { 'content-type': 'text/plain', 'content-length': order?.length ?? 0 };
    const options = { method, headers, signal: AbortSignal.timeout(requestMsMax) };
    const sent = visitor
      .request(url, options, (status, response) =>
        text(response).then((body) => (status === 200 ? resolve(body) : fail(status)), fail),
      )
      .on('error', fail);
    if (order === null) sent.end();
    else {
      sent.write(order.slice(0, 1));
      setTimeout(() => sent.end(order.slice(1)), uploadMs);
    }
  });
}

/** @param {Agent} agent @returns {Visitor} */
function overHttp1(agent, name = 'HTTP/1.1') {
  return {
    name,
    request: (url, options, answered) =>
      (agent instanceof TlsAgent ? tlsRequest : request)(url, { ...options, agent }, (response) =>
        answered(response.statusCode, response),
      ),
    close: () => agent.destroy(),
  };
}

/**
 * Opens a new session when nginx has ended the last one. @param {{ host: string, ca: string }} tls @returns
 * {Visitor}
 */
function overHttp2(tls) {
  /** @type {import('node:http2').ClientHttp2Session | undefined} */
  let session;
  return {
    name: `HTTP/2 at ${tls.host}`,
    request(url, { method, headers, signal }, answered) {
      const { hostname, pathname } = new URL(url);
      if (session === undefined || session.closed || session.destroyed)
        // The session's streams get its error too, and report it.
        session = connect(url, { ...tls, servername: hostname }).on('error', () => {});
      const stream = session.request(
        { ':method': method, ':path': pathname, ...headers },
        { signal, endStream: method === 'GET' },
      );
      const unanswered = () => stream.emit('error', new Error(`closed with code ${stream.rstCode}`));
      return stream.on('close', unanswered).on('response', (answer) => {
        answered(answer[':status'], stream.off('close', unanswered));
      });
    },
    close: () => session?.close(),
  };
}
