/**
 * The protocol `bes.introduce/1`. A member that has lost contact with its grove dials an old address, without
 * knowing which node is there now. That node (the server) introduces itself by sending its version, which
 * lists the members.
 *
 * This is the only protocol on which a member dials without expecting a particular key. The server opens a
 * stream and writes the version as one line, and the client then closes the connection. The client opens no
 * stream, so a stranger who answers the dial gets nothing but the handshake.
 */
import type { Introduction, TrustVerdict } from '../ports/transport.ts';
import {
  arrivalMsMax,
  type ByteCount,
  bufferedBytesMaxFor,
  closeCodes,
  keepsLeastRate,
  LineSplitter,
  longestArrivalMs,
  peekType,
} from '../protocol/index.ts';
import { writeLine } from './grove-link.ts';
import type { TransportTimers } from './timers.ts';
import type { Connection, Endpoint } from './types.ts';

export const introductionAlpn = 'bes.introduce/1';

/**
 * The most introductions that a node sends at once. The limit is small, because each connection holds a whole
 * version in its send buffer. A member that is refused asks again later.
 */
const connectionsMax = 32;
/**
 * While an introduction arrives, its transfer rate is checked at this interval. The client gives up if the
 * rate is below the minimum.
 */
const lookMs = 15_000;

type ProvenCapacity = (fingerprint: string, roster: Uint8Array) => number | undefined;

interface IntroductionOffer {
  trust(fingerprint: string): TrustVerdict;
  lineFor(fingerprint: string): Uint8Array | null;
  readonly roster?: (() => Uint8Array | null) | undefined;
}

// t[impl link.introduction]
export function serveIntroductions(
  endpoint: Endpoint,
  timers: TransportTimers,
  { trust, lineFor, roster = () => null }: IntroductionOffer,
): () => void {
  return endpoint.register({
    alpn: introductionAlpn,
    trust,
    connectionsMax,
    // Allow only one connection per key. A member may ask the same hub twice at once, by its host name and by
    // its IP address, and should receive the version only once.
    connectionsPerFingerprintMax: 1,
    streamsPerConnectionMax: 1,
    accept: (connection) => {
      const line = lineFor(connection.fingerprint);
      const stream = line === null ? null : connection.openStream('unidirectional');
      if (line === null || stream === null)
        return connection.close(closeCodes.unauthorised, 'no version lists both nodes');
      const first = roster();
      for (const one of first === null ? [line] : [first, line])
        writeLine(stream, one, bufferedBytesMaxFor(line.length));
      stream.end();
      const timer = timers.setTimeout(
        () => connection.close(closeCodes.busy, 'the peer does not read'),
        first === null ? arrivalMsMax : longestArrivalMs,
      );
      connection.onClosed(() => timers.clearTimeout(timer));
    },
  }).unregister;
}

// t[impl link.introduction]
export function askIntroduction(
  endpoint: Endpoint,
  timers: TransportTimers,
  address: string,
  done: (introduction: Introduction) => void,
  provenCapacity: ProvenCapacity = () => undefined,
): () => void {
  let cancel = endpoint.dial(
    { alpn: introductionAlpn, address, fingerprint: null },
    {
      connected: (connection) => {
        cancel = readLine(connection, timers, done, provenCapacity);
      },
      failed: () => done({ fingerprint: null, line: null, bytes: 0 }),
    },
  );
  return () => cancel();
}

/**
 * Reads the version that the server sends, closes the connection, and calls `done`. Returns a function that
 * cancels the reading without calling `done`.
 */
function readLine(
  connection: Connection,
  timers: TransportTimers,
  done: (introduction: Introduction) => void,
  provenCapacity: ProvenCapacity,
): () => void {
  let capacity: number | undefined;
  const splitter = new LineSplitter(() => capacity);
  let bytes = 0;
  let isOver = false;
  let timer: unknown = null;
  const close = () => {
    isOver = true;
    timers.clearTimeout(timer);
    connection.close(closeCodes.ok, '');
  };
  const end = (line: Uint8Array | null) => {
    if (isOver) return;
    close();
    done({ fingerprint: connection.fingerprint, line, bytes });
  };
  const take = (line: Uint8Array) => {
    if (capacity !== undefined || peekType(line) !== 'roster') return end(line);
    capacity = provenCapacity(connection.fingerprint, line);
    if (capacity === undefined) end(null);
  };
  const count = (): ByteCount => ({ bytes: bytes + connection.heldBytes, atMs: timers.monotonicMs() });
  const startMs = timers.monotonicMs();
  const watchRate = (earlier: ByteCount) => {
    timer = timers.setTimeout(() => {
      const later = count();
      const deadlineMs = startMs + (capacity === undefined ? arrivalMsMax : longestArrivalMs);
      if (keepsLeastRate(earlier, later) && later.atMs < deadlineMs) watchRate(later);
      else end(null);
    }, lookMs);
  };
  watchRate(count());
  connection.onClosed(() => end(null));
  connection.onStream((stream) =>
    stream.open({
      data: (part) => {
        if (isOver) return false;
        bytes += part.length;
        const { lines, refusal } = splitter.push(part);
        for (const line of lines) if (!isOver) take(line);
        if (refusal !== null) end(null);
        return !isOver;
      },
      end: () => end(null),
      aborted: () => end(null),
    }),
  );
  return close;
}
