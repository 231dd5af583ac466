/** The one request that a notifier makes. */

/** Null: the receiver has answered with a 2xx. Otherwise the cause of the failure, which has nothing of the URL. Never rejects. */
export type PostMessage = (url: string, text: string, signal: AbortSignal) => Promise<string | null>;

// i[impl notify.post]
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

/** Node's `request` follows no redirect, and sends a user and a password in the URL as basic authentication, which `fetch` refuses. */
async function statusOf(url: URL, body: string, signal: AbortSignal): Promise<number> {
  // Loaded at first use, because most nodes never send a message.
  const { request } = url.protocol === 'https:' ? await import('node:https') : await import('node:http');
  const headers = { 'content-type': 'application/json', 'user-agent': 'grove' };
  return new Promise((resolve, reject) => {
    // Node's shared agent may use a proxy.
    request(url, { method: 'POST', headers, agent: false, signal })
      .on('response', (response) => {
        resolve(response.statusCode ?? 0);
        response.destroy();
      })
      .on('error', reject)
      .end(body);
  });
}
