/**
 * Who may use the page: the host a browser thinks it talks to, the site a request comes from, the token, and
 * the session that the token is exchanged for. HTTP requests and WebSockets both ask here, and nowhere else.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { parseAddress } from '../node/protocol/index.ts';
import { endedSessionsMax, renewedSessionsMax, sessionMs } from './limits.ts';

interface AccessOptions {
  readonly token: string;
  /** Of the node. It names the cookie: browsers do not keep the cookies of two nodes on one machine apart. */
  readonly fingerprint: string;
  /** Served over TLS, so addresses beyond loopback are served too. */
  readonly tls: boolean;
  /**
   * Names a browser may use for this node: those of a reverse proxy, or of the certificate. Without a port.
   */
  readonly hosts: readonly string[];
  /** Milliseconds since the epoch. */
  readonly now: () => number;
}

export interface Session {
  readonly id: string;
  /** Milliseconds since the epoch. */
  readonly endsAt: number;
}

type AccessRefusal = { readonly status: number; readonly message: string };

export interface Access {
  /**
   * Refuses requests with an unknown host or from another site, even with a valid session. Null: the request
   * is allowed.
   */
  judge(request: IncomingMessage): AccessRefusal | null;
  /** The session of a request, by its cookie or by the token as a program sends it. Null without one. */
  sessionOf(request: IncomingMessage): Session | null;
  /** Like `sessionOf`, for tools that accept only a URL: the URL may contain the token. */
  sessionOfTool(request: IncomingMessage): Session | null;
  /**
   * Exchanges the token, or an address that holds it, for the cookie of a new session. Null for any other
   * text.
   */
  signIn(pasted: string, request: IncomingMessage): string | null;
  /** The cookie that prolongs a session in its second half; null before. */
  renew(session: Session, request: IncomingMessage): string | null;
  /** The cookie that takes a session back. */
  end(session: Session, request: IncomingMessage): string;
  /** Whether the session ended without renewal, so that its open feeds must be closed. */
  isOver(session: Session): boolean;
}

export function createAccess(options: AccessOptions): Access {
  const { token, tls, now } = options;
  const hosts = new Set(options.hosts.map((name) => name.toLowerCase()));
  const sessions = new Sessions(options);
  const secured = (cookie: string, request: IncomingMessage) =>
    isOverTls(request, tls) ? `${cookie}; Secure` : cookie;
  const isToken = (text: string) => isSame(text, token);
  const endless = { id: 'token', endsAt: Number.POSITIVE_INFINITY };

  function sessionOf({ headers }: IncomingMessage): Session | null {
    const [, bearer] = /^Bearer ([A-Za-z0-9_-]{1,128})$/.exec(headers.authorization ?? '') ?? [];
    if (bearer !== undefined) return isToken(bearer) ? endless : null;
    return sessions.find(headers.cookie);
  }

  return {
    judge: (request) =>
      judgeHost(request.headers.host, tls, hosts) ?? (isNavigation(request) ? null : judgeSite(request)),
    sessionOf,
    sessionOfTool: (request) => {
      const [, query] = (request.url ?? '').split('?', 2);
      const given = new URLSearchParams(query ?? '').get('token');
      return sessionOf(request) ?? (given !== null && isToken(given) ? endless : null);
    },
    signIn: (pasted, request) => (isToken(tokenIn(pasted)) ? secured(sessions.begin(), request) : null),
    renew: (session, request) => {
      const { id, endsAt } = session;
      return endsAt - now() < sessionMs / 2 ? secured(sessions.renew(id), request) : null;
    },
    end: ({ id }, request) => secured(sessions.end(id), request),
    isOver: (session) => sessions.isOver(session),
  };
}

const loopbackNames = new Set(['localhost', '127.0.0.1', '[::1]']);

/**
 * DNS-rebinding protection: another site's name that resolves to this machine would make the page that site's
 * own.
 */
