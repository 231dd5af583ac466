/**
 * Logs refused connections with their reason. The number of log lines per minute is limited, because anybody
 * can cause refusals. If some refusals were not logged, the next log line says how many.
 */

import type { LinkClosed } from '../ports/transport.ts';
import type { TransportLog } from './log.ts';
import type { Connection } from './types.ts';

/** `alpn` is empty when the handshake ended before the protocol was known. */
type RefusedConnection = Pick<Connection, 'address' | 'alpn' | 'fingerprint'>;

interface RefusalLogOptions {
  readonly log: TransportLog;
  readonly linesPerMinuteMax: number;
  monotonicMs(): number;
}

const minuteMs = 60_000;

export class RefusalLog {
  readonly #options: RefusalLogOptions;
  #minuteStart = Number.NEGATIVE_INFINITY;
  #lines = 0;
  #leftOut = 0;

  constructor(options: RefusalLogOptions) {
    this.#options = options;
  }

  // t[impl trust.log]
  note({ address, alpn, fingerprint }: RefusedConnection, { code, reason }: LinkClosed): void {
    const { log, linesPerMinuteMax, monotonicMs } = this.#options;
    const now = monotonicMs();
    if (now - this.#minuteStart >= minuteMs) {
      this.#minuteStart = now;
      this.#lines = 0;
    }
    if (this.#lines >= linesPerMinuteMax) {
      this.#leftOut += 1;
      return;
    }
    this.#lines += 1;
    const peer = fingerprint === '' ? {} : { fingerprint, alpn };
    const leftOut = this.#leftOut === 0 ? {} : { leftOut: this.#leftOut };
    this.#leftOut = 0;
    log.warn({ address, ...peer, code, reason, ...leftOut }, 'a connection was refused');
  }
}
