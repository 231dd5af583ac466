/**
 * Builds the events that tell other actors (the subscribers) when a link is greeted or closed. A subscriber
 * that has just started gets such an event for each open link.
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
 * Tells the reports actor and the enrolments actor that a peer has greeted, so that they can begin to send
 * their messages on its link.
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

/**
 * Brings a restarted broadcast tree up to date. Each link is reported as opened, and its peer actor repeats
 * the peer's last hello to the tree.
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
