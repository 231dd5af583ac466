/** One grove in place of another: joining a new one from a grove, and founding one anew when nobody can lead the old one. */
import { nanoid } from 'nanoid';
import { lastListing, type SettledRequest, upgradeNeeded } from '../../../actors/index.ts';
import type { JoinRequest } from '../../../machines/events.ts';
import type { GroveCommand } from '../../operator/index.ts';
import { type Invite, inviteInvitersMax, invitersOf } from '../../protocol/index.ts';
import type { RequestActor } from '../../protocol/types.ts';
import type { ControlSources } from './control-sources.ts';
import { connectedPeers, currentPayload, knownAddresses } from './grove-view.ts';

export async function joinGrove(
  parts: ControlSources,
  { invite, acceptRollback = false, instead = false }: Extract<GroveCommand, { type: 'join' }>,
  actor: RequestActor,
): Promise<SettledRequest> {
  const join = () => parts.system.request(joinRequest(invite, acceptRollback, actor));
  return instead ? changeGroves(parts, invite, join, actor) : join();
}

function joinRequest(invite: Invite, acceptRollback: boolean, actor: RequestActor): JoinRequest {
  const { leader_fp, leader_key, grove_id, recovery_key } = invite;
  const pin = {
    leaderFingerprint: leader_fp,
    leaderKey: leader_key,
    groveId: grove_id,
    acceptRollback,
    ...(recovery_key === undefined ? {} : { recoveryKey: recovery_key }),
  };
  return { type: 'join', requestId: nanoid(), actor, targets: invitersOf(invite), pin };
}

// g[impl membership.instead]
/**
 * Leaves the present grove and joins another one, or the same with another recovery key. If the join fails, the node returns
 * through members that it knows. In the grove of the invite already, it learns the addresses of members.
 */
async function changeGroves(
  parts: ControlSources,
  invite: Invite,
  join: () => Promise<SettledRequest>,
  actor: RequestActor,
): Promise<SettledRequest> {
  const { system } = parts;
  const { standing } = system.supervisor.getSnapshot().context;
  if (standing === null) return join();
  const knownKey = standing.succession?.recoveryKey ?? null;
  const isKeyOther = knownKey !== null && knownKey !== (invite.recovery_key ?? null);
  if (standing.groveId === invite.grove_id && !isKeyOther) return join();
  const inviters = waysBack(parts);
  const left = await system.request({ type: 'leave', requestId: nanoid(), actor, force: true });
  if (!left.ok) return left;
  const joined = await join();
  if (joined.ok) return joined;
  const { groveId: grove_id, leaderFingerprint: leader_fp, leaderKey: leader_key } = standing;
  const recovery = knownKey === null ? {} : { recovery_key: knownKey };
  const back =
    inviters.length === 0
      ? null
      : await system.request(
          joinRequest({ inviters, leader_fp, leader_key, grove_id, ...recovery }, true, actor),
        );
  const where = back?.ok === true ? 'the node is back in its grove' : 'the node is in no grove now';
  return { ok: false, reason: { ...joined.reason, message: `${joined.reason.message}; ${where}` } };
}

/** Addresses of members, those that are linked first. */
function waysBack(parts: ControlSources): Invite['inviters'] {
  const book = knownAddresses(parts);
  const connected = connectedPeers(parts);
  const others = currentPayload(parts)?.members.filter(({ fp }) => fp !== parts.ownFingerprint) ?? [];
  return others
    .toSorted((left, right) => Number(connected.has(right.fp)) - Number(connected.has(left.fp)))
    .flatMap(({ fp }) => {
      const address = book[fp]?.addresses[0]?.address;
      return address === undefined ? [] : [{ address, fingerprint: fp }];
    })
    .slice(0, inviteInvitersMax);
}

// g[impl membership.found-again]
/**
 * Continues a grove without a leader as a new grove led by this node, with the same members, params and secrets. Secrets that the
 * operator has to set anew are in the answer.
 */
export async function foundAgain(parts: ControlSources, actor: RequestActor): Promise<SettledRequest> {
  const { system, store, ownFingerprint } = parts;
  const listing = lastListing(store, ownFingerprint);
  const own = listing?.payload.members.find(({ fp }) => fp === ownFingerprint);
  if (listing === null || own === undefined) {
    const message = 'this node is in no grove: run `grove init` or `grove join` first';
    return { ok: false, reason: { code: 'not_found', message } };
  }
  if (system.supervisor.getSnapshot().matches({ member: 'leading' })) {
    const message = 'this node leads its grove, which goes on: there is no need for another one';
    return { ok: false, reason: { code: 'requirements_invalid', message } };
  }
  if (listing.unknown.length > 0) return { ok: false, reason: upgradeNeeded(listing.unknown) };
  const carried = system.carryGrove(listing.payload, own);
  if (!carried.ok) return carried;
  const { like, toSet } = carried.value;
  const left = await system.request({ type: 'leave', requestId: nanoid(), actor, force: true });
  if (!left.ok) return left;
  const founded = await system.request({ type: 'found', requestId: nanoid(), label: own.label, like, actor });
  if (!founded.ok) return founded;
  const labelOf = (wanted: string) => like.members.find(({ fp }) => fp === wanted)?.label ?? null;
  const secrets_to_set = toSet.map(({ name, kind, for: readers, isCarried: is_carried }) => {
    const members = readers?.map((fingerprint) => ({ fingerprint, label: labelOf(fingerprint) })) ?? null;
    return { name, kind, for: members, is_carried };
  });
  return { ok: true, value: { ...founded.value, secrets_to_set } };
}
