/**
 * Keeps the leader from revoking a hub if some members know no other hub. Those members would be stranded:
 * they could no longer reach the grove.
 *
 * Reports carry no addresses, so the leader has to infer which hubs a member knows. It assumes that a member
 * knows a hub if the member has a version that lists the hub, and was running after the hub had joined.
 * Without such evidence the member counts as stranded, because a needless refusal is cheaper than a journey
 * to the member's site.
 */

import type { Named } from '../../support/text/index.ts';
import type { Refused } from '../protocol/index.ts';
import {
  fewOf,
  guarded,
  isListed,
  isPrivateAddress,
  memberFingerprints,
  normalisePeerAddress,
  parseNamedAddress,
  printable,
} from '../protocol/index.ts';
import { wantedVersion } from './grove-view.ts';
import type { KnownMember, PeerStatus, ServedNode } from './served-node.ts';

type KnownPeer = Pick<
  PeerStatus,
  'fingerprint' | 'connected' | 'addresses' | 'reached_at' | 'given_at' | 'behind_nat' | 'last_connected_at'
>;

/** The facts from which the leader infers whether a member would be stranded without a hub. */
export interface FleetEvidence {
  readonly peers: readonly KnownPeer[];
  readonly members: readonly KnownMember[];
  /** Whether any member has dialled the leader, which shows that the leader accepts dials. */
  readonly wasDialled: boolean;
  /**
   * Returns the sorted fingerprints of the members in version `seq`, or null if the leader no longer has that
   * version.
   */
  listedBy(seq: number): readonly string[] | null;
}

const namedMax = 10;
const running: readonly KnownMember['state'][] = ['up-to-date', 'applying', 'failing', 'behind'];

/**
 * Refuses to remove a hub if some members know no other hub. Returns null when the removal may go ahead.
 * `successorAt` is the address of a new machine that replaces the hub in the same version.
 */
export function refuseStranding(
  node: ServedNode,
  hub: Named | undefined,
  successorAt?: string,
): Refused | null {
  return hub === undefined ? null : (refuseStrandingAll(node, [hub], successorAt)[0] ?? null);
}

// g[impl removal.last-hub]
/**
 * Like `refuseStranding`, for several members that are removed in one version. A member that is being removed
 * does not count as a remaining hub, and does not count as stranded.
 */
export function refuseStrandingAll(
  node: ServedNode,
  gone: readonly Named[],
  successorAt?: string,
): readonly Refused[] {
  const peers = node.peers();
  if (!peers.ok) return [];
  const hubs = new Set(hubsAmong(peers.value).map(({ fingerprint }) => fingerprint));
  const goneHubs = gone.filter(({ fingerprint }) => hubs.has(fingerprint));
  if (goneHubs.length === 0) return [];
  const status = node.status();
  if (!status.is_member || status.role !== 'leader') return [];
  const lists = new Map<number, readonly string[] | null>();
  const listedBy = (seq: number) =>
    lists.getOrInsertComputed(seq, () => {
      const version = wantedVersion(node, seq);
      return version.ok ? memberFingerprints(version.value) : null;
    });
  const leaving = new Set(gone.map(({ fingerprint }) => fingerprint));
  const fleet = {
    peers: peers.value,
    members: node.memberStates().filter(({ fingerprint }) => !leaving.has(fingerprint)),
    wasDialled: status.was_dialled === true,
    listedBy,
  };
  return goneHubs.flatMap((hub) => {
    const stranded = strandedWithout(fleet, hub.fingerprint, successorAt);
    if (stranded.length === 0) return [];
    const names = stranded.map(({ label }) => printable(label, 64));
    const facts = { hub: printable(hub.label, 64), labels: fewOf(names, namedMax) };
    return guarded('last-hub', facts, { stranded: stranded.map(({ fingerprint }) => fingerprint) });
  });
}

