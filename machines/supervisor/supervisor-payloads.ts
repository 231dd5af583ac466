/**
 * The supervisor's steps for payloads. When a new payload comes into force, they update the other actors and
 * emit the events for operators.
 */
import {
  abortReasonText,
  type MemberCount,
  type MembershipSummary,
  memberLabelName,
  refusedPayloadMs,
} from '../../src/node/protocol/index.ts';
import type { RequestActor, Retry } from '../../src/node/protocol/types.ts';
import type {
  ForkDetected,
  JumpAccept,
  JumpSettled,
  Membership,
  PayloadApplied,
  PayloadPublished,
  PayloadReceived,
  PayloadRejected,
  PublishRefused,
  PublishUnchanged,
  StoreDegraded,
} from '../events.ts';
import { isCatchingUp, removalReportersAfter } from '../links/links-context.ts';
import { nothing, sending } from '../step.ts';
import {
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorStep,
  settle,
} from './supervisor-context.ts';
import { boundedBook, membersChangedOf } from './supervisor-links.ts';

const tellLinks: SupervisorEffect = { do: 'tell-links' };

/** Tells operators of a received payload that could not be stored yet. */
export function reportReceived(
  _context: SupervisorContext,
  { fingerprint, seq }: PayloadReceived,
): SupervisorStep {
  return sending(received(fingerprint, seq));
}

function received(peer_fp: string, seq: number): SupervisorEffect {
  return { do: 'emit', event: { type: 'grove.payload-received', peer_fp, seq } };
}

/**
 * The applier has stored a payload that came from a peer. This updates the context, and tells the broadcast
 * tree, the links actor, the dial loop and the publisher.
 */
export function takeApplied(context: SupervisorContext, event: PayloadApplied): SupervisorStep {
  const { membership, revokesUs } = event;
  // g[impl terms.removed]
  const formerMembers = revokesUs && membership.succession !== undefined ? formerMembersOf(context) : [];
  const book = formerMembers.length > 0 ? {} : bookAfter(context, event);
  const taken = { membership, revoked: revokesUs, formerMembers, ...book };
  const reports = reportTaken(context, event);
  if (revokesUs) {
    const stored = formerMembers.length > 0 ? [tellTree(membership)] : [];
    return { changes: taken, effects: [...reports, ...stored, tellLinks] };
  }
  // A leader that was restored from a backup gets its own newer payloads back from members. Tell the
  // publisher about such a payload, so that the next change builds on it.
  const toPublisher: SupervisorEffect = {
    do: 'publisher',
    event: { type: 'membership.changed', membership },
  };
  // Peers may have claimed that this node was removed, and a new payload can disprove those claims. The links
  // actor owns the list of claims, and will update it later. But the supervisor's next state depends on that
  // list, so the supervisor drops the disproved claims from its own copy right now.
  return {
    changes: { revocationReporters: removalReportersAfter(context, membership), ...taken },
    effects: [...reports, ...spread(context, event), toPublisher],
  };
}

function tellTree(claim: Membership): SupervisorEffect {
  return { do: 'tree', event: { type: 'payload.stored', claim, lineBytes: claim.lineBytes } };
}

/** The events for operators about a payload that came from a peer. */
function reportTaken(context: SupervisorContext, event: PayloadApplied): readonly SupervisorEffect[] {
  const receipt = event.isReceipt ? [received(event.fingerprint, event.membership.version.seq)] : [];
  return receipt.concat(reportApplied(event, null), reportReplaced(context, event));
}

/**
 * A removed node keeps asking other members for a newer payload, which might undo the removal. Returns the
 * members to ask, which are those in the last payload that still listed this node.
 */
function formerMembersOf({ membership, revoked, formerMembers }: SupervisorContext): readonly string[] {
  return revoked ? formerMembers : (membership?.members ?? []);
}

/**
 * This node has published a new payload as the leader. This updates the context and tells the other actors.
 * The publisher has already stored the payload, and handed it to the broadcast tree.
 */
export function takePublished(context: SupervisorContext, event: PayloadPublished): SupervisorStep {
  const { membership, actor } = event;
  return {
    changes: {
      membership,
      revoked: false,
      formerMembers: [],
      revocationReporters: removalReportersAfter(context, membership),
      ...bookAfter(context, event),
    },
    effects: [
      ...spread(context, event),
      ...fetchBack(context, event),
      { do: 'applier', event: { type: 'membership.changed', membership } },
      ...reportApplied(event, actor),
      ...reportReplaced(context, event),
    ],
  };
}

function bookAfter(
  { book, membership: before }: SupervisorContext,
  { membership, membersRemoved }: PayloadApplied | PayloadPublished,
): Pick<SupervisorContext, 'book'> {
  const staysAsItIs = before !== null && membersRemoved.length === 0;
  return { book: staysAsItIs ? book : boundedBook(book, membership) };
}

