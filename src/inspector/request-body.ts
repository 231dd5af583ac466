/** Reads the body of a request, or discards it, within bounds. */
import type { IncomingMessage } from 'node:http';
import { discardedBytesMax } from './limits.ts';

/** Null when there are more bytes than allowed, or the sender went away. */
export function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | null> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    if (declaredBytes(request) > bytesMax) {
      resolve(null);
      return;
    }
    request.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= bytesMax) chunks.push(chunk);
      else resolve(null);
    });
    request.on('end', () => resolve(bytes > bytesMax ? null : Buffer.concat(chunks)));
    request.on('error', () => resolve(null));
    request.on('close', () => resolve(null));
  });
}

/**
 * Runs `callBack` when the rest of the request's body has arrived and was discarded; at once for a request
 * without a body. A server that answers and closes while the client still sends resets the connection, and
 * the client never reads the answer.
 */
export function afterBody(request: IncomingMessage, callBack: () => void): void {
  const { headers } = request;
  const hasBody = headers['transfer-encoding'] !== undefined || declaredBytes(request) > 0;
  if (!hasBody || request.complete || request.destroyed || declaredBytes(request) > discardedBytesMax) {
    callBack();
    return;
  }
  let bytes = 0;
  const finish = () => {
    request.off('data', count).off('end', finish).off('close', finish);
    request.resume();
    callBack();
  };
  const count = (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > discardedBytesMax) finish();
  };
  request.on('data', count).on('end', finish).on('close', finish);
}

export function declaredBytes(request: IncomingMessage): number {
  return Number(request.headers['content-length'] ?? 0);
}
