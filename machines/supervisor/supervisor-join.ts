/**
 * The supervisor's part of a join: it greets and closes links for the join machine, and answers the operator. In a grove
 * it learns from an invite where members are now.
 */
import type { SavedRow } from '../../src/protocol/dialling/book.ts';
import { closeCodes, isListed } from '../../src/protocol/index.ts';
import type { Refusal } from '../../src/protocol/types.ts';
import type { AddressesLearn, JoinRequest, LinkAccepted, PayloadApplied } from '../events.ts';
import type { JoinDropped, JoinReached, SupervisorToJoin } from './join-events.ts';
import type { JoinInput } from './join-machine.ts';
import {
  nothing,
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorStep,
  settle,
  toLinks,
} from './supervisor-context.ts';
import { greetPeer, membershipOf, trustNobody, turnAway } from './supervisor-links.ts';

export function beginJoin(_context: SupervisorContext, event: JoinRequest): SupervisorStep {
  const { requestId, actor, pin, targets, leaderDials } = event;
  const join = { requestId, actor, pin, targets, linkId: null };
  const began: SupervisorEffect = { do: 'applier', event: { type: 'join.began', pin } };
  if (leaderDials !== true) return { changes: { join }, effects: [began] };
  const farewell = { code: closeCodes.ok, reason: 'this node takes no links now' };
  const trust = { type: 'trust.set' as const, members: [pin.leaderFingerprint], seq: 0, farewell };
  return { changes: { join: { ...join, leaderDials } }, effects: [began, { do: 'endpoint', event: trust }] };
}

// g[impl membership.join-dialled]
/** Greets the invite's leader on a link that it dialled, unless the join has a link. */
export function admitLeader(context: SupervisorContext, event: LinkAccepted): SupervisorStep {
  const { join } = context;
  const { linkId, fingerprint, address } = event;
  if (join?.leaderDials !== true || join.linkId !== null || fingerprint !== join.pin.leaderFingerprint)
    return turnAway(context, event);
  const { changes, effects } = greetPeer(context, event);
  return {
    changes: { ...changes, join: { ...join, linkId } },
    effects: [...effects, { do: 'join', event: { type: 'join.dialled', linkId, address } }],
  };
}

export function joinInput({ join }: SupervisorContext): JoinInput {
  if (join === null) throw new Error('no join is under way');
  const input = { leaderFingerprint: join.pin.leaderFingerprint, targets: join.targets };
  return join.leaderDials === true ? { ...input, leaderDials: true } : input;
}

export function greetInviter(context: SupervisorContext, event: JoinReached): SupervisorStep {
  if (context.join === null) return nothing;
  const { changes, effects } = greetPeer(context, { ...event, type: 'link.dialled' });
  return { changes: { ...changes, join: { ...context.join, linkId: event.linkId } }, effects };
}

export function dropInviter(_context: SupervisorContext, { linkId, reason }: JoinDropped): SupervisorStep {
  return {
    changes: {},
    effects: [{ do: 'peer', linkId, event: { type: 'peer.close', code: closeCodes.ok, reason } }],
  };
}

// g[impl membership.rejoin]
/** The join hears of its own link only. Links of the grove that the node just left may close at the same time. */
export function tellJoin({ join }: SupervisorContext, event: SupervisorToJoin): SupervisorStep {
  if (join === null || join.linkId !== event.linkId) return nothing;
  const changes = event.type === 'peer.closed' ? { join: { ...join, linkId: null } } : {};
  return { changes, effects: [{ do: 'join', event }] };
}

