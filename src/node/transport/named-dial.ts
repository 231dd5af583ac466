/**
 * Dials host names. Each dial resolves the name with the system's resolver (`/etc/hosts`, DNS, mDNS). It then
 * dials the resulting addresses with a short delay between them, and the first connection wins. A target that
 * is already an IP address is dialled directly.
 */

import { errorCode, lookUpMsMax, lookUpName } from '../../support/files/index.ts';
import type { DialFailure } from '../ports/transport.ts';
import {
  formatAddress,
  formatHostPort,
  type NamedAddress,
  parseAddress,
  parseNamedAddress,
} from '../protocol/index.ts';
import { notOfferedIn } from './close-reasons.ts';
import type { TransportTimers } from './timers.ts';
import type { Connection, DialTarget, Endpoint, EndpointDialHandler } from './types.ts';

interface NamedDialParts {
  /** Dials one IP address. */
  readonly dial: Endpoint['dial'];
  readonly timers: TransportTimers;
  /** Resolves a name, by default with the system's resolver. Rejects with an error that has a `code`. */
  readonly lookUp?: (name: string, signal: AbortSignal) => Promise<readonly string[]>;
  /**
   * For each look-up in progress, a function that makes its dial fail. The endpoint calls these functions
   * when it stops.
   */
  readonly lookUps?: Set<(failure: DialFailure) => void>;
}

/** Largest number of addresses dialled for one name. */
const addressesMax = 8;
/**
 * The delay between the dials to two addresses of one name. The next dial starts sooner if the earlier one
 * fails.
 */
const staggerMs = 250;

/**
 * Returns the time-outs for a dial from the command line, where a person is waiting. If `ms` is given, it
 * limits both the dial and the look-up of the host name.
 */
export function commandTimeouts(ms?: number): Pick<DialTarget, 'timeoutMs' | 'lookUpMs'> {
  return { timeoutMs: ms ?? 5_000, lookUpMs: ms ?? lookUpMsMax };
}

// t[impl dial.names]
export function dialNamed(
  target: DialTarget,
  handler: EndpointDialHandler,
  parts: NamedDialParts,
): () => void {
  const named = parseNamedAddress(target.address);
  if (named === null) return parts.dial(target, handler);
  const race = new NameRace(target, handler, parts);
  void race.lookUp(named);
  return () => race.end();
}

class NameRace {
  readonly #target: DialTarget;
  readonly #handler: EndpointDialHandler;
  readonly #parts: NamedDialParts;
  /** Addresses not dialled yet. */
  #waiting: string[] = [];
  /** The cancel functions of the running dials. */
  readonly #dials = new Map<string, () => void>();
  readonly #failures: DialFailure[] = [];
  #timer: unknown = null;
  readonly #ended = new AbortController();

  constructor(target: DialTarget, handler: EndpointDialHandler, parts: NamedDialParts) {
    this.#target = target;
    this.#handler = handler;
    this.#parts = parts;
  }

  async lookUp({ name, port }: NamedAddress): Promise<void> {
    const { timers, lookUp = lookUpName, lookUps } = this.#parts;
    const fail = (failure: DialFailure) => this.#fail(failure);
    lookUps?.add(fail);
    this.#timer = timers.setTimeout(
      () => this.#fail(unknownName(name, 'ETIMEOUT')),
      this.#target.lookUpMs ?? this.#target.timeoutMs ?? lookUpMsMax,
    );
    try {
      const found = await lookUp(name, this.#ended.signal);
      if (this.#ended.signal.aborted) return;
      this.#waiting = dialableOf(found, port);
      if (this.#waiting.length === 0) this.#fail(nobodysAddress(name, found));
      else this.#next();
    } catch (error) {
      this.#fail(unknownName(name, errorCode(error) || String(error)));
    } finally {
      lookUps?.delete(fail);
    }
  }

  /** Cancels the dial without calling the handler. Idempotent. */
  end(): void {
    if (this.#ended.signal.aborted) return;
    this.#ended.abort();
    this.#parts.timers.clearTimeout(this.#timer);
    for (const cancel of this.#dials.values()) cancel();
    this.#dials.clear();
  }

  #next(): void {
    this.#parts.timers.clearTimeout(this.#timer);
    const address = this.#waiting.shift();
    if (address === undefined) return;
    const cancel = this.#parts.dial(
      { ...this.#target, address },
      {
        connected: (connection) => this.#win(address, connection),
        failed: (failure) => this.#lose(address, failure),
      },
    );
    this.#dials.set(address, cancel);
    if (this.#waiting.length > 0) this.#timer = this.#parts.timers.setTimeout(() => this.#next(), staggerMs);
  }

  #win(address: string, connection: Connection): void {
    this.#dials.delete(address);
    this.end();
    this.#handler.connected(connection);
  }

  #lose(address: string, failure: DialFailure): void {
    this.#dials.delete(address);
    this.#failures.push({ ...failure, detail: `${address}: ${failure.detail}` });
    if (this.#waiting.length > 0) this.#next();
    else if (this.#dials.size === 0) this.#fail(mostInformative(this.#failures));
  }

  #fail(failure: DialFailure): void {
    if (this.#ended.signal.aborted) return;
    this.end();
    this.#handler.failed(failure);
  }
}

/**
 * Turns the IP addresses from a look-up into addresses to dial. Drops duplicates, and addresses that cannot
 * be dialled.
 */
function dialableOf(found: readonly string[], port: number): string[] {
  const addresses = found.flatMap((ip) => {
    const address = parseAddress(formatHostPort(ip, port));
    return address?.kind === 'unicast' || address?.kind === 'loopback' ? [formatAddress(address)] : [];
  });
  return [...new Set(addresses)].slice(0, addressesMax);
}

/**
 * A host name can have several addresses. This combines the failed dials to all of them into one failure. If
 * a node answered at some address, for example with a refusal, the result takes its kind and code from that
 * dial. An answer tells the operator more than a time-out does.
 */
function mostInformative(failures: readonly DialFailure[]): DialFailure {
  const silent = ['unreachable', 'timeout'];
  const answered = failures.find(({ kind }) => !silent.includes(kind)) ?? failures[0];
  const detail = failures.map((failure) => failure.detail).join('; ');
  return {
    kind: answered?.kind ?? 'unreachable',
    code: answered?.code ?? null,
    ...notOfferedIn(failures),
    ...(answered?.isOwnAddress && { isOwnAddress: true }),
    detail,
  };
}

function nobodysAddress(name: string, found: readonly string[]): DialFailure {
  const detail = `${name} stands for ${found.join(', ') || 'no address'}, where nobody can be dialled: correct it in DNS or /etc/hosts`;
  return { kind: 'unknown_name', code: null, detail };
}

function unknownName(name: string, code: string): DialFailure {
  const silent = code === 'EAI_AGAIN' || code === 'ETIMEOUT';
  const why = silent
    ? `no name server says where ${name} is: look at the DNS configuration of this machine, or give an IP address`
    : `this machine knows no address of ${name}: check its spelling, DNS and /etc/hosts`;
  return { kind: 'unknown_name', code: null, detail: `${why} (${code})` };
}
