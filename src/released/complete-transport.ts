/** Stand-ins for the members that the transport's interfaces have gained since their release. */
import type { Connection, Endpoint } from '../transport/types.ts';
import type { Wire } from '../transport/wire.ts';
import { completed } from './completed.ts';

/** An older endpoint stays where its program has bound it. */
export function completeEndpoint(endpoint: Endpoint) {
  return completed(endpoint, { moveTo: async () => {} });
}

/** An older connection sends each datagram once. */
export function completeConnection(connection: Connection) {
  return completed(connection, { repeatNextDatagram: () => {} });
}

export function completeWire(wire: Wire) {
  return completed(wire, { keepNextDatagram: () => null });
}
