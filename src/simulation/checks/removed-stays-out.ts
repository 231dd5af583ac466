/**
 * A node sends a former member no payload but the one that removed it, and no reports and no addresses,
 * whatever the former member claims to hold. Judged by the lines that leave the node.
 */
import { type Json, type Member, memoized } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check } from '../world/world.ts';

type PayloadJson = { readonly [key: string]: Json };

const name = 'removed-stays-out';

export function removedStaysOut(): Check {
  /** Nodes of a world share their payloads, and a large one is sent thousands of times. */
  const listedIn = memoized(
    (members: readonly (Member | string)[]) =>
      new Set(members.map((one) => (typeof one === 'string' ? one : one.fp))),
  );
  const inPayload = (payload: PayloadJson | undefined, fingerprint: string) =>
    payload !== undefined && listedIn(payload.members as unknown as readonly Member[]).has(fingerprint);
  /** The version before it listed the peer, so that it has no value that was published after the removal. */
  const isRemoval = ({ store }: SimulatedNode, payload: PayloadJson, fingerprint: string) =>
    inPayload(store.payloadAt(Number(payload.seq) - 1)?.signed.payload, fingerprint);

  return {
    name,
    sent: (world, node, message, link) => {
      if (node.lies !== null) return;
      const { fingerprint } = link;
      const peer = `n${link.peer.node}`;
      if (message.type === 'version') {
        const { payload } = message;
        if (inPayload(payload, fingerprint) || isRemoval(node, payload, fingerprint)) return;
        world.violate(name, node, `sent ${peer} payload ${payload.seq}, which is later than its removal`);
      } else if (message.type === 'reports' || message.type === 'peers') {
        const { membership, revoked } = node.context ?? {};
        if (membership == null || revoked === true || listedIn(membership.members).has(fingerprint)) return;
        world.violate(
          name,
          node,
          `sent ${message.type} to ${peer}, which payload ${membership.version.seq} does not list`,
        );
      }
    },
  };
}