export function strandedWithout(
  fleet: FleetEvidence,
  fingerprint: string,
  successorAt?: string,
): readonly Named[] {
  const hubs = hubsAmong(fleet.peers);
  const hub = hubs.find((one) => one.fingerprint === fingerprint);
  if (hub === undefined) return [];
  const states = new Map(fleet.members.map((member) => [member.fingerprint, member.state]));
  const others = hubs.filter(
    (one) => one !== hub && running.includes(states.get(one.fingerprint) ?? 'unknown'),
  );
  if (keepsAnswering(hub, others, successorAt)) return [];
  const dialable = new Set(hubs);
  const dependants = new Set(
    fleet.peers
      .filter((peer) => !dialable.has(peer) && !reachesLeader(peer, fleet, hub))
      .map((peer) => peer.fingerprint),
  );
  return fleet.members.filter((member) => {
    // A member that has never sent a report (`seq` is null) cannot be stranded. It has not joined yet, and
    // gets a fresh invite when it joins.
    if (!dependants.has(member.fingerprint) || member.seq === null) return false;
    const listed = fleet.listedBy(member.seq);
    if (listed !== null && !isListed(listed, fingerprint)) return false;
    return !others.some((other) => knowsHub(fleet, member, other));
  });
}

/**
 * Picks the hubs, which are the members that can be dialled. If any hub has a public address, hubs with only
 * private addresses are left out, because they serve just their own site.
 */
function hubsAmong(peers: readonly KnownPeer[]): readonly KnownPeer[] {
  const dialable = peers.filter((peer) => dialledAt(peer).length > 0);
  const inPublic = dialable.filter(isInPublic);
  return inPublic.length > 0 ? inPublic : dialable;
}

function isInPublic(peer: KnownPeer): boolean {
  return !dialledAt(peer).every(isPrivateAddress);
}

function dialledAt({ reached_at, given_at }: KnownPeer): readonly string[] {
  return [reached_at, given_at].filter((address) => address !== undefined);
}

/**
 * Whether members can go on dialling an address of `hub` after that hub is removed, because another machine
 * will answer there. This is so if a remaining hub has one of its addresses, or if the machine that replaces
 * it does (`successorAt`). If `hub` has a host name, a replacement at any address will do, because the name
 * can be pointed at the new machine.
 */
function keepsAnswering(
  hub: KnownPeer,
  others: readonly KnownPeer[],
  successorAt: string | undefined,
): boolean {
  const names = hub.addresses.filter((address) => parseNamedAddress(address) !== null);
  const known = [...dialledAt(hub), ...names];
  if (
    successorAt !== undefined &&
    (names.length > 0 || known.includes(normalisePeerAddress(successorAt) ?? ''))
  )
    return true;
  return others.some(({ addresses }) => addresses.some((address) => known.includes(address)));
}

function reachesLeader(
  { connected, last_connected_at, behind_nat, addresses: [address = ''] }: KnownPeer,
  { wasDialled }: FleetEvidence,
  hub: KnownPeer,
): boolean {
  if (connected) return true;
  // Do not assume that a disconnected member with a private address can still reach the leader. Its machine
  // may have been set up in the leader's own network, and then shipped to a site from which it can reach only
  // the public hub.
  if (isInPublic(hub) && isPrivateAddress(address)) return false;
  return last_connected_at !== null && (wasDialled || behind_nat !== true);
}

function knowsHub(
  { listedBy }: FleetEvidence,
  { seq, state, since, heard_at }: KnownMember,
  hub: KnownPeer,
): boolean {
  const isListedBy = (version: number) => version > 0 && isListed(listedBy(version) ?? [], hub.fingerprint);
  if (seq === null || !isListedBy(seq)) return false;
  if (running.includes(state) || isListedBy(seq - 1)) return true;
  // The member's newest version is the first that lists the hub, so the member may have stopped running right
  // after the hub was added. It can have learned the hub's address only if the hub connected before that. So
  // check that the hub connected while the member was still running.
  const ranUntil = state === 'off' ? since : heard_at;
  return (
    ranUntil !== null &&
    hub.last_connected_at !== null &&
    Date.parse(hub.last_connected_at) < Date.parse(ranUntil)
  );
}
