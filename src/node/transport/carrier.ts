/**
 * The interface of a carrier: QUIC over UDP, or TLS over TCP. An endpoint uses one or both carriers on the
 * same ports.
 */
import type { Address } from '../protocol/index.ts';
import type { ListenAddress } from './listen-address.ts';
import type { CarrierName } from './types.ts';
import type { Wire } from './wire.ts';

export interface WireTarget {
  readonly alpn: string;
  readonly address: Address;
  /** The listen address the dial leaves from. */
  readonly source: ListenAddress;
  /** Any key may answer, so this node does not send its listening port. */
  readonly isUnpinned?: boolean;
  /** The path may drop long packets. */
  readonly isNarrow?: boolean;
  /**
   * The system cannot reach that address, by its error code; `detail` where the code says too little. Never
   * called synchronously.
   */
  unreachable(code: string, detail?: string): void;
}

export interface Carrier {
  readonly name: CarrierName;
  /** Takes connections at that address; with port 0 at a free port. Throws `ListenError`. */
  listen(wanted: ListenAddress): Promise<ListenAddress>;
  /** Frees an address. Its connections go on if the carrier listens on the same port again. */
  release(listening: ListenAddress): Promise<void>;
  /** The set of registered protocols changed, and applies to all new handshakes. */
  protocolsChanged(): void;
  /** Begins a handshake with a peer. */
  connect(target: WireTarget): Wire;
  /** Resolves when the last words of closed connections have left, or could not for a second. */
  flushed(): Promise<void>;
  /** Frees every address. Called when no connection is left. */
  close(): Promise<void>;
}
