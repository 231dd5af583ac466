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
  /** The local listening address that the dial uses as its source. */
  readonly source: ListenAddress;
  /**
   * True when the dial expects no particular fingerprint. The peer may then be a stranger, so this node does
   * not reveal its listening port.
   */
  readonly isUnpinned?: boolean;
  /** True if the network path to the address is suspected of dropping long packets. */
  readonly isNarrow?: boolean;
  /**
   * The carrier calls this function with the system's error code when it cannot reach the address. The call
   * is never synchronous. `detail` explains the failure if the code says too little.
   */
  unreachable(code: string, detail?: string): void;
}

export interface Carrier {
  readonly name: CarrierName;
  /** Starts to accept connections at the address. Port 0 means any free port. Throws `ListenError`. */
  listen(wanted: ListenAddress): Promise<ListenAddress>;
  /**
   * Stops listening at an address. Connections that use the address survive if the carrier then listens on
   * the same port again.
   */
  release(listening: ListenAddress): Promise<void>;
  /**
   * Called when a protocol has been registered or unregistered. New handshakes must use the new set of
   * protocols.
   */
  protocolsChanged(): void;
  /** Begins a handshake with a peer. */
  connect(target: WireTarget): Wire;
  /** Resolves when the close messages of all closed connections have been sent, or after a second. */
  flushed(): Promise<void>;
  /** Stops listening at all addresses. Called when no connection is left. */
  close(): Promise<void>;
}
