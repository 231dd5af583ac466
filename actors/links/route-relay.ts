/**
 * Diagnoses and the command `run` send their messages along a route, which is a list of linked nodes that the
 * leader has chosen. This file forwards such a message by one hop.
 *
 * What must always hold: a node accepts a message only if the route starts at its own leader, and only from
 * its neighbour on that route.
 */
import type { AnyActorRef } from 'xstate';
import { sendFrom, wireOfLink } from '../../machines/index.ts';
import type { DiagnosisMessage, RunMessage } from '../../src/node/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { noticesOf } from '../notice-board.ts';

/**
 * Returns the functions with which an actor accepts and forwards routed messages. `pathOf` lists the members
 * that a message passes through, from its author to its receiver.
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
   * Whether the message's route starts at this node's leader, and the message came from the previous hop.
   * This does not verify the author's signature. The caller has to do that, after its own cheaper checks.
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