// g[impl membership.join]
export function settleJoined(context: SupervisorContext, { standing }: PayloadApplied): SupervisorStep {
  const { join } = context;
  if (join === null) return nothing;
  const { groveId, version, leaderFingerprint } = standing;
  const value = { grove_id: groveId, seq: version.seq, leader_fp: leaderFingerprint };
  // The dial loop now knows the members, so it has to learn that the link used for the join is up.
  const up = Object.values(context.links).flatMap(
    ({ linkId, fingerprint, address, direction, greetedAt }): SupervisorEffect[] =>
      greetedAt === null || linkId !== join.linkId
        ? []
        : [
            { do: 'emit', event: { type: 'grove.peer-connected', fp: fingerprint, direction, address } },
            {
              do: 'dialLoop',
              event: { type: 'link.up', linkId, fingerprint, address, direction, at: greetedAt },
            },
          ],
  );
  // What the invite names stays worth dialling.
  const rows = configuredRows(join.targets);
  const known: SupervisorEffect = {
    do: 'dialLoop',
    event: { ...membershipOf(standing), rows },
  };
  const joined = { type: 'grove.joined' as const, ...value, actor: join.actor };
  return {
    changes: { join: null },
    effects: [...up, known, { do: 'emit', event: joined }, settle(join.requestId, { ok: true, value })],
  };
}

/** Every address has failed, or the time is over. A disk that takes no payload is the likelier cause. */
export function failJoin(context: SupervisorContext, refusal: Refusal): SupervisorStep {
  const { degraded } = context;
  if (degraded === null) return giveUpJoin(context, refusal);
  const message = `the grove could not be stored: ${degraded}`;
  return giveUpJoin(context, { code: 'internal', message });
}

export function withdrawJoin(context: SupervisorContext): SupervisorStep {
  const message = 'the join was withdrawn before it was done';
  return giveUpJoin(context, { code: 'requirements_invalid', message, details: { withdrawn: true } });
}

/** The join machine threw an error. */
export function abandonJoin(context: SupervisorContext): SupervisorStep {
  return giveUpJoin(context, { code: 'internal', message: 'joining failed inside the node: try again' });
}

function giveUpJoin(context: SupervisorContext, reason: Refusal): SupervisorStep {
  const { join } = context;
  if (join === null) return nothing;
  const leave = { type: 'peer.close' as const, code: closeCodes.ok, reason: 'the join was given up' };
  return {
    changes: { join: null, degraded: null },
    effects: [
      ...toLinks(context, leave),
      ...(join.leaderDials === true ? trustNobody(context).effects : []),
      { do: 'applier', event: { type: 'standing.lost' } },
      { do: 'tree', event: { type: 'grove.left' } },
      settle(join.requestId, { ok: false, reason }),
    ],
  };
}

// g[impl membership.join-again]
/** Whether the invite is for the node's own grove. Then the node only learns new addresses from it. */
export function isOwnGrove({ standing }: SupervisorContext, { pin }: JoinRequest): boolean {
  if (standing === null) return false;
  // The leader may have changed after the invite was made, so the grove's id decides.
  if (pin.groveId !== null) return pin.groveId === standing.groveId;
  return pin.leaderFingerprint === standing.leaderFingerprint;
}

// g[impl dial.told]
/** The addresses go into the address book and to the disk, and members without a link are dialled there at once. */
export function learnAddresses(
  context: SupervisorContext,
  event: JoinRequest | AddressesLearn,
): SupervisorStep {
  const { standing, input } = context;
  if (standing === null) return { changes: {}, effects: [] };
  const { groveId, leaderFingerprint, members, version } = standing;
  const rows = configuredRows(event.targets).filter(
    ({ fingerprint }) => fingerprint !== input.ownFingerprint && isListed(members, fingerprint),
  );
  if (rows.length === 0) {
    const message = 'none of these addresses is of another member of this grove: see `grove members`';
    return {
      changes: {},
      effects: [settle(event.requestId, { ok: false, reason: { code: 'not_found', message } })],
    };
  }
  const value = { grove_id: groveId, seq: version.seq, leader_fp: leaderFingerprint, already_member: true };
  return {
    changes: {},
    effects: [
      { do: 'dialLoop', event: { type: 'addresses.told', rows } },
      settle(event.requestId, { ok: true, value }),
    ],
  };
}

/** One row for each node, with its addresses in their order. */
export function configuredRows(targets: JoinRequest['targets']): readonly SavedRow[] {
  return [...new Set(targets.map(({ fingerprint }) => fingerprint))].map((fingerprint) => {
    const addresses = targets
      .filter((target) => target.fingerprint === fingerprint)
      .map(({ address }) => ({ address, source: 'configured' as const }));
    return { fingerprint, addresses, lastConnectedAt: null, lastSeenAt: null };
  });
}
