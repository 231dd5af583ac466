/**
 * The common part of the adapters for iroh-gossip and iroh-docs. Discovery is off: every node gets the
 * addresses of all others. The package cannot switch off its relays, so run it only in a network namespace
 * without a route to them.
 */
import { createRequire } from 'node:module';
import { pickDistinct, seededRandom } from '../../lib/random.mjs';

const iroh = createRequire(import.meta.url)('@number0/iroh-linux-x64-gnu');
export const { DocTicket } = iroh;

/** `make(Iroh, settings)` chooses where the node keeps its data. */
export async function createIroh({ settings }, make) {
  const node = await make(iroh.Iroh, { nodeDiscovery: 'None', ipv4Addr: `${settings.address}:0` });
  const neighbours = new Set();
  return {
    node,
    async info() {
      const { nodeId, addresses } = await node.net.nodeAddr();
      return { nodeId, addresses: addresses.filter((address) => address.startsWith(settings.address)) };
    },
    /**
     * Invitations for nodes 1 and up: the addresses of all nodes, and `linksPerNode` earlier nodes as
     * bootstrap peers.
     */
    invitations(infos) {
      const random = seededRandom(settings.seed);
      return infos.map((_, index) => {
        if (index === 0) return null;
        const count = Math.min(index, settings.linksPerNode);
        return { infos, bootstrap: pickDistinct(random, index, count).map((peer) => infos[peer]) };
      });
    },
    async meet(infos) {
      const own = await node.net.nodeId();
      for (const info of infos) if (info.nodeId !== own) await node.net.addNodeAddr(info);
    },
    /** Counts the neighbours that an event of gossip or of a doc names. */
    count(up, down) {
      if (up) neighbours.add(up);
      if (down) neighbours.delete(down);
    },
    linkCount: () => neighbours.size,
    stop: () => node.node.shutdown(),
  };
}
