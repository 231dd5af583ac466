/**
 * The broadcast tree in short words: links and payloads go by names, and what goes out is text that reads
 * like a log: `a: hello p5 eager`, `b: p6`, `c: p6 as patch of p5`, `search in 15 ms`.
 */

import { handleInTree, initialTree } from '../../../../src/node/protocol/gossip/broadcast-tree.ts';
import type {
  Offer,
  TreeEvent,
  TreeOutput,
  TreeState,
} from '../../../../src/node/protocol/gossip/tree-state.ts';
import type { HelloMessage, PushMode, VersionId } from '../../../../src/node/protocol/types.ts';
import type { Claim } from '../../../../src/node/protocol/wire/hello-from.ts';

type EventOf<Type extends TreeEvent['type']> = Extract<TreeEvent, { type: Type }>;

/** Payload `p6` has the number 6, `q6` is another one under that number, and `l6` has a long line. */
export function payload(name: string): VersionId {
  return { seq: Number(name.slice(1)), hash: name };
}

const announceFirstBytes = 8_192;

function lineBytesOf(name: string): number {
  return name.startsWith('l') ? announceFirstBytes + 1 : announceFirstBytes;
}

/** `a2` is another link to the peer `a`. */
function peerOf(linkId: string): string {
  return linkId.replace(/\d+$/, '');
}

function claim(name: string): Claim {
  return {
    groveId: 'grove',
    leaderFingerprint: 'leader',
    leaderKey: 'key',
    role: 'follower',
    version: payload(name),
  };
}

/** A member that holds this payload and has no links; `null` is a node that joins. */
export function holding(name: string | null): TreeState {
  return initialTree({
    fingerprint: 'us',
    boot: '7',
    announceFirstBytes,
    claim: name === null ? null : claim(name),
    lineBytes: lineBytesOf(name ?? ''),
  });
}

export function opens(linkId: string, { isKnown = false } = {}): TreeEvent {
  return { type: 'link.opened', linkId, fingerprint: peerOf(linkId), isKnown };
}

/**
 * What a hello says besides the payload its sender holds. `push: undefined` is one of a program that lacks
 * lazy links.
 */
interface Wishes {
  readonly push?: PushMode | undefined;
  readonly patches?: boolean | undefined;
  readonly nonce?: string;
}

const lazy: Wishes = { push: 'hello' };
const old: Wishes = { push: undefined, patches: undefined };

function helloOf(linkId: string, name: string, wishes: Wishes): HelloMessage {
  const { push, patches, nonce } = { push: 'version' as const, patches: true, nonce: '41', ...wishes };
  return {
    type: 'hello',
    grove_id: 'grove',
    our_seq: payload(name).seq,
    our_payload_hash: name,
    our_role: 'follower',
    our_fingerprint: peerOf(linkId),
    protocol_version: 2,
    large: true,
    nonce,
    ...(push === undefined ? {} : { push }),
    ...(patches === undefined ? {} : { patches }),
  };
}

/** The first hello of the peer. */
export function greets(linkId: string, name: string, wishes: Wishes = {}): TreeEvent {
  return { type: 'link.greeted', linkId, hello: helloOf(linkId, name, wishes) };
}

/** A later hello, which wants payloads: an announcement, or a graft when it claims nothing new. */
export function says(linkId: string, name: string, wishes: Wishes = {}): TreeEvent {
  return { type: 'link.heard', linkId, hello: helloOf(linkId, name, wishes) };
}

/** A later hello that wants announcements. */
export function prunes(linkId: string, name: string): TreeEvent {
  return says(linkId, name, lazy);
}

/** The first hello of a program that knows neither lazy links nor patches. */
export function greetsPlainly(linkId: string, name: string): TreeEvent {
  return greets(linkId, name, old);
}

/**
 * A payload came over this link and is verified. The payload can be forwarded as a patch of its predecessor.
 */
export function brings(
  linkId: string,
  name: string,
  changes: Partial<EventOf<'payload.verified'>> = {},
): TreeEvent {
  return { ...verified(name), linkId, fingerprint: peerOf(linkId), boot: '41', ...changes };
}

