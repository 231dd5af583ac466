/**
 * Nodes tell their linked peers at which addresses members can be dialled. This file decides which addresses
 * are sent, and when.
 */
import { choosePeers, linksToAdvertise, peerEntriesOf } from '../../src/node/protocol/index.ts';
import { changing, nothing } from '../step.ts';
import type { DialContext, DialStep, UnsentAddresses } from './dial-context.ts';

// g[impl hint.when]
export function advertisePeers(context: DialContext): DialStep {
  const { book, linked, listensOnLoopback, at, unsent } = context;
  const links = linksToAdvertise(context);
  const says = {
    links,
    ...(context.metered && { metered: true as const }),
    ...(context.wasDialled && { dialled: true as const }),
  };
  const own = { fingerprint: context.fingerprint, addresses: context.ownAddresses, says };
  const view = { book, linked, own, listensOnLoopback, at, random: context.random };
  const [entries, random] = choosePeers(view);
  const changed = unsent?.members ?? [];
  const isOwnNews = links !== context.linksAdvertised || changed.includes(own.fingerprint);
  const others = changed.filter((fingerprint) => fingerprint !== own.fingerprint);
  const news = unsent?.everything
    ? entries
    : peerEntriesOf(view, isOwnNews ? [own.fingerprint, ...others] : others);
  return {
    changes: { unsent: null, random, linksAdvertised: links },
    effects: [{ do: 'send', event: { type: 'peers.changed', entries, news } }],
  };
}

/** Queues changed addresses for the linked peers, so that several changes go out in one message. */
export function advertiseLater({ unsent }: DialContext, more: UnsentAddresses): DialStep {
  if (unsent === null) return { changes: { unsent: more }, effects: [{ do: 'advertise-later' }] };
  const members = [...new Set([...unsent.members, ...more.members])];
  return changing({ unsent: { everything: unsent.everything || more.everything, members } });
}

// g[impl hint.links]
/**
 * A node tells its peers how many links it has. This schedules a `peers` message if that count has changed
 * since it was last sent.
 */
export function advertiseLinks(context: DialContext): DialStep {
  return context.unsent === null && linksToAdvertise(context) !== context.linksAdvertised
    ? advertiseLater(context, newsOf())
    : nothing;
}

export function newsOf(...members: readonly string[]): UnsentAddresses {
  return { everything: false, members };
}
