/** Reads the state of the grove from the snapshots of the running actors, and from the store. */

import type { ActorRefFrom } from 'xstate';
import { bookOf, namedVersion, noticesOf, relayStateOf, treeStateOf } from '../../../actors/index.ts';
import { type peerMachine, peerName } from '../../../machines/index.ts';
import { ByFingerprint, payloadView, type RelayState, refusalOf } from '../protocol/index.ts';
import type { Payload, Refusal, Result } from '../protocol/types.ts';
import type { NodeView } from './node-view.ts';
import type { StoredPayload } from './results.ts';
import type { GroveState } from './served-node.ts';
import type { NamedMember } from './settings/types.ts';
import { namedMember } from './settings/views.ts';

type View = Pick<NodeView, 'system'>;

export function stateOf({ system }: View): GroveState {
  const snapshot = system.supervisor.getSnapshot();
  if (snapshot.matches('revoked') || snapshot.matches('removed')) return 'revoked';
  if (snapshot.context.degraded !== null) return 'degraded';
  if (snapshot.matches({ member: { following: 'suspectedRevoked' } })) return 'suspected-revoked';
  if (snapshot.matches({ member: 'leading' })) return 'leading';
  if (snapshot.matches({ member: 'following' })) return 'following';
  if (snapshot.matches('joining')) return 'joining';
  return snapshot.context.membership === null
    ? 'outside'
    : snapshot.context.membership.role === 'leader'
      ? 'leading'
      : 'following';
}

/** The payload in force, or null outside a grove. */
export function currentPayload({ system }: View): Payload | null {
  const { membership } = system;
  const cached = membership === null ? null : system.cache.get(membership.version);
  return cached === null ? null : cached.payload;
}

/** The links on which both sides have said hello, by the peer's fingerprint. */
export function connectedPeers({ system }: View) {
  const { links } = noticesOf(system.supervisor.system).links;
  const greeted = Object.values(links).filter(({ greetedAt }) => greetedAt !== null);
  return new Map(greeted.map((link) => [link.fingerprint, link]));
}

/**
 * Returns the address book, in which the node keeps the addresses for dialling each member, by fingerprint.
 */
export function knownAddresses({ system }: View) {
  return bookOf(system.supervisor.getSnapshot());
}

/** Returns the broadcast tree's state of each link, such as the version that the peer is known to have. */
export function knownLinks({ system }: View) {
  return treeStateOf(system.supervisor.system) ?? { links: [] };
}

/**
 * The newest report of each member (`known`), and the members to which this node has lost its link (`lost`).
 * The times in both come from the monotonic clock.
 */
export function knownReports({ system }: View): Pick<RelayState, 'known' | 'lost'> {
  return relayStateOf(system.supervisor.system) ?? { known: ByFingerprint.of([]), lost: [] };
}

/** Returns the protocol version that the peer on this link announced in its last `hello` message. */
export function spokenOver({ system }: View, linkId: string): number | null {
  const peer: ActorRefFrom<typeof peerMachine> | undefined = system.supervisor.system.get(peerName(linkId));
  return peer?.getSnapshot().context.hello?.protocol_version ?? null;
}

/**
 * Finds a version by its number. A version that the grove has discarded (set aside) is found by the beginning
 * of its hash instead. The default is the version in force.
 */
export function wantedVersion(node: NodeView, seq?: number | string): Result<Payload, Refusal> {
  const current = currentPayload(node);
  if (current === null) return refusalOf('no-grove');
  if (seq === undefined || seq === current.seq) return { ok: true, value: current };
  const stored = namedVersion(node.store, seq);
  return stored.ok ? { ok: true, value: payloadView(stored.value.signed.payload) } : stored;
}

/** Returns the version in force, or a refusal if this node is not the leader. */
export function ledVersion(node: NodeView): Result<Payload, Refusal> {
  const current = wantedVersion(node);
  const leader = current.ok ? current.value.leader_fp : node.ownFingerprint;
  return leader === node.ownFingerprint ? current : refusalOf('not-leader', leader);
}

/** Finds a version like `wantedVersion`, and returns it with its signature. */
export function signedPayloadOf(
  { system, store }: NodeView,
  seq?: number | string,
): Result<StoredPayload, Refusal> {
  const { membership } = system.supervisor.getSnapshot().context;
  if (membership === null) return refusalOf('no-grove');
  const current = seq === undefined ? system.cache.get(membership.version) : null;
  if (current !== null) return { ok: true, value: { ...current.signed } };
  const stored = namedVersion(store, seq ?? membership.version.seq);
  return stored.ok ? { ok: true, value: { ...stored.value.signed } } : stored;
}

export function namedMembers(node: View): Result<readonly NamedMember[], Refusal> {
  const members = currentPayload(node)?.members.map(({ fp, label }) => ({ fingerprint: fp, label }));
  return members === undefined ? refusalOf('no-grove') : { ok: true, value: members };
}

/** A member's label in the version in force, or else the beginning of its fingerprint. */
export function memberName(node: View, fingerprint: string): string {
  return namedMember(currentPayload(node) ?? { members: [] }, fingerprint).label;
}
