/** How the server answers: the headers every answer has, JSON, and refusals. */
import type { ServerResponse } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { HttpRefusal, OperatorRefusal } from './contract.ts';
import { compressedBytesMin } from './limits.ts';
import { afterBody } from './request-body.ts';

const securityHeaders: { readonly [name: string]: string } = {
  'Content-Security-Policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data: blob:",
    "connect-src 'self'",
    "font-src 'self'",
    "base-uri 'none'",
    "form-action 'self'",
    "frame-ancestors 'none'",
  ].join('; '),
  'X-Content-Type-Options': 'nosniff',
  'X-Frame-Options': 'DENY',
  'Referrer-Policy': 'no-referrer',
  'Cross-Origin-Opener-Policy': 'same-origin',
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Cache-Control': 'no-store',
};

export function setSecurityHeaders(response: ServerResponse): void {
  for (const [name, value] of Object.entries(securityHeaders)) response.setHeader(name, value);
}

export function answerJson(response: ServerResponse, status: number, value: unknown): void {
  answerWithText(response, status, `${JSON.stringify(value)}\n`, 'application/json; charset=utf-8');
}

export const compress: (content: Buffer) => Promise<Buffer> = promisify(gzip);

/** Answers with 200, compressed if the client accepts gzip and the content is large enough to gain by it. */
export async function answerCompressed(
  response: ServerResponse,
  content: Buffer,
  type: string,
  compressed = () => compress(content),
): Promise<void> {
  const accepts = /\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))/i.test(
    response.req.headers['accept-encoding'] ?? '',
  );
  const isCompressed = accepts && content.length >= compressedBytesMin && !type.startsWith('font/');
  const body = isCompressed ? await compressed() : content;
  if (isCompressed) response.setHeader('Content-Encoding', 'gzip');
  response.writeHead(200, { 'Content-Type': type, 'Content-Length': body.length, Vary: 'Accept-Encoding' });
  response.end(body);
}

export function answerWithText(response: ServerResponse, status: number, text: string, type: string): void {
  afterBody(response.req, () => {
    response.writeHead(status, { 'Content-Type': type, 'Content-Length': Buffer.byteLength(text) });
    response.end(text);
  });
}

export function refuseHttpRequest(
  response: ServerResponse,
  status: number,
  message: string,
  code = codeOf(status),
): void {
  const error: OperatorRefusal = { code, message };
  answerJson(response, status, { error } satisfies HttpRefusal);
}

function codeOf(status: number): string {
  if (status === 401 || status === 403) return 'unauthorized';
  if (status === 404) return 'not_found';
  if (status === 503) return 'server_busy';
  return status >= 500 ? 'internal' : 'invalid_request';
}