// g[impl membership.trust]
/**
 * Tells the broadcast tree, the links actor and the dial loop about a new payload. If the payload removes
 * members, the order matters. First the removed members are sent the payload, then their links are closed,
 * and only then are the remaining peers told.
 */
function spread(context: SupervisorContext, event: PayloadApplied | PayloadPublished): SupervisorEffect[] {
  const { membership, membersAdded, membersRemoved } = event;
  const { version, role } = membership;
  const stored = tellTree(membership);
  const hasSameMembers = membersAdded.length + membersRemoved.length === 0;
  const ledBefore = context.membership?.role === 'leader';
  if (hasSameMembers && ledBefore === (role === 'leader') && !isCatchingUp(context))
    return [stored, tellLinks];
  const toDialLoop: SupervisorEffect = { do: 'dialLoop', event: membersChangedOf(membership) };
  if (hasSameMembers) return [stored, tellLinks, toDialLoop];
  const out = Object.values(context.links).filter(({ fingerprint }) => membersRemoved.includes(fingerprint));
  const proven = followsDirectly(context, event) ? out : [];
  return [
    // g[impl gossip.revocation]
    ...proven.map(
      ({ linkId }): SupervisorEffect => ({ do: 'tree', event: { type: 'link.revoked', linkId, version } }),
    ),
    { do: 'tell-links', membersRemoved },
    stored,
    toDialLoop,
  ];
}

// g[impl removal.sent-nothing-else]
/**
 * Whether the new version directly follows the previous one. Only in that case is a removed member sent the
 * new version. If this node has skipped versions, the new one may contain values that were set after the
 * removal, which the removed member must not see.
 */
function followsDirectly(
  { membership }: SupervisorContext,
  event: PayloadApplied | PayloadPublished,
): boolean {
  return event.setAside === undefined && membership?.version.seq === event.membership.version.seq - 1;
}

// g[impl membership.return]
/**
 * When the leader invites a removed member again, it dials that member at once. Otherwise the member might
 * take minutes to return, because a removed node dials only rarely.
 */
function fetchBack({ book }: SupervisorContext, event: PayloadPublished): SupervisorEffect[] {
  const { membersAdded, membership } = event;
  const rows = book.filter(({ fingerprint }) => membersAdded.includes(fingerprint));
  if (rows.length === 0) return [];
  return [
    { do: 'dialLoop', event: { ...membersChangedOf(membership), rows } },
    { do: 'dialLoop', event: { type: 'addresses.told', rows } },
  ];
}

export function reportApplied(
  { membership, paramsChanged, membersAdded, membersRemoved, retries }: PayloadApplied | PayloadPublished,
  actor: RequestActor | null,
): SupervisorEffect[] {
  const by = actor === null ? {} : { actor };
  const { seq } = membership.version;
  const params_changed = paramsChanged.filter((name) => name !== memberLabelName);
  const members_changed = membersAdded.length + membersRemoved.length > 0;
  const effects: SupervisorEffect[] = [
    {
      do: 'emit',
      event: { type: 'grove.payload-applied', seq, params_changed, members_changed, ...by },
    },
    ...membersRemoved.map(
      (fp): SupervisorEffect => ({ do: 'emit', event: { type: 'grove.member-revoked', fp, ...by } }),
    ),
  ];
  return retries === undefined ? effects : [...effects, ...retries.map(retryAsked)];
}

function retryAsked({ seq, app, param, restart, resume }: Retry): SupervisorEffect {
  if (restart && app !== undefined) return { do: 'emit', event: { type: 'grove.restart-asked', seq, app } };
  if (resume && app !== undefined) return { do: 'emit', event: { type: 'grove.resume-asked', seq, app } };
  return { do: 'emit', event: { type: 'grove.retry-asked', seq, app: app ?? null, param: param ?? null } };
}

// g[impl terms.replaced]
function reportReplaced(
  { membership: before }: SupervisorContext,
  event: PayloadApplied | PayloadPublished,
): SupervisorEffect[] {
  const { leaderFingerprint: leader_fp, version } = event.membership;
  if (before === null || before.leaderFingerprint === leader_fp) return [];
  const replaced = { leader_fp, old_leader_fp: before.leaderFingerprint, seq: version.seq };
  const set_aside = event.setAside ?? 0;
  return [{ do: 'emit', event: { type: 'grove.leader-replaced', ...replaced, set_aside } }];
}

// g[impl leader.recovery]
/**
 * A leader that was restored from a backup may get one of its own newer payloads back from a member. In that
 * case this tells operators that the leader has recovered its state.
 */
export function reportRecovered(context: SupervisorContext, event: PayloadApplied): SupervisorStep {
  if (context.membership?.role !== 'leader' || event.membership.role !== 'leader' || event.revokesUs)
    return nothing;
  const { seq } = event.membership.version;
  return sending({ do: 'emit', event: { type: 'grove.leader-state-recovered', seq } });
}

