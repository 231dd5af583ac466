/**
 * A TCP connection through an HTTP proxy, by `CONNECT` (RFC 9110, section 9.3.6). The proxy sees only
 * encrypted traffic, because TLS runs end to end and the two nodes check each other's keys.
 */
import { createConnection, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { byName, errorCode } from '../../../support/files/index.ts';
import { formatHostPort, parseAddress, parseNamedAddress, printable } from '../../protocol/index.ts';

export interface HostPort {
  /** A name, or an IP address without brackets. */
  readonly host: string;
  readonly port: number;
}

export interface HttpProxy extends HostPort {
  /** `user:password`, for Basic authentication (RFC 7617). */
  readonly credentials?: string;
}

/** The tunnel through the proxy could not be opened. The message says what the operator can do. */
export class ProxyError extends Error {
  override readonly name = 'ProxyError';
}

export const proxyRule = 'must be http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, without a path';

const answerBytesMax = 16_384;
const statusCharactersMax = 80;
const endOfHeaders = '\r\n\r\n';

/**
 * Parses `http://[USER:PASSWORD@]HOST:PORT`, and returns null for anything else. Percent escapes are decoded.
 * People also paste passwords without escaping them, so a password may contain `@`, and ends at the last `@`.
 */
export function parseProxy(text: string): HttpProxy | null {
  const [, user, password = '', authority = ''] =
    /^http:\/\/(?:([^:/]+)(?::(.*))?@)?([^/@]+)\/?$/i.exec(text) ?? [];
  const proxy = parseHostPort(authority);
  return proxy === null || user === undefined
    ? proxy
    : { ...proxy, credentials: decodePercent(`${user}:${password}`) };
}

/** Decodes percent escapes. A `%` without two hex digits after it is kept unchanged. */
export function decodePercent(text: string): string {
  return text.replace(/(?:%[0-9a-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());
}

/**
 * Parses `ip:port`, `[ip]:port` or `name:port`. Returns null for anything else, and for an IP address that
 * cannot be dialled, such as a multicast address or `0.0.0.0`.
 */
export function parseHostPort(text: string): HostPort | null {
  const named = parseNamedAddress(text);
  if (named !== null) return { host: named.name, port: named.port };
  const address = parseAddress(text);
  const isOneHost = address?.kind === 'unicast' || address?.kind === 'loopback';
  return isOneHost ? { host: address.ip, port: address.port } : null;
}

/**
 * A tunnel through an HTTP proxy. Writes wait until the proxy has accepted the `CONNECT`, and any failure
 * before that is a `ProxyError`. The dial's time-out bounds the wait.
 */
export class ProxyTunnel extends Duplex {
  readonly #socket: Socket;
  readonly #proxy: string;
  readonly #to: string;
  readonly #hasCredentials: boolean;
  readonly #lookUp = new AbortController();
  /** The proxy's answer so far; null once the tunnel is open. */
  #answer: Buffer | null = Buffer.alloc(0);
  /**
   * The offset in `#answer` at which the next HTTP response begins. It is above 0 after an interim response.
   */
  #headAt = 0;

  constructor({ credentials, ...proxy }: HttpProxy, to: HostPort) {
    super();
    this.#hasCredentials = credentials !== undefined;
    this.#proxy = formatHostPort(proxy.host, proxy.port);
    this.#to = formatHostPort(to.host, to.port);
    this.cork();
    const socket = createConnection({ ...proxy, noDelay: true, ...byName(proxy.host, this.#lookUp.signal) });
    this.#socket = socket;
    const head = [`CONNECT ${this.#to} HTTP/1.1`, `Host: ${this.#to}`];
    if (credentials !== undefined)
      head.push(`Proxy-Authorization: Basic ${Buffer.from(credentials).toString('base64')}`);
    socket.write(`${head.join('\r\n')}${endOfHeaders}`);
    socket.on('data', (bytes: Buffer) => this.#arrived(bytes));
    socket.on('end', () => {
      if (this.#answer === null) this.push(null);
      else this.#fail('closed the connection without an answer: check that it is an HTTP proxy');
    });
    socket.on('error', (error) => {
      if (this.#answer === null) this.destroy(error);
      else this.#fail(`cannot be reached (${errorCode(error)}): check the option proxy`);
    });
  }

  get bytesRead(): number {
    return this.#socket.bytesRead;
  }

  /**
   * The explanation for a dial that times out while the proxy has not answered. Null once the tunnel is open.
   */
  get silence(): string | null {
    if (this.#answer === null) return null;
    return `the proxy ${this.#proxy} did not answer in time for ${this.#to}: check that it runs, and can reach that address`;
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(bytes: Buffer, _encoding: string, done: (error?: Error | null) => void): void {
    this.#socket.write(bytes, done);
  }

  override _final(done: () => void): void {
    this.#socket.end(done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#lookUp.abort();
    this.#socket.destroy();
    done(error);
  }

  #arrived(bytes: Buffer): void {
    if (this.#answer === null) {
      if (!this.push(bytes)) this.#socket.pause();
      return;
    }
    this.#answer = Buffer.concat([this.#answer, bytes]);
    this.#readResponse(this.#answer);
  }

  #readResponse(answer: Buffer): void {
    const end = answer.subarray(0, answerBytesMax).indexOf(endOfHeaders, this.#headAt);
    if (end === -1 && answer.length <= answerBytesMax) return;
    const head = answer.toString('latin1', this.#headAt, end);
    const [, code, words = ''] = /^HTTP\/1\.[01] (\d{3})([^\r\n]*)/.exec(head) ?? [];
    if (end === -1 || code === undefined) this.#fail('does not answer in HTTP: check the option proxy');
    else if (code.startsWith('1')) {
      // Skip an interim response, such as `100 Continue`. The final one follows (RFC 9110, section 15.2).
      this.#headAt = end + endOfHeaders.length;
      this.#readResponse(answer);
    } else if (!code.startsWith('2'))
      this.#fail(
        `answered ${code}${printable(words, statusCharactersMax)} for ${this.#to}: ${adviceOn(code, this.#hasCredentials)}`,
      );
    else {
      this.#answer = null;
      this.uncork();
      const rest = answer.subarray(end + endOfHeaders.length);
      if (rest.length > 0) this.#arrived(rest);
    }
  }

  #fail(what: string): void {
    this.destroy(new ProxyError(`the proxy ${this.#proxy} ${what}`));
  }
}

function adviceOn(code: string, hasCredentials: boolean): string {
  if (code === '407' && hasCredentials)
    return 'check the user and password in the option proxy, and that the proxy takes Basic authentication';
  if (code === '407') return 'it wants a password: set proxy to http://USER:PASSWORD@HOST:PORT';
  if (code.startsWith('5')) return 'check that the proxy can reach that address';
  return 'it has to allow CONNECT to that port, or the member can also listen on port 443';
}
