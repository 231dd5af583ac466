/**
 * Decides which inbound connections are accepted, over both QUIC and TCP. It limits the number of handshakes
 * in progress. After a handshake, it asks the requested protocol whether it trusts the peer's key.
 */
import type { LinkClosed } from '../ports/transport.ts';
import { closeCodes } from '../protocol/index.ts';
import type { CarriedConnection } from './connection.ts';
import type { EndpointCore } from './endpoint-core.ts';
import type { Wire } from './wire.ts';

const givesWay = { by: 'us', code: closeCodes.busy, reason: 'too many handshakes' } as const;

export class Gate {
  /** True once the endpoint stops: no handshake may begin any more. */
  isClosed = false;
  readonly #core: EndpointCore;
  readonly #pending = new Set<CarriedConnection>();

  constructor(core: EndpointCore) {
    this.#core = core;
  }

  /**
   * Begins an inbound handshake. `isProven` means that the client has shown that it can receive packets at
   * `host`.
   */
  begin(wire: Wire, host: string, isProven: boolean): void {
    const core = this.#core;
    const release = core.handshakes.start(host, isProven, () => {
      core.refuse('handshakes_max');
      connection.discard(givesWay);
    });
    const over = () => {
      release();
      this.#pending.delete(connection);
    };
    const connection: CarriedConnection = core.connect({
      direction: 'inbound',
      wire,
      handshakeTimeoutMs: core.limits.handshakeTimeoutMs,
      established: (established) => {
        over();
        this.#established(established);
      },
      failed: (end) => {
        over();
        if (isRefusal(end)) core.refusals.note(connection, end);
      },
      gone: over,
    });
    this.#pending.add(connection);
  }

  close(): void {
    this.isClosed = true;
    for (const connection of [...this.#pending])
      connection.closeNow(closeCodes.shuttingDown, 'the node stops');
  }

  // t[impl trust.live-set]
  #established(connection: CarriedConnection): void {
    const { protocols } = this.#core;
    const judged = protocols.judge(connection.alpn, connection.fingerprint, connection.address);
    if ('refusal' in judged) {
      this.#core.refuse(judged.refusal.counter);
      connection.closeNow(judged.refusal.code, judged.refusal.reason);
      return;
    }
    connection.admit(judged.protocol.streamsPerConnectionMax);
    protocols.add(connection);
    judged.protocol.accept(connection);
  }
}

/**
 * Whether a handshake that ended in this way is logged as a refused connection. It is not logged if it timed
 * out, if it was dropped to make room for a newer one, or if this endpoint is stopping.
 */
function isRefusal(end: LinkClosed): boolean {
  return end.code !== null && end !== givesWay && !(end.by === 'us' && end.code === closeCodes.shuttingDown);
}