/** The payload was made here. */
export function publishes(name: string, membersRemoved: readonly string[] = []): TreeEvent {
  return { ...verified(name), membersRemoved };
}

function verified(name: string): EventOf<'payload.verified'> {
  const { seq } = payload(name);
  const offer: Offer = {
    version: payload(name),
    lineBytes: lineBytesOf(name),
    patch: seq > 1 ? { base: `${name[0]}${seq - 1}`, lineBytes: 300 } : null,
  };
  return { type: 'payload.verified', linkId: null, fingerprint: 'us', boot: null, offer, membersRemoved: [] };
}

export function stores(name: string): TreeEvent {
  return { type: 'payload.stored', claim: claim(name), lineBytes: lineBytesOf(name) };
}

/** Another link to the same peer takes the place of this one. */
export function replaces(keptId: string, linkId: string, isSameProcess = true): TreeEvent {
  return { type: 'link.replaced', linkId, keptId, isSameProcess };
}

export function ends(linkId: string): TreeEvent {
  return { type: 'link.gone', linkId };
}

/** The payload came over this link a second time. */
export function copies(linkId: string, name: string): TreeEvent {
  return { type: 'payload.copied', linkId, seq: payload(name).seq };
}

export function refuses(name: string): TreeEvent {
  return { type: 'payload.refused', hash: name };
}

export const searchIsDue: TreeEvent = { type: 'search.due' };
export const announcementsAreDue: TreeEvent = { type: 'announcements.due' };
export const restIsDue: TreeEvent = { type: 'rest.due' };
/** The timers after which every peer has been told which payload is stored here. */
export const longRest = [restIsDue, restIsDue] as const;

/** The state after these events. */
export function walk(state: TreeState, ...events: readonly TreeEvent[]): TreeState {
  return events.reduce((before, event) => handleInTree(before, event).state, state);
}

/** All outputs of the last event, as text. */
export function outputs(state: TreeState, ...events: readonly TreeEvent[]): readonly string[] {
  const last = events.at(-1);
  if (last === undefined) throw new Error('outputs of no event');
  return handleInTree(walk(state, ...events.slice(0, -1)), last).outputs.map(textOf);
}

/** The same without timers. */
export function lines(state: TreeState, ...events: readonly TreeEvent[]): readonly string[] {
  return outputs(state, ...events).filter((text) => text.includes(': '));
}

function textOf(output: TreeOutput): string {
  switch (output.do) {
    case 'say-hello': {
      const { our_payload_hash: held, push, patches } = output.hello;
      const wish = push === 'version' ? 'eager' : 'lazy';
      return `${output.linkId}: hello ${held || 'nothing'} ${wish}${patches === true ? '' : ' without patches'}`;
    }
    case 'send-payload': {
      const { linkId, version, base } = output;
      return `${linkId}: ${version.hash}${base === null ? '' : ` as patch of ${base}`}`;
    }
    case 'close-link':
      return `${output.linkId}: close`;
    case 'wait':
      return `${output.timer} in ${output.ms} ms`;
    case 'stop-waiting':
      return `no ${output.timer}`;
  }
}

/** Runs rounds of announcements until every peer is told. */
export function settled(state: TreeState): TreeState {
  let next = state;
  for (let round = 0; next.announcing && round < 3; round += 1) next = walk(next, announcementsAreDue);
  return next;
}

/** Both ends of each link hold this payload. */
export function linked(name: string, ...linkIds: readonly string[]): TreeState {
  return walk(holding(name), ...linkIds.flatMap((linkId) => [opens(linkId), greets(linkId, name)]));
}

/**
 * A member that holds `p5`, which link `a` brought. Links `b`, `c` and `d` are lazy for their peers, which
 * get their payloads elsewhere, and eager for us.
 */
export const fed: TreeState = settled(
  walk(
    linked('p4', 'a', 'b', 'c', 'd'),
    ...['b', 'c', 'd'].map((linkId) => prunes(linkId, 'p4')),
    brings('a', 'p5'),
    stores('p5'),
    ...['b', 'c', 'd'].map((linkId) => prunes(linkId, 'p5')),
  ),
);
