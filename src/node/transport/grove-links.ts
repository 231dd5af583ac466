/**
 * Dials and accepts the links over which members gossip. A link is a connection on which the client opens one
 * bidirectional stream, and both sides write one JSON object per line. The messages are defined in
 * `src/node/protocol`.
 */
import type { Link, LinkTransport, TrustVerdict } from '../ports/transport.ts';
import { closeCodes } from '../protocol/index.ts';
import { dialableAddresses } from './dialable-addresses.ts';
import { GroveLink, type LinkRenewal, type LinkSettings } from './grove-link.ts';
import { askIntroduction, serveIntroductions } from './introductions.ts';
import { transportLimits } from './limits.ts';
import { learnFingerprint } from './probe.ts';
import { systemTimers, type TransportTimers } from './timers.ts';
import type { Connection, Endpoint, Stream } from './types.ts';

export const groveAlpn = 'bes.grove/1';

export interface GroveLinksOptions {
  /**
   * Addresses at which other nodes can dial this node, and which it cannot discover by itself. The preferred
   * address comes first.
   */
  readonly advertise?: readonly string[];
  /** The largest number of inbound connections that may be open at once. */
  readonly connectionsMax?: number;
  /**
   * Replaces `connectionsMax` with a limit that is computed for each inbound connection of a trusted peer.
   */
  readonly connectionsMaxFor?: (fingerprint: string) => number;
  /** An inbound connection must open its stream within this time after the handshake. */
  readonly firstStreamMs?: number;
  /**
   * When we close a link, the peer has this long to end its side of the stream before we close the
   * connection.
   */
  readonly closeGraceMs?: number;
  /**
   * A link is closed when no byte of an unfinished line arrives for this long. The default is the idle
   * time-out, so that a transfer survives any network outage that its connection survives.
   */
  readonly stallMs?: number;
  readonly renewal?: LinkRenewal;
  readonly timers?: TransportTimers;
}

export interface GroveLinks extends LinkTransport {
  /** The number of open links, inbound and outbound. */
  linkCount(): number;
  /** Unregisters the gossip protocol from the endpoint. Links that are already open stay open. */
  unregister(): void;
}

const connectionsMaxDefault = 256;
const firstStreamMsDefault = 5_000;
const closeGraceMsDefault = 1_000;
/**
 * A link uses two streams, one for messages and one for files. The limit allows a third on purpose. If a
 * faulty peer opens a third stream, the stream then reaches the link's code, which closes the link with a
 * protocol error.
 */
const streamsPerConnectionMax = 3;

// t[impl link.renewal]
/**
 * Links are closed and dialled again regularly, so that a peer cannot make one connection use more and more
 * memory.
 */
const linkRenewalDefault: LinkRenewal = { ageMsMax: 24 * 60 * 60_000, bytesMax: 64 * 1_048_576 };

export function createGroveLinks(endpoint: Endpoint, options: GroveLinksOptions = {}): GroveLinks {
  const { timers = systemTimers, firstStreamMs = firstStreamMsDefault } = options;
  const settings: LinkSettings = {
    timers,
    closeGraceMs: options.closeGraceMs ?? closeGraceMsDefault,
    stallMs: options.stallMs ?? transportLimits.idleTimeoutMs,
    renewal: options.renewal ?? linkRenewalDefault,
  };
  const links = new Set<GroveLink>();
  let judge: (fingerprint: string, address?: string) => TrustVerdict = () => ({
    code: closeCodes.unauthorised,
    reason: 'not a member',
  });
  let listener: ((link: Link) => void) | null = null;

  function makeLink(connection: Connection, stream: Stream): GroveLink {
    const link: GroveLink = new GroveLink(connection, stream, settings, () => links.delete(link));
    links.add(link);
    return link;
  }

  function openStream(connection: Connection): GroveLink | null {
    const stream = connection.openStream('bidirectional');
    if (stream === null) {
      connection.close(closeCodes.protocolError, 'no stream is allowed');
      return null;
    }
    const link = makeLink(connection, stream);
    connection.onStream((extra) => link.extraStream(extra));
    return link;
  }

  // t[impl link.inbound]
  /**
   * Waits until the client of an inbound connection opens its stream, and then creates the link. The stream
   * appears when the client's first line arrives.
   */
  function awaitStream(connection: Connection, found: (link: GroveLink) => void): void {
    const timer = timers.setTimeout(() => {
      connection.close(closeCodes.protocolError, 'no stream was opened in time');
    }, firstStreamMs);
    connection.onClosed(() => timers.clearTimeout(timer));
    let link: GroveLink | null = null;
    connection.onStream((stream) => {
      timers.clearTimeout(timer);
      if (link !== null) return link.extraStream(stream);
      if (stream.kind === 'bidirectional') {
        link = makeLink(connection, stream);
        found(link);
        return;
      }
      stream.reset(closeCodes.protocolError);
      connection.close(closeCodes.protocolError, 'a bidirectional stream was expected');
    });
  }

  const registration = endpoint.register({
    alpn: groveAlpn,
    trust: (fingerprint, address) => judge(fingerprint, address),
    connectionsMax: options.connectionsMax ?? connectionsMaxDefault,
    connectionsMaxFor: options.connectionsMaxFor,
    streamsPerConnectionMax,
    accept: (connection) =>
      awaitStream(connection, (link) => {
        if (listener === null) link.close(closeCodes.busy, 'not listening');
        else listener(link);
      }),
  });

  return {
    addresses: () => dialableAddresses(endpoint.listening, options.advertise),
    listen: (accept) => {
      listener = accept;
      return () => {
        if (listener === accept) listener = null;
      };
    },
    dial: ({ address, fingerprint }, handler) =>
      endpoint.dial(
        { alpn: groveAlpn, address, fingerprint },
        {
          connected: (connection) => {
            const link = openStream(connection);
            if (link !== null) handler.connected(link);
            else handler.failed({ kind: 'refused', code: null, detail: `${address} allows no stream` });
          },
          failed: (failure) => handler.failed(failure),
        },
      ),
    probe: ({ address, fingerprint }, done) => {
      learnFingerprint(address, groveAlpn, undefined, endpoint.proxy).then(
        (found) => done(found.ok && found.value === fingerprint),
        // `learnFingerprint` rejects if it cannot open a socket. Report that as a failed probe. A probe tests
        // whether a new connection can be made, and without a socket none can.
        () => done(false),
      );
    },
    askIntroduction: (address, done, provenCapacity) =>
      askIntroduction(endpoint, timers, address, done, provenCapacity),
    offerIntroductions: (lineFor, roster) =>
      serveIntroductions(endpoint, timers, { trust: (fingerprint) => judge(fingerprint), lineFor, roster }),
    // t[impl link.trust]
    setTrust: (next) => {
      judge = next;
      // If a link is already closing and its peer is no longer trusted, finish the close at once. The link
      // keeps its original close reason.
      for (const link of links) if (judge(link.fingerprint) !== null) link.settle();
      registration.recheck();
    },
    linkCount: () => links.size,
    unregister: () => registration.unregister(),
  };
}
