/** Reads from the database the state that goes into the node's recovery file. */

import { healingNote, rejoinRouteNote } from '../../ports/index.ts';
import type { AddressRow, PayloadInForce, PeerRow } from '../../ports/store.ts';
import type { RejoinRoute } from '../../ports/store-care.ts';
import {
  beginnersOf,
  confirmedVersion,
  isLater,
  isListed,
  memberFingerprints,
  pinsOf,
} from '../../protocol/index.ts';
import type { NodeStore } from '../node-store.ts';
import type { RecoveryState } from './recovery-state.ts';

const targetsMax = 32;
const targetsPerMemberMax = 4;
const callersMax = 32;

// g[impl healing.record]
export function recoveryStateOf(store: NodeStore, hasToken = false): RecoveryState {
  const rejoinRoute = store.note(rejoinRouteNote);
  const healing = store.note(healingNote);
  const membership = store.inForce();
  const role = store.recording.leads() ? ('leader' as const) : ('member' as const);
  // A leader records no peers in its recovery file. A member needs them to rejoin after losing its database,
  // but a leader never rejoins. Leaving them out also saves reading the address book at each publish.
  const route =
    membership === null
      ? rejoinRoute
      : rejoinRouteOf(membership, role === 'leader' ? [] : store.recording.reachedPeers(), rejoinRoute);
  const floor = store.recording.lastFloor();
  const place = route === null ? floor && { is: 'left' as const, floor } : { is: role, way: route };
  if (place === null && !hasToken) return { is: 'new' };
  const unconfirmedKeys = store.operatorKeys.unconfirmed();
  const own = {
    operatorKeys: store.operatorKeys.list(),
    ...(unconfirmedKeys.length > 0 && { unconfirmedKeys }),
    machineId: store.recording.machineId(),
    healing,
  };
  // Put the fields that change often last. When a field's length changes, all later bytes of the recovery
  // file shift, and their disk blocks have to be rewritten.
  return { ...(store.extension?.recoveryState(store, own) ?? own), ...(place ?? { is: 'enrolling' }) };
}

function rejoinRouteOf(
  membership: PayloadInForce,
  peers: readonly PeerRow[],
  earlier: RejoinRoute | null,
): RejoinRoute {
  const { payload, leaderKey, current, revokedAtSeq } = membership;
  const { grove_id: groveId, leader_fp: leader } = payload;
  const { founder, recoveryKey } = pinsOf(leader, payload);
  const [beginner = leader] = beginnersOf(leader, payload);
  const leaders = [leader, ...(payload.standby ?? []).map(({ leader_fp }) => leader_fp)];
  // A peer counts as a member if its row in the address book has a label, or if the payload lists it. Both
  // tests are needed. After a damaged database was rebuilt, the rows have no labels until the next payload.
  // And on a revoked node, only the labels show who the members were before its removal.
  const listed = memberFingerprints(payload);
  const members = peers.filter(({ fingerprint, label }) => label !== null || isListed(listed, fingerprint));
  const met = members.flatMap(({ fingerprint, lastConnectedAt }) => (lastConnectedAt ? [fingerprint] : []));
  const { seq, termChain: line } = current;
  const isBehind = earlier?.groveId === groveId && isLater(confirmedVersion(earlier), current);
  return {
    groveId,
    isRevoked: revokedAtSeq !== null,
    leaderFingerprint: founder ?? leader,
    leaderKey: (founder ?? leader) === leader ? leaderKey : null,
    recoveryKey,
    beginner,
    confirmed: isBehind
      ? earlier.confirmed
      : { seq, ...(line !== undefined && { line }), createdAt: payload.created_at },
    hasPeers: revokedAtSeq !== null || payload.members.length > 1 || (isBehind && earlier.hasPeers === true),
    targets: targetsOf(members, leaders),
    callers: [...new Set([...leaders, ...met])].slice(0, callersMax),
  };
}

/**
 * Chooses the addresses that the node will dial if it has to rebuild its database. It prefers those of the
 * leader and the standbys, and those that are most likely to answer.
 */
function targetsOf(members: readonly PeerRow[], leaders: readonly string[]): RejoinRoute['targets'] {
  return members
    .flatMap(({ fingerprint, addresses }) =>
      addresses
        .map((row) => ({ fingerprint, address: row.address, rank: rankOf(row) }))
        .sort((left, right) => left.rank - right.rank || (left.address < right.address ? -1 : 1))
        .slice(0, targetsPerMemberMax)
        .map((target) => (leaders.includes(fingerprint) ? { ...target, rank: target.rank - 1.5 } : target)),
    )
    .sort((left, right) => left.rank - right.rank)
    .slice(0, targetsMax)
    .map(({ fingerprint, address }) => ({ fingerprint, address }));
}

function rankOf({ source, reach }: AddressRow): number {
  if (reach === 'dialled') return 0;
  if (reach === 'marked' || source === 'configured') return 1;
  return reach === 'source' ? 3 : 2;
}
