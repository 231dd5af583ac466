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
  /**
   * True when the dial expects no particular fingerprint. The peer may then be a stranger, so this node does
   * not reveal its listening port.
   */
  readonly isUnpinned?: boolean;
  /** True if the path to the address may drop long packets. */
  readonly isNarrow?: boolean;
  /**
   * Reports that the system cannot reach the address, with the system's error code. `detail` explains the
   * failure where the code says too little. Never called synchronously.
   */
  unreachable(code: string, detail?: string): void;
}

export interface Carrier {
  readonly name: CarrierName;
  /** Starts to accept connections at the address. Port 0 means any free port. Throws `ListenError`. */
  listen(wanted: ListenAddress): Promise<ListenAddress>;
  /**
   * Stops listening at an address. The connections at that address survive if the carrier listens on the same
   * port again.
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
  /** Frees every address. Called when no connection is left. */
  close(): Promise<void>;
}
