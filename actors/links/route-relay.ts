/**
 * Carries a message one hop along a route that the leader has named, as diagnoses and `run` do.
 *
 * What must always hold: a node takes a message only on a route of its own leader, and only over the link of
 * its neighbour on that route.
 */
import type { AnyActorRef } from 'xstate';
import { sendFrom, wireOfLink } from '../../machines/index.ts';
import type { DiagnosisMessage, RunMessage } from '../../src/node/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { noticesOf } from '../notice-board.ts';

/**
 * Returns the functions with which an actor accepts and forwards routed messages. `pathOf` gives the route in
 * a message's direction of travel, with its author first.
 */
export function openRouteRelay<Message extends DiagnosisMessage | RunMessage>(
  { links, ports }: Needs<'links', 'signer'>,
  self: AnyActorRef,
  pathOf: (message: Message) => readonly string[],
) {
  const { system } = self;

  function neighbourOf(message: Message, offset: -1 | 1): string | undefined {
    const path = pathOf(message);
    return path[path.indexOf(ports.signer.fingerprint) + offset];
  }

  /**
   * Whether the message is on a route of this node's leader, and came from the previous node on that route.
   * The caller still has to verify the author's signature, after its own cheaper checks.
   */
  function isOnRoute(linkId: string, message: Message): boolean {
    const { membership, revoked } = noticesOf(system).supervisor;
    if (membership === null || revoked || message.route[0] !== membership.leaderFingerprint) return false;
    const sender = neighbourOf(message, -1);
    return sender !== undefined && sender === links.get(linkId)?.fingerprint;
  }

  /**
   * Sends the message to the next hop. It is dropped if there is no link to that hop, or if the link has more
   * than `waitingBytesMax` left to send.
   */
  function send(message: Message, waitingBytesMax = Number.POSITIVE_INFINITY): void {
    const next = neighbourOf(message, 1);
    const link = Object.values(noticesOf(system).links.links).find(
      ({ fingerprint, greetedAt, retiring }) => fingerprint === next && greetedAt !== null && !retiring,
    );
    if (link !== undefined && (links.get(link.linkId)?.waitingBytes ?? 0) <= waitingBytesMax)
      sendFrom(self, wireOfLink(system, link.linkId), message);
  }

  return { isOnRoute, send, endsHere: (message: Message) => neighbourOf(message, 1) === undefined };
}
