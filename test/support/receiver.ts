/** A chat's webhook on loopback. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';

export interface Receiver {
  /** Its path is `/hooks/hunter2`. */
  readonly url: string;
  /** Of the next answers. */
  status: number;
  readonly requests: (Pick<IncomingMessage, 'method' | 'url' | 'headers'> & { readonly body: string })[];
  /** Of the messages that it has accepted. */
  readonly texts: string[];
}

export async function startReceiver(): Promise<Receiver> {
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request;
    const body = await text(request);
    receiver.requests.push({ method, url, headers, body });
    if (receiver.status < 300) receiver.texts.push(JSON.parse(body).text);
    response.writeHead(receiver.status, { location: '/elsewhere' }).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hooks/hunter2`;
  const receiver: Receiver = { url, status: 204, requests: [], texts: [] };
  return receiver;
}
