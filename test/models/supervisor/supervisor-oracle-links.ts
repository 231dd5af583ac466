/**
 * The links of a supervisor, from the rules `gossip.duplicate-links` and `gossip.clone`: which of two links
 * to one peer stays, and whose key two processes use.
 */

import type { PeerCloned, PeerGreeted } from '../../../machines/peer/peer-events.ts';
import type { Row } from '../../machines/transition-rows.ts';
import { demand, to } from '../model.ts';
import type { Link, SupervisorMemory } from './supervisor-memory.ts';

type Links = SupervisorMemory['links'];
type Said = { readonly type: string };

/** The lives in which a node looks after the links of its grove. */
export const linkedLives = ['following', 'leading', 'leaving', 'revoked'];

/** The links that received an event of this type, in order, once for each event. */
function receiversOf(rows: readonly Row[], type: string): readonly string[] {
  return rows.flatMap((row) =>
    'to' in row && row.to.startsWith('peer.') && (row.event as Said).type === type
      ? [row.to.replace('peer.', '')]
      : [],
  );
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return some.toSorted().join() === others.toSorted().join();
}

/** The ids of the links to one peer. */
function linksTo(links: Links, fingerprint: string): readonly string[] {
  return Object.keys(links).filter((id) => links[id]?.fingerprint === fingerprint);
}

export function newLink(
  memory: SupervisorMemory,
  linkId: string,
  what: Pick<Link, 'fingerprint' | 'direction'>,
): SupervisorMemory {
  const elders = linksTo(memory.links, what.fingerprint);
  const link = { ...what, elders, greeted: false, boot: null, retiring: false };
  return { ...memory, links: { ...memory.links, [linkId]: link } };
}

/** A link is gone. */
export function without(memory: SupervisorMemory, linkId: string): SupervisorMemory {
  const { [linkId]: _gone, ...rest } = memory.links;
  const links = Object.fromEntries(
    Object.entries(rest).map(([id, link]) => [
      id,
      { ...link, elders: link.elders.filter((elder) => elder !== linkId) },
    ]),
  );
  return { ...memory, links };
}

function stays(link: Link | undefined): boolean {
  return link?.greeted === true && !link.retiring;
}

/**
 * A peer proved our key, or an earlier boot number came back. The oracle never forgets a clone, which only
 * makes it accept more.
 */
export function clonesAfter(
  { clones, life }: SupervisorMemory,
  { type, fingerprint }: PeerCloned | PeerGreeted,
  rows: readonly Row[],
): readonly string[] {
  const isReported = rows.some(
    (row) => 'emit' in row && (row.emit as Said).type === 'grove.identity-conflict',
  );
  const isCloned = type === 'peer.cloned' ? linkedLives.includes(life) : isReported;
  return isCloned ? [...new Set([...clones, fingerprint])].toSorted() : clones;
}

/**
 * After a hello, one greeted link to this peer stays and the others retire. The tree is told which one stays.
 */
export function judgeDuplicates(
  memory: SupervisorMemory,
  { fingerprint }: PeerGreeted,
  rows: readonly Row[],
): SupervisorMemory {
  const { links, clones } = memory;
  const sent = receiversOf(rows, 'peer.retire');
  const ids = linkedLives.includes(memory.life)
    ? linksTo(links, fingerprint).filter((id) => stays(links[id]))
    : [];
  const surplus = (kept: string | null) => ids.filter((id) => id !== kept);
  const may = [-1, ...(clones.includes(fingerprint) ? [0] : [])].map((process) =>
    keptOf(links, ids, process),
  );
  const kept = may.find((id) => isSame(surplus(id), sent));
  demand(
    kept !== undefined,
    `of ${ids} the surplus ones go: ${sent} were told so, should be all that stayed but ${may}`,
  );
  const replaced = to(rows, 'tree').filter(({ type }) => type === 'link.replaced');
  const due = sent.map((linkId) => {
    const isSameProcess = links[linkId]?.boot === links[kept ?? '']?.boot;
    return { type: 'link.replaced', linkId, keptId: kept, isSameProcess };
  });
  demand(
    JSON.stringify(replaced) === JSON.stringify(due),
    `the tree hears of ${JSON.stringify(replaced)}, should hear of ${JSON.stringify(due)}`,
  );
  const going = Object.fromEntries(sent.map((id) => [id, { ...(links[id] as Link), retiring: true }]));
  return { ...memory, links: { ...links, ...going } };
}

/**
 * What leads to another process of the peer than the newest, or the first, is dead. Of two directions both
 * sides keep the one whose client has the smaller fingerprint, and of one direction the newest.
 */
function keptOf(links: Links, ids: readonly string[], process: number): string | null {
  const byAge = ids.toSorted((left, right) => (links[right]?.elders.includes(left) ? -1 : 1));
  const boot = links[byAge.at(process) ?? '']?.boot;
  const alive = byAge.filter((id) => links[id]?.boot === boot);
  const theirs = links[alive[0] ?? '']?.fingerprint ?? '';
  const better = 'us' < theirs ? 'outbound' : 'inbound';
  return alive.findLast((id) => links[id]?.direction === better) ?? alive.at(-1) ?? null;
}
