/**
 * The steps of a peer actor. Each is a pure function that takes the context and an event, and returns changes
 * to the context and effects. The statechart decides when a step runs. Which payloads are sent is decided by
 * the broadcast tree, not here.
 */
import {
  abortReasonText,
  closeCodes,
  entriesForMetered,
  type HelloVerdict,
  judgeHello,
  nilUuid,
  revokedReason,
} from '../../src/node/protocol/index.ts';
import type { AbortReason, HelloMessage } from '../../src/node/protocol/types.ts';
import { changing, nothing, sending } from '../step.ts';
import type { PeerContext, PeerEffect, PeerStep } from './peer-context.ts';
import type {
  CandidateJudged,
  HelloEvent,
  PeerClosed,
  PeerIntroduce,
  PeerRevoke,
  PeerSay,
  VersionEvent,
  WireClosed,
} from './peer-events.ts';

/**
 * Checks a hello against this node's grove, leader and protocol version, and against the peer's previous
 * hello.
 */
export function judgeTheirHello(context: PeerContext, hello: HelloMessage): HelloVerdict {
  const { ownFingerprint, fingerprint, leaderFingerprint, hello: earlier } = context;
  const groveId = context.groveId ?? groveOf(earlier);
  const ours = { fingerprint: ownFingerprint, leaderFingerprint, groveId };
  return judgeHello(ours, fingerprint, hello, earlier ?? { our_seq: 0 });
}

/**
 * Returns the id of the grove that a hello names. Null if there is no hello, or if the peer is still joining
 * and has no grove yet.
 */
function groveOf(hello: HelloMessage | null): string | null {
  return hello === null || hello.grove_id === nilUuid ? null : hello.grove_id;
}

/**
 * Refuses a peer's hello and closes the link. For some kinds of refusal, the peer is first sent an `abort`
 * message with the reason.
 */
export function refuseHello(context: PeerContext, hello: HelloEvent): PeerStep {
  const verdict = judgeTheirHello(context, hello);
  switch (verdict.kind) {
    case 'abort':
      return abort(verdict.reason, abortReasonText(verdict.reason));
    case 'too-old': {
      const { changes, effects } = abort(verdict.reason, abortReasonText(verdict.reason));
      const event = { type: 'peer.too-old' as const, fingerprint: context.fingerprint };
      return { changes, effects: [...effects, { do: 'reports', event }] };
    }
    case 'protocol-error':
      return closingWith(closeCodes.protocolError, verdict.detail);
    default:
      return refuseOurselves(context, hello);
  }
}

// g[impl gossip.clone]
/**
 * Refuses a peer that has this node's own key. Either the node has dialled itself, or a second process uses
 * the key.
 */
function refuseOurselves({ linkId, fingerprint, boot }: PeerContext, { nonce, at }: HelloEvent): PeerStep {
  const { changes } = closingWith(closeCodes.duplicate, 'this is the node itself');
  if (nonce === boot) return { changes, effects: [] };
  return { changes, effects: [{ do: 'tell', event: { type: 'peer.cloned', linkId, fingerprint, at } }] };
}

/**
 * Accepts the peer's first hello, and tells the broadcast tree and the links actor that the link is ready.
 */
export function greet({ linkId, fingerprint }: PeerContext, { at, ...hello }: HelloEvent): PeerStep {
  const { nonce: boot, our_seq: seq, line: termChain, recovering } = hello;
  const claimed = {
    seq,
    ...(termChain === undefined ? {} : { termChain }),
    ...(recovering ? { recovering } : {}),
  };
  return {
    changes: { hello },
    effects: [
      // Tell the broadcast tree first, because it sends payloads, whereas the links actor sends addresses. A
      // joining peer needs the payload first, because it cannot use addresses until it is a member.
      { do: 'tree', event: { type: 'link.greeted', linkId, hello } },
      { do: 'tell', event: { type: 'peer.greeted', linkId, fingerprint, boot, ...claimed, at } },
    ],
  };
}

/**
 * Passes a hello other than the first on to the broadcast tree. With such a hello the peer announces its
 * current payload, and says whether it wants new payloads pushed to it or only announced.
 */
