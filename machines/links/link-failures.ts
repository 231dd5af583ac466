/**
 * Handles the failures of peer actors. They count against a separate limit for each peer, and not against the
 * node's limit of restarts. Otherwise a peer could stop the node by sending messages that crash its peer
 * actor.
 */

import { closeCodes, linkFailuresMax } from '../../src/node/protocol/index.ts';
import { peerName } from '../actor-of-node.ts';
import type { LinkDialled } from '../dial/dial-events.ts';
import type { LinkAccepted } from '../events.ts';
import { changing, nothing, sending } from '../step.ts';
import type { LinkEffect, LinkFacts, LinkRecord, LinkStep } from './links-context.ts';
import { endOf } from './subscribers.ts';

// g[impl membership.link-failures]
/** A peer actor has failed: its link is closed, and dialled again like any lost link. */
export function closeFailed(context: LinkFacts, actorId: string): LinkStep {
  const link = Object.values(context.links).find(({ linkId }) => actorId === peerName(linkId));
  if (link === undefined) return nothing;
  const { linkId, fingerprint } = link;
  const { [linkId]: _failed, ...links } = context.links;
  return {
    changes: { links, linkFailures: [...context.linkFailures, fingerprint] },
    effects: [{ do: 'forgive-later', fingerprint }, { do: 'stop', id: actorId }, ...cutOff(link)],
  };
}

// g[impl membership.supervision]
/**
 * This actor replaces a links actor that has failed, and XState cannot hand over peer actors or timers. So
 * this step closes the predecessor's links, and restarts the timers after which a peer's failures no longer
 * count.
 */
export function closeInherited({ links, linkFailures }: LinkFacts): LinkStep {
  const timers = linkFailures.map((fingerprint): LinkEffect => ({ do: 'forgive-later', fingerprint }));
  return { changes: { links: {} }, effects: [...timers, ...Object.values(links).flatMap(cutOff)] };
}

/** Closes a link without the help of its peer actor. */
function cutOff(link: LinkRecord): LinkEffect[] {
  const { linkId, fingerprint, greetedAt } = link;
  const code = closeCodes.protocolError;
  const reason = 'internal mistake on this link';
  const greeted = greetedAt !== null;
  const notice: LinkEffect = {
    do: 'emit',
    event: { type: 'grove.peer-disconnected', fp: fingerprint, reason },
  };
  return [
    { do: 'endpoint', event: { type: 'link.reject', linkId, code, reason } },
    ...endOf(link, { by: 'us', code, reason }),
    ...(greeted ? [notice] : []),
    { do: 'dialLoop', event: { type: 'link.down', linkId, fingerprint, greeted, error: true, reason } },
  ];
}

export function linksFailTooOften({ linkFailures }: LinkFacts, fingerprint: string): boolean {
  return linkFailures.filter((failed) => failed === fingerprint).length >= linkFailuresMax;
}

// g[impl membership.link-failures]
/** Rejects a link to a peer whose links have failed too often. */
export function turnAwayFailing(
  _context: LinkFacts,
  { type, linkId, fingerprint }: LinkAccepted | LinkDialled,
): LinkStep {
  const reason = 'links to this peer failed too often within a minute';
  const reject: LinkEffect = {
    do: 'endpoint',
    event: { type: 'link.reject', linkId, code: closeCodes.busy, reason },
  };
  if (type === 'link.accepted') return sending(reject);
  const down = { type: 'link.down' as const, linkId, fingerprint, greeted: false, error: true, reason };
  return sending(reject, { do: 'dialLoop', event: down });
}

export function forgiveLink({ linkFailures }: LinkFacts, fingerprint: string): LinkStep {
  const index = linkFailures.indexOf(fingerprint);
  return changing({ linkFailures: linkFailures.filter((_failed, at) => at !== index) });
}
