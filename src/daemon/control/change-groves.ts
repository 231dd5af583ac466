/** Operators' requests that put one grove in place of another, or the same one with its leader's payload. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { nanoid } from 'nanoid';
import { foundingWork, joinInstead, membersBackNote, type SettledRequest } from '../../../actors/index.ts';
import type { JoinRequest } from '../../../machines/events.ts';
import type { LinkRecord } from '../../../machines/supervisor/supervisor-context.ts';
import type { ControlSources } from '../../monitoring/problems/control-sources.ts';
import { connectedPeers, currentPayload, type GroveCommand, type Joined } from '../../node/operator/index.ts';
import type { ServedNode } from '../../node/operator/served-node.ts';
import {
  type Accepting,
  accepts,
  closeCodes,
  guarded,
  invitersOf,
  printable,
  type Refused,
} from '../../node/protocol/index.ts';
import type { Change, RequestActor } from '../../node/protocol/types.ts';

export function joinGrove(
  parts: ControlSources,
  { invite, acceptRollback = false, instead = false }: Extract<GroveCommand, { type: 'join' }>,
  actor: RequestActor,
  requestId: string = nanoid(),
): Promise<SettledRequest> {
  const { leader_fp, leader_key, grove_id, recovery_key } = invite;
  const pin = {
    leaderFingerprint: leader_fp,
    leaderKey: leader_key,
    groveId: grove_id,
    acceptRollback,
    ...(recovery_key === undefined ? {} : { recoveryKey: recovery_key }),
  };
  const ways = { targets: invitersOf(invite), ...(invite.leader_dials ? { leaderDials: true } : {}) };
  const request: JoinRequest = { type: 'join', requestId, actor, ...ways, pin };
  return instead ? changeGroves(parts, request) : parts.system.request(request);
}

// g[impl membership.back-named]
/**
 * The founder of the new grove may have missed a removal that this node holds, and this node forgets it with
 * the old grove.
 */
async function changeGroves(parts: ControlSources, request: JoinRequest): Promise<SettledRequest> {
  const removed = new Set(parts.store.formerMembers().map(({ fingerprint }) => fingerprint));
  const joined = await new Promise<SettledRequest>((resolve) => joinInstead(parts.system, request, resolve));
  if (!joined.ok) return joined;
  const members_back = (currentPayload(parts)?.members ?? [])
    .filter(({ fp }) => removed.has(fp) && fp !== parts.ownFingerprint)
    .map(({ fp, label }) => ({ fingerprint: fp, label }));
  noteMembersBack(parts, members_back);
  const back = { members_back } satisfies Partial<Joined>;
  return members_back.length === 0 ? joined : { ok: true, value: { ...joined.value, ...back } };
}

export async function foundAgain(
  parts: ControlSources,
  memberStates: ServedNode['memberStates'],
  actor: RequestActor,
  command: Extract<GroveCommand, { type: 'found-again' }>,
): Promise<SettledRequest> {
  const { from, keepsLeader = false } = command;
  const leader = accepts(command, 'leader-heard') ? null : await heardLeader(parts, memberStates);
  if (leader !== null) return leaderHeard(leader);
  const request = { requestId: nanoid(), actor, from, keepsLeader };
  const founded = await new Promise<SettledRequest>((resolve, reject) => {
    takeTurns(foundingWork(parts.system, parts.store, request, resolve)).catch(reject);
  });
  if (founded.ok) noteMembersBack(parts, (founded.value as Partial<Joined>).members_back);
  return founded;
}

function noteMembersBack(parts: ControlSources, back: Joined['members_back'] = []): void {
  const seq = currentPayload(parts)?.seq;
  if (seq === undefined || back.length === 0) return;
  parts.store.keepNotes(
    membersBackNote.of({ seq, fingerprints: back.map(({ fingerprint }) => fingerprint) }),
  );
  parts.system.reportFacts();
}

// i[impl grove.take-over-guard]
/**
 * Only a link counts, because reports outlive a dead leader for a while. A node that may not take over gets
 * that refusal instead.
 */
export async function guardTakeOver(
  parts: ControlSources,
  { recovery }: Extract<Change, { kind: 'take-over' }>,
  accepting: Accepting,
): Promise<Refused | null> {
  const payload = currentPayload(parts);
  const leader = payload?.members.find(({ fp }) => fp === payload.leader_fp);
  const link = leader && connectedPeers(parts).get(leader.fp);
  if (leader === undefined || link === undefined || accepts(accepting, 'leader-heard')) return null;
  const isStandby = payload?.standby?.some(({ leader_fp }) => leader_fp === parts.ownFingerprint);
  return (isStandby || recovery != null) && (await isAlive(parts, link)) ? leaderHeard(leader) : null;
}

function leaderHeard({ label }: { readonly label: string }): Refused {
  return guarded('leader-heard', { label: printable(label, 64) }, { leader_heard: true });
}

async function takeTurns(work: Iterator<void>): Promise<void> {
  while (!work.next().done) await nextTurn();
}

// g[impl membership.found-again]
/** The leader, if it is linked with this node or its reports arrive over other members. */
async function heardLeader(parts: ControlSources, memberStates: ServedNode['memberStates']) {
  const payload = currentPayload(parts);
  const leader = payload?.members.find(({ fp }) => fp === payload.leader_fp);
  if (leader === undefined || leader.fp === parts.ownFingerprint) return null;
  const linked = connectedPeers(parts);
  const link = linked.get(leader.fp);
  if (link !== undefined) return (await isAlive(parts, link)) ? leader : null;
  const { state } = memberStates().find(({ fingerprint }) => fingerprint === leader.fp) ?? {};
  return linked.size > 0 && state !== undefined && answering.includes(state) ? leader : null;
}

/**
 * A link over QUIC outlives a killed peer by half a minute. The peer's address on it takes a second
 * handshake, also through a NAT.
 */
function isAlive(
  { dial, carrierOf }: ControlSources,
  { linkId, address, fingerprint }: LinkRecord,
): Promise<boolean> {
  if (dial === undefined || carrierOf?.(linkId) !== 'quic') return Promise.resolve(true);
  return new Promise((resolve) => {
    dial(
      { address, fingerprint },
      {
        connected: (link) => {
          link.close(closeCodes.ok, 'only a sign of life was wanted');
          resolve(true);
        },
        failed: ({ code }) => resolve(code !== null),
      },
    );
  });
}

const answering: readonly string[] = ['up-to-date', 'applying', 'failing'];
