/** Builds an invite: the addresses to dial, the fingerprints expected there, and the leader to follow. */
import {
  type Invite,
  inviteFromParts,
  inviteInvitersMax,
  inviteNamesMax,
  isObject,
  isPrivateAddress,
  parseNamedAddress,
} from '../protocol/index.ts';
import type { Json, Refusal, Verdict } from '../protocol/types.ts';
import { refuse } from './errors.ts';
import type { MethodNode } from './method.ts';

const ownAddressesMax = 8;
/** Members before the node's private addresses. More would push those out of the invite. */
const earlyMembersMax = 3;

// i[impl grove.invite] g[impl enrolment.reachable]
/**
 * In this order: the node's public addresses, linked members that a dial has reached (at a public address first), its private
 * addresses, other linked members, and reached members without a link. Members behind NAT and the `invited` one are left out.
 */
export function buildInvite(
  node: Pick<MethodNode, 'control' | 'dialableAddresses'>,
  invited?: string,
): Verdict<Invite, Refusal> {
  const status = node.control.status();
  if (!status.is_member) return refuse('not_found', 'this node is in no grove: run grove init first');
  const payload = node.control.payload();
  if (!payload.ok) return payload;
  const peers = node.control.peers();
  if (!peers.ok) return peers;

  const isName = (address: string) => parseNamedAddress(address) !== null;
  const own = node.dialableAddresses().map((address) => ({ address, fingerprint: status.own_fp }));
  const members = (connected: boolean, isReached: boolean) =>
    peers.value
      .filter((peer) => peer.connected === connected && (peer.reached_at !== undefined) === isReached)
      .filter(({ fingerprint, behind_nat }) => fingerprint !== invited && behind_nat !== true)
      .flatMap(({ addresses, reached_at, fingerprint }) =>
        [reached_at ?? addresses.find((address) => !isName(address)), addresses.find(isName)].flatMap(
          (address) => (address === undefined ? [] : [{ address, fingerprint }]),
        ),
      );
  const reached = members(true, true).toSorted(
    (left, right) => Number(isPrivateAddress(left.address)) - Number(isPrivateAddress(right.address)),
  );
  const others = [...members(true, false), ...members(false, true)];
  const names = [...own, ...reached, ...others]
    .filter(({ address }) => isName(address))
    .slice(0, inviteNamesMax);
  const numbers = (some: typeof own) => some.filter(({ address }) => !isName(address));
  const ownNumbers = numbers(own).slice(0, ownAddressesMax);
  const inviters = [
    ...ownNumbers.filter(({ address }) => !isPrivateAddress(address)),
    ...numbers(reached).slice(0, earlyMembersMax),
    ...ownNumbers.filter(({ address }) => isPrivateAddress(address)),
    ...numbers(reached).slice(earlyMembersMax),
    ...numbers(others),
  ]
    .filter(({ address, fingerprint }) => inviteFromParts(address, fingerprint, status.leader_fp).ok)
    .slice(0, inviteInvitersMax - names.length);
  if (inviters.length === 0)
    return refuse('requirements_invalid', 'this node has no IP address that others can dial');
  return {
    ok: true,
    value: {
      inviters,
      ...(names.length === 0 ? {} : { names }),
      leader_fp: status.leader_fp,
      leader_key: payload.value.leader_key,
      grove_id: status.grove_id,
      ...recoveryKeyOf(payload.value.payload),
    },
  };
}

function recoveryKeyOf(payload: Json): Pick<Invite, 'recovery_key'> {
  const key = isObject(payload) ? payload.recovery_key : undefined;
  return typeof key === 'string' ? { recovery_key: key } : {};
}