function judgeHost(host: string | undefined, tls: boolean, hosts: ReadonlySet<string>): AccessRefusal | null {
  const [, name] = /^(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(?::\d{1,5})?$/.exec(host?.toLowerCase() ?? '') ?? [];
  if (name === undefined) return { status: 400, message: 'the request names no host' };
  if (loopbackNames.has(name) || hosts.has(name)) return null;
  // Nobody can register an address as a name. Without TLS only loopback is listened on, and has the names
  // above.
  if (tls && parseAddress(`${name}:1`) !== null) return null;
  const message =
    'this node does not answer to the name in the Host header: add it with --inspect-host if it is yours';
  return { status: 403, message };
}

/**
 * Following a link to the page, from wherever it stands, changes nothing: the answer is for the person who
 * clicked.
 */
function isNavigation({ url = '/', method, headers }: IncomingMessage): boolean {
  return url.split('?', 1)[0] === '/' && method === 'GET' && headers.origin === undefined;
}

/**
 * CSRF protection: what another site's page sends names that site as its origin, or is marked by the browser.
 */
function judgeSite({ headers }: IncomingMessage): AccessRefusal | null {
  const { origin, host } = headers;
  const [, authority] = /^https?:\/\/([^/]+)$/i.exec(origin ?? '') ?? [];
  const isOwn = origin === undefined || authority?.toLowerCase() === host?.toLowerCase();
  const site = headers['sec-fetch-site'];
  if (isOwn && site !== 'cross-site' && site !== 'same-site') return null;
  return { status: 403, message: 'the request comes from another site' };
}

/** From this very machine, and not handed on by a proxy for a client elsewhere. */
export function isFromHere({ headers, socket }: IncomingMessage): boolean {
  const handedOn = ['forwarded', 'x-forwarded-for', 'x-real-ip', 'via'].some((name) => name in headers);
  return !handedOn && /^(127\.|::1$|::ffff:127\.)/.test(socket.remoteAddress ?? '');
}

/** Also true if a proxy on this machine terminates TLS. */
function isOverTls({ headers }: IncomingMessage, tls: boolean): boolean {
  return tls || headers['x-forwarded-proto'] === 'https';
}

/** The token itself, or the one in the address that `seedling-ctl inspect` prints. */
function tokenIn(pasted: string): string {
  return /[?&]token=([A-Za-z0-9_-]+)/.exec(pasted)?.[1] ?? pasted.trim();
}

/**
 * A session is a signed cookie: the node remembers none, so a restart ends none and a flood of them fills no
 * memory. Deleting the token's file and starting the node again ends them all.
 */
export class Sessions {
  readonly #options: Pick<AccessOptions, 'token' | 'fingerprint' | 'now'>;
  readonly #name: string;
  readonly #ended = new Set<string>();
  /**
   * Expiry time by session id. Renewing the cookie also extends feeds that were opened with an earlier
   * cookie.
   */
  readonly #renewed = new Map<string, number>();

  constructor(options: Pick<AccessOptions, 'token' | 'fingerprint' | 'now'>) {
    this.#options = options;
    this.#name = `grove_${options.fingerprint.slice(0, 16)}`;
  }

  begin(): string {
    return this.#cookie(randomBytes(12).toString('base64url'));
  }

  /** The session in a `Cookie` header; null if the cookie is missing, forged or expired. */
  find(header: string | undefined): Session | null {
    for (const value of cookiesNamed(this.#name, header)) {
      const session = this.#read(value);
      if (session !== null && session.endsAt > this.#options.now() && !this.#ended.has(session.id))
        return session;
    }
    return null;
  }

  renew(id: string): string {
    this.#renewed.delete(id);
    this.#renewed.set(id, this.#options.now() + sessionMs);
    for (const oldest of this.#renewed.keys())
      if (this.#renewed.size > renewedSessionsMax) this.#renewed.delete(oldest);
    return this.#cookie(id);
  }

  isOver({ id, endsAt }: Session): boolean {
    return this.#ended.has(id) || Math.max(endsAt, this.#renewed.get(id) ?? 0) <= this.#options.now();
  }

  end(id: string): string {
    this.#ended.add(id);
    for (const oldest of this.#ended) if (this.#ended.size > endedSessionsMax) this.#ended.delete(oldest);
    return `${this.#name}=; Path=/; Max-Age=0; ${cookieAttributes}`;
  }

  #cookie(id: string): string {
    const endsAt = this.#options.now() + sessionMs;
    const value = `${id}.${endsAt}.${this.#sign(id, endsAt)}`;
    return `${this.#name}=${value}; Path=/; Max-Age=${sessionMs / 1_000}; ${cookieAttributes}`;
  }

  #sign(id: string, endsAt: number): string {
    const { token, fingerprint } = this.#options;
    return createHmac('sha256', token)
      .update(`session/v1 ${fingerprint} ${id} ${endsAt}`)
      .digest('base64url');
  }

  #read(value: string): Session | null {
    const [, id, digits, signature] = cookiePattern.exec(value) ?? [];
    if (id === undefined || digits === undefined || signature === undefined) return null;
    const endsAt = Number(digits);
    return isSame(signature, this.#sign(id, endsAt)) ? { id, endsAt } : null;
  }
}

/**
 * `Lax`: a browser sends the cookie along when a link on another site leads to the page, and with nothing
 * else that another site does. `Strict` would leave it out there too, also after the redirect that sets it,
 * and the page would ask for its token again.
 */
const cookieAttributes = 'HttpOnly; SameSite=Lax';
const cookiePattern = /^([A-Za-z0-9_-]{16})\.(\d{13,15})\.([A-Za-z0-9_-]{43})$/;
/** Most cookies of one name that are checked. Another service on the same host may have set this name too. */
const cookiesMax = 8;

function cookiesNamed(name: string, header: string | undefined): readonly string[] {
  return (header ?? '')
    .split(';')
    .map((pair) => pair.trim())
    .filter((pair) => pair.startsWith(`${name}=`))
    .slice(0, cookiesMax)
    .map((pair) => pair.slice(name.length + 1));
}

/** Takes the same time wherever the two differ. */
function isSame(given: string, expected: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(expected));
}
