/** Builds an invite: the addresses to dial, the fingerprints expected there, and the leader to follow. */
import { delay } from '../../../actors/index.ts';
import {
  type BookRow,
  hasAnswered,
  type Invite,
  inviteFromParts,
  inviteInvitersMax,
  inviteNamesMax,
  isNamedAddress,
  isObject,
  isPrivateAddress,
  parseTimestamp,
  refusalOf,
} from '../protocol/index.ts';
import type { Refusal, Result } from '../protocol/types.ts';
import { knownAddresses, signedPayloadOf } from './grove-view.ts';
import type { NodeView } from './node-view.ts';
import type { PeerStatus, ServedNode } from './served-node.ts';

const ownAddressesMax = 8;
/**
 * In an invite, at most this many other members are listed before this node's private addresses. An invite
 * holds only a limited number of addresses, so more members would leave no room for those private addresses.
 */
const earlyMembersMax = 3;

// i[impl grove.invite] g[impl enrolment.reachable]
/**
 * Builds an invite. Its addresses come in this order:
 * 1. This node's public addresses.
 * 2. Linked members that are known to accept dials, those with a public address first.
 * 3. This node's private addresses.
 * 4. The other linked members.
 * 5. Members that have no link now, but are known to accept dials.
 *
 * Members behind NAT are left out, and so is the member that is being `invited`.
 */
export function buildInvite(
  parts: { readonly node: ServedNode; dialableAddresses(): readonly string[] },
  invited?: string,
): Result<Invite, Refusal> {
  const { node } = parts;
  const status = node.status();
  if (!status.is_member) return refusalOf('no-grove');
  const payload = signedPayloadOf(node);
  if (!payload.ok) return payload;
  const peers = node.peers();
  if (!peers.ok) return peers;

  const own = parts.dialableAddresses().map((address) => ({ address, fingerprint: status.own_fp }));
  const members = (connected: boolean, isHub: boolean) =>
    peers.value
      .filter((peer) => peer.connected === connected && canBeDialled(peer) === isHub)
      .filter(({ fingerprint, behind_nat }) => fingerprint !== invited && behind_nat !== true)
      .map((peer) => addressesOf(peer).map((address) => ({ address, fingerprint: peer.fingerprint })));
  const isPrivate = ([first]: typeof own) => Number(isPrivateAddress(first?.address ?? ''));
  const reached = members(true, true).toSorted((left, right) => isPrivate(left) - isPrivate(right));
  const others = [...members(true, false), ...members(false, true)].flat();
  const names = [...own, ...reached.flat(), ...others]
    .filter(({ address }) => isNamedAddress(address))
    .slice(0, inviteNamesMax);
  const numbers = (some: typeof own) => some.filter(({ address }) => !isNamedAddress(address));
  const ownNumbers = numbers(own).slice(0, ownAddressesMax);
  const inviters = [
    ...ownNumbers.filter(({ address }) => !isPrivateAddress(address)),
    ...numbers(reached.slice(0, earlyMembersMax).flat()),
    ...ownNumbers.filter(({ address }) => isPrivateAddress(address)),
    ...numbers(reached.slice(earlyMembersMax).flat()),
    ...numbers(others),
  ]
    .filter(({ address, fingerprint }) => inviteFromParts(address, fingerprint, status.leader_fp).ok)
    .slice(0, inviteInvitersMax - names.length);
  if (inviters.length === 0) return refusalOf('no-address');
  const { recovery_key } = isObject(payload.value.payload) ? payload.value.payload : {};
  return {
    ok: true,
    value: {
      inviters,
      ...(names.length === 0 ? {} : { names }),
      leader_fp: status.leader_fp,
      leader_key: payload.value.leader_key,
      grove_id: status.grove_id,
      ...(typeof recovery_key === 'string' && { recovery_key }),
    },
  };
}

/**
 * Whether a member is known to accept dials: either a dial has reached it, or an operator has given its
 * address.
 */
export function canBeDialled({ reached_at, given_at }: Pick<PeerStatus, 'reached_at' | 'given_at'>): boolean {
  return reached_at !== undefined || given_at !== undefined;
}

/**
 * Picks up to three addresses of a member: its best IP address, its best address in the other IP family, and
 * its host name. The second address is for sites that have only IPv4 or only IPv6.
 */
function addressesOf(peer: PeerStatus): readonly string[] {
  const known = [peer.reached_at, peer.given_at, ...peer.addresses].filter(
    (address) => address !== undefined,
  );
  const [best, ...numbers] = known.filter((address) => !isNamedAddress(address));
  const ofOtherVersion = canBeDialled(peer)
    ? numbers.filter((address) => address.startsWith('[') !== best?.startsWith('['))
    : [];
  const second = ofOtherVersion.find((address) => !isPrivateAddress(address)) ?? ofOtherVersion[0];
  return [best, second, known.find(isNamedAddress)].filter((address) => address !== undefined);
}

// g[impl enrolment.reachable]
/**
 * Returns the address that an operator gave the leader for a member, provided that the member has connected
 * since.
 *
 * This matters for a hub that was invited with `--at` and then dialled the leader itself. The leader does not
 * dial a member with which it already has a link. So no dial ever confirms the hub's address, and the
 * operator's word is the only evidence.
 */
export function givenAddressOf(row: BookRow | undefined): Pick<PeerStatus, 'given_at'> {
  if (row === undefined || row.lastConnectedAt === null) return {};
  const given = row.addresses.flatMap(({ address, source }) => (source === 'configured' ? [address] : []));
  const given_at = given.find((address) => !isPrivateAddress(address)) ?? given[0];
  return given_at === undefined ? {} : { given_at };
}

const namedWithinMs = 5_000;
const lookEveryMs = 100;

// g[impl enrolment.reachable]
/**
 * On the leader, waits until every hub that has just connected has announced its own addresses, so that an
 * invite can include them. A hub announces them two seconds after it connects. The wait ends after
 * `namedWithinMs` at the latest.
 */
export async function hubsNamedAddresses(parts: NodeView): Promise<void> {
  if (parts.system.membership?.role !== 'leader') return;
  const isAwaited = (row: BookRow) =>
    row.direction !== null &&
    row.links === null &&
    parts.clock.now() - (parseTimestamp(row.lastConnectedAt ?? '') ?? 0) < namedWithinMs &&
    (hasAnswered(row) || givenAddressOf(row).given_at !== undefined);
  for (let waitedMs = 0; waitedMs < namedWithinMs; waitedMs += lookEveryMs) {
    if (!Object.values(knownAddresses(parts)).some(isAwaited)) return;
    await delay(parts.clock, lookEveryMs);
  }
}