export function reportRejected(_context: SupervisorContext, event: PayloadRejected): SupervisorStep {
  const { fingerprint, hash, reason } = event;
  const effects: SupervisorEffect[] = [
    {
      do: 'emit',
      event: { type: 'grove.payload-rejected', peer_fp: fingerprint, reason: abortReasonText(reason) },
    },
  ];
  // Tell the broadcast tree not to request this payload again. The exception is a payload with a bad
  // signature: a correctly signed copy has the same hash, and must not be blocked.
  if (hash !== '' && reason !== 'signature_invalid') {
    const forMs = event.setAside ? null : refusedPayloadMs;
    effects.push({ do: 'tree', event: { type: 'payload.refused', hash, forMs } });
  }
  return { changes: {}, effects };
}

// g[impl gossip.fork]
/**
 * Tells operators of a fork. If this node is the leader, it also publishes its state again, because a version
 * with a higher number resolves the fork.
 */
export function reportFork(context: SupervisorContext, event: ForkDetected): SupervisorStep {
  const { seq, hashes, fingerprint } = event;
  const effects: SupervisorEffect[] = [
    { do: 'emit', event: { type: 'grove.fork-detected', seq, hashes, peer_fp: fingerprint } },
  ];
  if (context.membership?.role === 'leader') {
    effects.push({
      do: 'publisher',
      event: {
        type: 'publish',
        requestId: `fork.${seq}`,
        change: { kind: 'republish' },
        expectSeq: null,
        force: true,
        actor: { kind: 'node', id: context.input.ownFingerprint, display: 'fork repair' },
      },
    });
  }
  return { changes: {}, effects };
}

export function settlePublished(context: SupervisorContext, event: PayloadPublished): SupervisorStep {
  const { requestId } = event;
  const value = heldValue(event);
  return { changes: answered(context, requestId), effects: [settle(requestId, { ok: true, value })] };
}

export function settleRefusedPublish(context: SupervisorContext, event: PublishRefused): SupervisorStep {
  const { requestId, refusal, actor } = event;
  const { current_bytes, cap_bytes } = refusal.details ?? {};
  const size =
    typeof current_bytes === 'number' && typeof cap_bytes === 'number' ? { current_bytes, cap_bytes } : {};
  const answer = settle(requestId, { ok: false, reason: refusal });
  // A change is also refused if the caller reviewed it against a version that is no longer current. Operators
  // get no event about that kind of refusal, because the caller simply reviews the change and submits it
  // again.
  const isToReview = refusal.details?.needs_review === true;
  const rejected = { type: 'grove.publish-rejected', reason: refusal.message, ...size, actor } as const;
  const effects: SupervisorEffect[] = isToReview ? [answer] : [{ do: 'emit', event: rejected }, answer];
  return { changes: answered(context, requestId), effects };
}

export function settleUnchanged(context: SupervisorContext, { requestId }: PublishUnchanged): SupervisorStep {
  const value = { ...heldValue(context), unchanged: true };
  return { changes: answered(context, requestId), effects: [settle(requestId, { ok: true, value })] };
}

/**
 * Builds the answer to a successful request: the grove's id, and the `seq`, leader and number of members of
 * the current payload.
 */
function heldValue({ membership }: Pick<SupervisorContext, 'membership'>): MembershipSummary & MemberCount {
  return {
    grove_id: membership?.groveId ?? '',
    seq: membership?.version.seq ?? 0,
    leader_fp: membership?.leaderFingerprint ?? '',
    members_count: membership?.members.length ?? 0,
  };
}

export function acceptJump(_context: SupervisorContext, event: JumpAccept): SupervisorStep {
  return { changes: { accepting: event.requestId }, effects: [{ do: 'applier', event }] };
}

/**
 * Answers an operator who asked to apply a payload although its `seq` jumps too far ahead. If the first write
 * of that payload failed, the operator already got that error, and gets no second answer when a retry
 * succeeds.
 */
export function settleJump(context: SupervisorContext, { requestId, refusal }: JumpSettled): SupervisorStep {
  if (context.accepting !== requestId) return nothing;
  const result =
    refusal === null
      ? { ok: true as const, value: heldValue(context) }
      : { ok: false as const, reason: refusal };
  return { changes: { accepting: null }, effects: [settle(requestId, result)] };
}

function answered({ publishing }: SupervisorContext, requestId: string): Partial<SupervisorContext> {
  return { publishing: publishing.filter((id) => id !== requestId) };
}

export function reportStoreDegraded(_context: SupervisorContext, { detail }: StoreDegraded): SupervisorStep {
  return {
    changes: { degraded: detail },
    effects: [{ do: 'emit', event: { type: 'grove.store-degraded', detail } }],
  };
}

export function reportStoreRecovered(_context: SupervisorContext): SupervisorStep {
  return { changes: { degraded: null }, effects: [{ do: 'emit', event: { type: 'grove.store-recovered' } }] };
}
