/**
 * JavaScript libp2p gossipsub as a node under test: TCP, noise, yamux, messages signed and checked, every
 * other setting the library's own. Two limits that would punish it only because all nodes share one address
 * are lifted: the five inbound connections a second for each host, and the score for sharing an address. A
 * late ping ends no connection: on a bad line that would end every long transfer.
 */
import { gossipsub } from '@libp2p/gossipsub';
import { identify } from '@libp2p/identify';
import { noise } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { pickDistinct, seededRandom } from '../../lib/random.mjs';
import { nowNs } from '../../lib/time.mjs';
import { createBulk, createDocument, markerOf } from '../node-under-test.mjs';

const topic = 'document';

export async function createNode({ settings }) {
  let handler = () => {};
  const node = await createLibp2p({
    start: false,
    addresses: { listen: [`/ip4/${settings.address}/tcp/0`] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { inboundConnectionThreshold: Number.POSITIVE_INFINITY },
    connectionMonitor: { abortConnectionOnPingFailure: false },
    services: {
      identify: identify(),
      pubsub: gossipsub({ scoreParams: { IPColocationFactorWeight: 0 } }),
    },
  });
  const { pubsub } = node.services;
  pubsub.addEventListener('message', ({ detail: message }) => {
    const atNs = nowNs();
    handler(markerOf(Buffer.from(message.data).toString('latin1', 0, 16)), atNs);
  });

  const join = async (addresses) => {
    await Promise.all(addresses.map((address) => node.dial(multiaddr(address))));
  };
  return {
    async start() {
      await node.start();
      pubsub.subscribe(topic);
      return node.getMultiaddrs()[0].toString();
    },
    async found(infos) {
      const random = seededRandom(settings.seed);
      return infos.map((_, index) =>
        pickDistinct(random, infos.length, settings.linksPerNode, index).map((peer) => infos[peer]),
      );
    },
    join,
    rejoin: join,
    linkCount: () => pubsub.getMeshPeers(topic).length,
    async publish(marker, bulkBytes = 0) {
      const text = createDocument(marker, settings.documentBytes) + createBulk(bulkBytes);
      await pubsub.publish(topic, Buffer.from(text));
    },
    onApplied(next) {
      handler = next;
    },
    onDropped(dropped) {
      node.addEventListener('peer:disconnect', () => dropped('closed'));
    },
    stop: () => node.stop(),
  };
}
