/**
 * The events that tell the links actor's subscribers of a greeted or closed link, and a new subscriber of the
 * open links.
 */

import type { LinkEnd, LinkEnded } from '../peer/peer-events.ts';
import { nothing, sending } from '../step.ts';
import {
  doubtOf,
  type LinkEffect,
  type LinkFacts,
  type LinkRecord,
  type LinkStep,
  type LinksContext,
} from './links-context.ts';
import type { LinksSubscribe, Subscriber } from './links-events.ts';

// g[impl membership.subscribers]
export function catchUp(context: LinksContext, { subscriber }: LinksSubscribe): LinkStep {
  return { changes: {}, effects: missedBy[subscriber](context) };
}

const missedBy: { readonly [Name in Subscriber]: (context: LinksContext) => readonly LinkEffect[] } = {
  endpoint: ({ gate }) => (gate === null ? [] : [{ do: 'endpoint', event: gate }]),
  tree: linksAgain,
  reports: (context) => greetedLinks(context).map(toReports),
  enrolments: (context) => greetedLinks(context).map(toEnrolments),
  dialLoop: linksUp,
  publisher: heardSoFar,
};

/**
 * Tells the subscribers that send their own messages, the reports and the enrolments, that a peer has greeted
 * and its link is usable.
 */
export function announceGreeted({ links }: LinkFacts, link: Pick<LinkRecord, 'linkId'>): LinkStep {
  return link.linkId in links ? sending(toReports(link), toEnrolments(link)) : nothing;
}

export function endOf({ linkId, greetedAt }: LinkRecord, { by, code, reason }: LinkEnd): LinkEffect[] {
  const gone: LinkEffect = { do: 'tree', event: { type: 'link.gone', linkId } };
  if (greetedAt === null) return [gone];
  const event: LinkEnded = { type: 'link.ended', linkId, by, code, reason };
  return [{ do: 'reports', event }, { do: 'enrolments', event }, gone];
}

function greetedLinks({ links }: LinkFacts): readonly LinkRecord[] {
  return Object.values(links).filter(({ greetedAt }) => greetedAt !== null);
}

/**
 * The reports actor learns of a link through the link's peer actor, because only that actor has the peer's
 * hello.
 */
function toReports({ linkId }: Pick<LinkRecord, 'linkId'>): LinkEffect {
  return { do: 'peer', linkId, event: { type: 'peer.introduce', to: 'reports' } };
}

function toEnrolments({ linkId }: Pick<LinkRecord, 'linkId'>): LinkEffect {
  return { do: 'enrolments', event: { type: 'link.ready', linkId } };
}

/** For a restarted tree: reports each link as opened, and has its peer actor repeat the peer's last hello. */
function linksAgain({ links }: LinkFacts): LinkEffect[] {
  return Object.values(links).flatMap(({ linkId, fingerprint }): LinkEffect[] => [
    { do: 'tree', event: { type: 'link.opened', linkId, fingerprint, isKnown: false } },
    { do: 'peer', linkId, event: { type: 'peer.introduce' } },
  ]);
}

function linksUp({ links }: LinkFacts): LinkEffect[] {
  return Object.values(links).flatMap(
    ({ linkId, fingerprint, address, direction, greetedAt: at }): LinkEffect[] =>
      at === null
        ? []
        : [{ do: 'dialLoop', event: { type: 'link.up', linkId, fingerprint, address, direction, at } }],
  );
}

/**
 * Tells a new publisher which members have already greeted, and which versions they claimed, so that it need
 * not wait for them.
 */
function heardSoFar(context: LinkFacts): LinkEffect[] {
  const seq = context.membership?.version.seq ?? 0;
  return greetedLinks(context).map((link) => ({
    do: 'publisher',
    event: { type: 'member.heard', fingerprint: link.fingerprint, seq, ...link.ahead, ...doubtOf(link) },
  }));
}
