/**
 * Handles failures of peer actors, each of which runs one link.
 *
 * A node gives up when its actors fail too often, but these failures do not count towards that limit. Each
 * peer has its own limit instead. Otherwise a peer could stop the whole node by sending messages that crash
 * its peer actor.
 */

import { closeCodes, linkFailuresMax } from '../../src/node/protocol/index.ts';
import { peerName } from '../actor-of-node.ts';
import type { LinkDialled } from '../dial/dial-events.ts';
import type { LinkAccepted } from '../events.ts';
import { changing, nothing, sending } from '../step.ts';
import type { LinkEffect, LinkFacts, LinkRecord, LinkStep } from './links-context.ts';
import { endOf } from './subscribers.ts';

// g[impl membership.link-failures]
/**
 * Closes the link of a peer actor that has failed. The peer is then dialled again, as after any broken link.
 */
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
 * Runs when this links actor replaces one that has failed. XState cannot hand over child actors or timers, so
 * the old actor's links are closed. The timers that expire each peer's recorded failures are started again.
 */
export function closeInherited({ links, linkFailures }: LinkFacts): LinkStep {
  const timers = linkFailures.map((fingerprint): LinkEffect => ({ do: 'forgive-later', fingerprint }));
  return { changes: { links: {} }, effects: [...timers, ...Object.values(links).flatMap(cutOff)] };
}

/**
 * Closes a link whose peer actor has failed or is gone, and tells the other actors that the link has ended.
 */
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
/** Rejects a new link, because the actors for earlier links to this peer have failed too often. */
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
