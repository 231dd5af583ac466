/**
 * Visitors of a web service: five requests a second over kept connections, without retries. Each fifth request is a POST whose
 * body and answer are both slow, so that some are open at every switch.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Agent, request } from 'node:http';
import { Agent as TlsAgent, request as tlsRequest } from 'node:https';
import { text } from 'node:stream/consumers';

const requestEveryMs = 200;
const postEvery = 5;
/** Longer than the checks after a switch, so that only the draining saves such a request. */
const uploadMs = 9_000;
const requestMsMax = 60_000;
/** A program names its release twice: from the code that it has loaded, and from a file that it reads at the end of the request. */
const wholeAnswer = /^code (\w+), file \1\n$/;

/**
 * Sends requests while `work` runs. `GET /orders/` must then list each accepted order once.
 *
 * @param {string} url
 * @param {() => Promise<unknown>} work
 * @param {{ readonly host: string, readonly ca: string }} [tls] for HTTPS: the server's address, and the authority
 */
export async function underLoad(url, work, tls) {
  const agent = tls ? new TlsAgent({ keepAlive: true, ...tls }) : new Agent({ keepAlive: true });
  /** @type {Promise<{ order: string | null, answer: string }>[]} */
  const visits = [];
  const visit = () => {
    const order = visits.length % postEvery === 1 ? randomUUID() : null;
    visits.push(send(url, agent, order).then((answer) => ({ order, answer })));
  };
  visit();
  const timer = setInterval(visit, requestEveryMs);
  await work().finally(() => clearInterval(timer));
  visit();
  const ended = await Promise.all(visits);
  const stored = (await send(`${url}orders/`, agent)).split('\n');
  agent.destroy();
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
 * @param {Agent} agent
 * @param {string | null} [order] makes it a POST
 * @returns {Promise<string>}
 */
function send(url, agent, order = null) {
  return new Promise((resolve) => {
    const method = order === null ? 'GET' : 'POST';
    const fail = (/** @type {unknown} */ cause) => resolve(`${method} failed: ${cause}`);
    const headers = { 'content-type': 'text/plain', 'content-length': order?.length ?? 0 };
    const options = { method, agent, headers, signal: AbortSignal.timeout(requestMsMax) };
    const sent = (agent instanceof TlsAgent ? tlsRequest : request)(url, options, (response) =>
      text(response).then(
        (body) => (response.statusCode === 200 ? resolve(body) : fail(response.statusCode)),
        fail,
      ),
    ).on('error', fail);
    if (order === null) sent.end();
    else {
      sent.write(order.slice(0, 1));
      setTimeout(() => sent.end(order.slice(1)), uploadMs);
    }
  });
}
