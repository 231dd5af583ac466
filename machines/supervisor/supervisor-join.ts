/**
 * The supervisor's part in a join: it starts the join, and answers the operator when the join ends. If the
 * node is already a member of the invite's grove, it only takes the addresses from the invite.
 */
import { isListed, type MembershipSummary } from '../../src/node/protocol/index.ts';
import type { Refusal } from '../../src/node/protocol/types.ts';
import { configuredRows } from '../dial/dial-context.ts';
import type { AddressesLearn, JoinRequest, PayloadApplied } from '../events.ts';
import { nothing, sending } from '../step.ts';
import type { JoinInput } from './join-machine.ts';
import {
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorStep,
  settle,
} from './supervisor-context.ts';
import { membersChangedOf } from './supervisor-links.ts';
import { subscribe } from './supervisor-services.ts';

export function beginJoin(_context: SupervisorContext, event: JoinRequest): SupervisorStep {
  const { requestId, actor, pin, targets, leaderDials } = event;
  const join = { requestId, actor, pin, targets, linkId: null };
  const began: SupervisorEffect = { do: 'applier', event: { type: 'join.began', pin } };
  return {
    changes: { join: leaderDials ? { ...join, leaderDials } : join },
    effects: [began, { do: 'tell-links' }],
  };
}

export function joinInput({ join }: SupervisorContext): JoinInput {
  if (join === null) throw new Error('no join is under way');
  const { pin, targets, callers } = join;
  const isRejoin = callers !== undefined;
  const input = { leaderFingerprint: pin.leaderFingerprint, targets, ...(isRejoin && { asksOnce: true }) };
  // A member that rejoins after rebuilding its database may know no address to dial. The join must then wait
  // for other members to dial in. Otherwise it would fail at once, and close any link that a member has just
  // opened.
  return join.leaderDials === true || targets.length === 0 ? { ...input, leaderDials: true } : input;
}

// g[impl membership.join]
export function settleJoined(context: SupervisorContext, { membership }: PayloadApplied): SupervisorStep {
  const { join } = context;
  if (join === null) return nothing;
  const { groveId, version, leaderFingerprint } = membership;
  const value: MembershipSummary = { grove_id: groveId, seq: version.seq, leader_fp: leaderFingerprint };
  const connected = Object.values(context.links)
    .filter(({ linkId, greetedAt }) => linkId === join.linkId && greetedAt !== null)
    .map(
      ({ fingerprint: fp, direction, address }): SupervisorEffect => ({
        do: 'emit',
        event: { type: 'grove.peer-connected', fp, direction, address },
      }),
    );
  // Tell the dial loop about the open links again. It ignored the link of the join, because it did not know
  // the peer as a member when that link opened.
  const up: SupervisorEffect[] = [{ do: 'tell-links' }, ...connected, subscribe('dialLoop')];
  // Keep the invite's addresses in the address book for later dials.
  const rows = configuredRows(join.targets);
  const known: SupervisorEffect = {
    do: 'dialLoop',
    event: { ...membersChangedOf(membership), rows },
  };
  const joined = { type: 'grove.joined' as const, ...value, actor: join.actor };
  return {
    changes: { join: null },
    effects: [...up, known, { do: 'emit', event: joined }, settle(join.requestId, { ok: true, value })],
  };
}

/**
 * Refuses a join after every address has failed or the time has run out. If the store cannot be written, the
 * refusal gives that as the reason, because it is the more likely cause.
 */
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

/**
 * Refuses the join request because the join machine has thrown, or because the node cannot continue the join.
 */
export function abandonJoin(context: SupervisorContext): SupervisorStep {
  return giveUpJoin(context, { code: 'internal', message: 'joining failed inside the node: try again' });
}

function giveUpJoin(context: SupervisorContext, reason: Refusal): SupervisorStep {
  const { join } = context;
  if (join === null) return nothing;
  return {
    changes: { join: null, degraded: null },
    effects: [
      { do: 'tell-links' },
      { do: 'applier', event: { type: 'membership.lost' } },
      { do: 'tree', event: { type: 'grove.left' } },
      settle(join.requestId, { ok: false, reason }),
    ],
  };
}

// g[impl membership.join-again]
/**
 * Whether the invite is for the grove that the node is already in. If so, the node only takes new addresses
 * from the invite.
 */
export function isOwnGrove({ membership }: SupervisorContext, { pin }: JoinRequest): boolean {
  if (membership === null) return false;
  // Compare the grove's id if the invite has one, because the leader may have changed since the invite was
  // made.
  if (pin.groveId !== null) return pin.groveId === membership.groveId;
  return pin.leaderFingerprint === membership.leaderFingerprint;
}

// g[impl dial.told]
/**
 * Saves the given addresses in the address book and on the disk. Any of these members that has no link is
 * dialled at once.
 */
export function learnAddresses(
  context: SupervisorContext,
  event: JoinRequest | AddressesLearn,
): SupervisorStep {
  const { membership, input } = context;
  if (membership === null) return nothing;
  const { groveId, leaderFingerprint, members, version, role } = membership;
  // The leader accepts only addresses of members. Any other node also accepts addresses of nodes that it does
  // not know. An unknown node may be a new hub, added by a version that this node has missed.
  const rows = configuredRows(event.targets).filter(
    ({ fingerprint }) =>
      fingerprint !== input.ownFingerprint && (role !== 'leader' || isListed(members, fingerprint)),
  );
  if (rows.length === 0) {
    const message = 'none of these addresses is of another member of this grove: see `members`';
    return sending(settle(event.requestId, { ok: false, reason: { code: 'not_found', message } }));
  }
  const value: MembershipSummary = {
    grove_id: groveId,
    seq: version.seq,
    leader_fp: leaderFingerprint,
    already_member: true,
  };
  return sending(
    { do: 'dialLoop', event: { type: 'addresses.told', rows } },
    settle(event.requestId, { ok: true, value }),
  );
}