export function hearAnnouncement({ linkId }: PeerContext, hello: HelloMessage): PeerStep {
  return { changes: { hello }, effects: [{ do: 'tree', event: { type: 'link.heard', linkId, hello } }] };
}

/**
 * Tells the reports actor, or a restarted broadcast tree, that this link exists and what the peer's last
 * hello said.
 */
export function introduce({ linkId, fingerprint, hello }: PeerContext, asked?: PeerIntroduce): PeerStep {
  if (hello === null) return nothing;
  return asked?.to === 'reports'
    ? sending({ do: 'reports', event: { type: 'link.greeted', linkId, fingerprint, boot: hello.nonce } })
    : sending({ do: 'tree', event: { type: 'link.greeted', linkId, hello } });
}

// g[impl hint.metered]
/**
 * Sends a message to the peer. If the peer's connection is metered, a `peers` message is shortened first. It
 * keeps only this node's own entry, and the entries of members that can be dialled.
 */
export function sayToPeer({ hello, ownFingerprint }: PeerContext, { message }: PeerSay): PeerStep {
  if (message.type !== 'peers' || hello?.metered !== true) return sending({ do: 'say', event: message });
  const entries = entriesForMetered(message.entries, ownFingerprint);
  return entries.length === 0 ? nothing : sending({ do: 'say', event: { type: 'peers', entries } });
}

export function submitCandidate(context: PeerContext, message: VersionEvent): PeerStep {
  const { linkId, fingerprint, hello, joins } = context;
  const boot = hello?.nonce ?? null;
  const candidate: PeerEffect = {
    do: 'applier',
    event: { type: 'candidate', linkId, fingerprint, boot, message },
  };
  if (!joins) return sending(candidate);
  // g[impl membership.join-silent]
  const answered: PeerEffect = { do: 'tell', event: { type: 'peer.answered', linkId } };
  return { changes: { joins: false }, effects: [answered, candidate] };
}

// g[impl gossip.advice]
/**
 * If this node has postponed the peer's payload because its date is in the future, this step tells the peer.
 * The link stays open.
 */
export function hearVerdict(_context: PeerContext, { outcome }: CandidateJudged): PeerStep {
  if (outcome.kind !== 'parked' || outcome.why !== 'created_in_future') return nothing;
  const reason = { other: 'created_in_future' };
  return sending({ do: 'say', event: { type: 'abort', reason } });
}

/** The peer's payload was refused: sends an `abort` with the reason, and closes the link. */
export function refuseCandidate(_context: PeerContext, { outcome }: CandidateJudged): PeerStep {
  return outcome.kind === 'refused' ? abort(outcome.reason, outcome.detail) : nothing;
}

/**
 * Closes the link to a member that has been removed. This step does not send the payload that removed the
 * member. If the member is to get that payload, the broadcast tree has already sent it.
 */
export function revoke(_context: PeerContext, { version }: PeerRevoke): PeerStep {
  return closingWith(closeCodes.revoked, revokedReason(version.seq));
}

/**
 * Whether an `abort` with this reason is only advice, so that the link stays open. That is the case when the
 * peer has merely postponed a payload that is dated in the future.
 */
export function isAdvice(reason: AbortReason): boolean {
  return typeof reason === 'object' && reason.other === 'created_in_future';
}

export function noteEnd(_context: PeerContext, { by, code, reason, at }: WireClosed): PeerStep {
  return changing({ end: { by, code, reason, at } });
}

export function reportClosed(context: PeerContext): PeerStep {
  const { linkId, fingerprint, aborted, closing } = context;
  const end = context.end ?? { by: 'us' as const, ...closing, at: null };
  const greeted = context.hello !== null;
  const event: PeerClosed = { type: 'peer.closed', linkId, fingerprint, greeted, aborted, ...end };
  return sending({ do: 'tell', event });
}

export function closingWith(code: number, reason: string): PeerStep {
  return changing({ closing: { code, reason } });
}

// g[impl gossip.abort]
function abort(reason: AbortReason, detail: string): PeerStep {
  return {
    changes: { aborted: reason, closing: { code: closeCodes.aborted, reason: detail } },
    effects: [{ do: 'say', event: { type: 'abort', reason } }],
  };
}
