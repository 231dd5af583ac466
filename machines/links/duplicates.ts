/** Resolves duplicate links to one peer, and detects two processes that use the same key. */

import {
  closeCodes,
  identityConflictMs,
  isListed,
  judgeBoot,
  judgeDuplicateLinks,
  parseTimestamp,
} from '../../src/node/protocol/index.ts';
import type { PeerCloned, PeerGreeted } from '../peer/peer-events.ts';
import { changing, nothing, together } from '../step.ts';
import type { LinkEffect, LinkFacts, LinkRecord, LinkStep } from './links-context.ts';

// g[impl gossip.duplicate-links]
export function settleDuplicates(context: LinkFacts, { fingerprint, at }: PeerGreeted): LinkStep {
  // When choosing which link to keep, leave out the links that are already about to close. The peer may have
  // closed its end of them, so keeping one could leave this node with no link to the peer.
  const isOfPeer = (link: LinkRecord) => link.fingerprint === fingerprint && !link.retiring;
  const links = Object.values(context.links).filter(isOfPeer);
  if (links.length < 2) return nothing;
  const judged = links.map(({ linkId, direction, order, boot, greetedAt }) => {
    return { id: linkId, direction, order, boot, greeted: greetedAt !== null };
  });
  const cloned = isCloned(context, fingerprint, at);
  const { keep, close } = judgeDuplicateLinks(judged, context.input.ownFingerprint, fingerprint, { cloned });
  const kept = context.links[keep ?? ''];
  if (kept === undefined) return nothing;
  const code = closeCodes.duplicate;
  const reason = 'the other link to this peer is kept';
  const surplus = links.filter(({ linkId }) => close.includes(linkId));
  return {
    changes: {
      links: {
        ...context.links,
        ...Object.fromEntries(surplus.map((link) => [link.linkId, { ...link, retiring: true }])),
      },
    },
    effects: surplus.flatMap(({ linkId, boot }): LinkEffect[] => [
      {
        do: 'tree',
        event: { type: 'link.replaced', linkId, keptId: kept.linkId, isSameProcess: boot === kept.boot },
      },
      { do: 'peer', linkId, event: { type: 'peer.retire', code, reason } },
    ]),
  };
}

// g[impl gossip.clone]
export function judgeBoots(context: LinkFacts, { fingerprint, boot, at }: PeerGreeted): LinkStep {
  const { history, conflict } = judgeBoot(context.boots[fingerprint] ?? [], boot);
  const noted: LinkStep = changing({
    boots: { ...ofMembers(context, context.boots), [fingerprint]: history },
  });
  return conflict ? together(noted, noteConflict(context, { fingerprint, at })) : noted;
}

// g[impl gossip.clone]
/**
 * Records that two processes use one key. Operators get an event about it, unless the same conflict was
 * already seen within the last `identityConflictMs`.
 */
export function noteConflict(
  context: LinkFacts,
  { fingerprint, at }: Pick<PeerCloned, 'fingerprint' | 'at'>,
): LinkStep {
  const conflicts = { ...ofMembers(context, context.conflicts), [fingerprint]: at };
  return {
    changes: { conflicts },
    effects: isCloned(context, fingerprint, at)
      ? []
      : [{ do: 'emit', event: { type: 'grove.identity-conflict', fp: fingerprint } }],
  };
}

/** Whether two processes were seen using this key within the last `identityConflictMs`. */
function isCloned({ conflicts }: LinkFacts, fingerprint: string, at: string): boolean {
  const met = parseTimestamp(conflicts[fingerprint] ?? '');
  return met !== null && (parseTimestamp(at) ?? 0) - met < identityConflictMs;
}

/**
 * Keeps a map that is keyed by fingerprint from growing without limit. Once the map has more entries than the
 * grove has members, the entries of former members are dropped.
 */
function ofMembers<Known>(
  { membership }: LinkFacts,
  byFingerprint: { readonly [fingerprint: string]: Known },
): { readonly [fingerprint: string]: Known } {
  const members = membership?.members ?? [];
  if (Object.keys(byFingerprint).length <= members.length) return byFingerprint;
  const known = Object.entries(byFingerprint);
  return Object.fromEntries(known.filter(([fingerprint]) => isListed(members, fingerprint)));
}
