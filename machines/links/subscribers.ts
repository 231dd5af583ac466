/**
 * Builds the events that tell other actors (the subscribers) when a peer has sent its first hello on a link,
 * and when a link has closed. A subscriber that has just started gets an event for each open link.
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
 * Tells the reports actor and the enrolments actor that a peer has sent its first hello, so that they can
 * start using the link.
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
 * Tells the reports actor about a link. This goes by way of the link's peer actor, because the reports actor
 * needs data from the peer's hello, which only the peer actor has.
 */
function toReports({ linkId }: Pick<LinkRecord, 'linkId'>): LinkEffect {
  return { do: 'peer', linkId, event: { type: 'peer.introduce', to: 'reports' } };
}

function toEnrolments({ linkId }: Pick<LinkRecord, 'linkId'>): LinkEffect {
  return { do: 'enrolments', event: { type: 'link.ready', linkId } };
}

/**
 * Tells a restarted broadcast tree about the existing links. For each link, the tree gets `link.opened`, and
 * then the peer's last hello from the link's peer actor.
 */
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
 * A new publisher waits until members have said which versions they have. This tells it the versions of the
 * members that are linked already, so that it need not wait for them.
 */
function heardSoFar(context: LinkFacts): LinkEffect[] {
  const seq = context.membership?.version.seq ?? 0;
  return greetedLinks(context).map((link) => ({
    do: 'publisher',
    event: { type: 'member.heard', fingerprint: link.fingerprint, seq, ...link.ahead, ...doubtOf(link) },
  }));
}
