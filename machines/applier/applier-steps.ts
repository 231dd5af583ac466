/**
 * The steps of the applier. Each is a pure function that takes the context and an event, and returns changes
 * to the context and events for other actors.
 */
import {
  candidateQueueMax,
  forkEvidenceMax,
  isLater,
  parkedPayloadsMax,
} from '../../src/node/protocol/index.ts';
import type { FromApplier, MembershipChanged } from '../events.ts';
import type { Candidate } from '../peer/peer-events.ts';
import { type ChartStep, changing, nothing, sending } from '../step.ts';
import type { PayloadStored } from './applier-actors.ts';
import {
  type ApplierContext,
  answers,
  candidateOf,
  isUnreportedReceipt,
  judgedOf,
  parkedKey,
  screenNext,
} from './applier-context.ts';
import {
  jumpGivenUp,
  jumpMissing,
  jumpNotStored,
  jumpSettled,
  screen,
  screenedOutcome,
  verdictOutcome,
} from './applier-judgement.ts';

type ApplierStep = ChartStep<ApplierContext, FromApplier>;

export function queueCandidate({ queue }: ApplierContext, arrival: Candidate): ApplierStep {
  const { linkId, fingerprint, boot, message } = arrival;
  return changing({ queue: [...queue, { linkId, fingerprint, boot, message }].slice(-candidateQueueMax) });
}

/**
 * Starts judging a payload that has just arrived, without queueing it. This keeps the order of payloads,
 * because the step runs only in the state `idle`, where the queue is empty.
 */
export function takeArrival(context: ApplierContext, arrival: Candidate): ApplierStep {
  const { linkId, fingerprint, boot, message } = arrival;
  return changing({ candidate: { linkId, fingerprint, boot, message }, screened: screen(context, message) });
}

export function takeCandidate(context: ApplierContext): ApplierStep {
  const [candidate = null, ...queue] = context.queue;
  return changing({ candidate, screened: screenNext(context), queue, verdict: null });
}

export function requeue({ candidate, queue }: ApplierContext): ApplierStep {
  return candidate === null ? nothing : changing({ queue: [...queue, candidate].slice(-candidateQueueMax) });
}

export function answerScreening(context: ApplierContext): ApplierStep {
  const { screened } = context;
  if (screened === null || screened.kind === 'verify') return nothing;
  return sending(...answers(context, screenedOutcome(screened)));
}

export function answerVerdict(context: ApplierContext): ApplierStep {
  return context.verdict === null ? nothing : sending(...answers(context, verdictOutcome(context.verdict)));
}

/**
 * Updates the context after a payload has been stored. It takes the membership from that payload, and removes
 * the payload from the list of parked payloads. It also clears `pin`, the facts from the invite, because only
 * a joining node needs them.
 */
export function takeStored({ parked }: ApplierContext, { membership }: PayloadStored): ApplierStep {
  const left = parked.length === 0 ? parked : parked.filter((key) => !key.endsWith(membership.version.hash));
  return changing({ membership, pin: null, parked: left });
}

/**
 * Replaces the membership in the context with the one in the event. An event can be delayed, so it is ignored
 * if its version is older than the current one.
 */
export function takeMembership(
  { membership: current }: ApplierContext,
  { membership }: MembershipChanged,
): ApplierStep {
  return current !== null && isLater(current.version, membership.version)
    ? nothing
    : changing({ membership });
}

export function noteFork(context: ApplierContext): ApplierStep {
  const { verdict, forks, membership } = context;
  if (verdict?.kind !== 'fork' || forks.includes(verdict.version.hash)) return nothing;
  const { fingerprint } = candidateOf(context);
  const hashes = [membership?.version.hash ?? '', verdict.version.hash];
  // A fork is two payloads with the same `seq`. Remember both hashes, so that this fork is reported only
  // once, although peers that still have the losing payload will send it again.
  return {
    changes: { forks: [...forks, ...hashes].slice(-forkEvidenceMax) },
    effects: [{ type: 'fork.detected', seq: verdict.version.seq, hashes: hashes.toSorted(), fingerprint }],
  };
}

export function noteParked(context: ApplierContext): ApplierStep {
  const verdict = judgedOf(context);
  if (verdict.kind !== 'park') return nothing;
  const { hash } = verdict.version;
  const others = context.parked.filter((key) => !key.endsWith(hash));
  return changing({ parked: [...others, parkedKey(verdict.why, hash)].slice(-parkedPayloadsMax) });
}

/**
 * An operator has asked to apply a payload that was parked because its `seq` jumps too far ahead. This
 * refuses the request if no parked payload has the `seq` that the operator gave.
 */
export function answerMissing({ accepting, queue }: ApplierContext): ApplierStep {
  if (accepting === null) return nothing;
  const { requestId, seq } = accepting;
  const isFound = queue.some(({ acceptedBy }) => acceptedBy === requestId);
  return { changes: { accepting: null }, effects: isFound ? [] : [jumpSettled(requestId, jumpMissing(seq))] };
}

export function giveUpJump({ accepting, candidate, queue }: ApplierContext): ApplierStep {
  const waiting = [accepting?.requestId, candidate?.acceptedBy, ...queue.map((held) => held.acceptedBy)];
  const requestId = waiting.find((id) => id !== undefined);
  return requestId === undefined ? nothing : sending(jumpSettled(requestId, jumpGivenUp));
}

export function noteDegraded(context: ApplierContext, { detail }: { detail: string }): ApplierStep {
  const candidate = candidateOf(context);
  const { fingerprint, message, acceptedBy } = candidate;
  const effects: FromApplier[] = [];
  if (isUnreportedReceipt(candidate))
    effects.push({ type: 'payload.received', fingerprint, seq: Number(message.payload.seq) });
  if (!context.degraded) effects.push({ type: 'store.degraded', detail });
  if (acceptedBy !== undefined) effects.push(jumpSettled(acceptedBy, jumpNotStored(detail)));
  return { changes: { degraded: true, candidate: { ...candidate, receiptTold: true } }, effects };
}

export function noteRecovered({ degraded }: ApplierContext): ApplierStep {
  return degraded ? { changes: { degraded: false }, effects: [{ type: 'store.recovered' }] } : nothing;
}

export function forgetGrove(): ApplierStep {
  return changing({
    membership: null,
    pin: null,
    queue: [],
    parked: [],
    accepting: null,
    forks: [],
    refused: [],
    degraded: false,
  });
}
