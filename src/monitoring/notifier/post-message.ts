/** The one request that a notifier makes. */

import { decodePercent } from '../../node/transport/index.ts';
import { byName } from '../../support/files/index.ts';

/**
 * Null: the receiver has answered with a 2xx. Otherwise the cause of the failure, which has nothing of the
 * URL. Never rejects.
 */
type PostMessage = (url: string, text: string, signal: AbortSignal) => Promise<string | null>;

export const postMessage: PostMessage = async (url, text, signal) => {
  try {
    const status = await statusOf(new URL(url), JSON.stringify({ text }), signal);
    if (status >= 200 && status < 300) return null;
    return `status ${status}${status >= 300 && status < 400 ? ', and a redirect is not followed' : ''}`;
  } catch (error) {
    // The message of an error may quote the URL.
    return (error as NodeJS.ErrnoException).code ?? 'the request failed';
  }
};

/** Node's `request` follows no redirect, and unlike `fetch` it takes a look-up of our own. */
function statusOf(url: URL, body: string, signal: AbortSignal): Promise<number> {
  // Loaded at first use, because most nodes never send a message. An `import` would also load the library
  // behind `fetch`.
  const { request } =
    url.protocol === 'https:'
      ? process.getBuiltinModule('node:https')
      : process.getBuiltinModule('node:http');
  const headers = { 'content-type': 'application/json', 'user-agent': 'grove' };
  const auth = url.username + url.password === '' ? null : decodePercent(`${url.username}:${url.password}`);
  // Node would decode these itself, and throw at a bare `%`.
  const address = Object.assign(new URL(url), { username: '', password: '' });
  return new Promise((resolve, reject) => {
    // Node's shared agent may use a proxy.
    request(address, { method: 'POST', headers, auth, agent: false, signal, ...byName(url.hostname, signal) })
      .on('response', (response) => {
        resolve(response.statusCode ?? 0);
        response.destroy();
      })
      .on('error', reject)
      .end(body);
  });
}
