/**
 * The applier decides which received payload comes into force.
 *
 * Payloads arrive over several links at once, in any order, and from peers that may lie. Whether one is taken depends on the payload
 * in force, and the disk may refuse it just then. So received payloads wait as candidates in one bounded queue, and are judged one at
 * a time. Old and known ones are dropped before their signature costs any time. Each of the others is stored, refused, kept as evidence
 * that the leader signed one number twice, or parked: kept for later, because its date or its number is too far ahead.
 *
 * What must always hold: only a verified payload is forwarded or stored; `payload.applied` is sent only after the commit; and while the
 * disk takes no write, the previous payload stays in force and the write is tried again. Verifying and storing are actions that answer
 * with an event at once, so a payload passes this chart in one turn of the event loop.
 */
import { type AnyActorRef, assign, cancel, enqueueActions, raise, sendTo, setup } from 'xstate';
import {
  candidateQueueMax,
  forkEvidenceMax,
  isLater,
  type PayloadVerified,
  parkedPayloadsMax,
} from '../../src/protocol/index.ts';
import { sendFrom, toLinksActor, toSupervisor, treeName } from '../actor-of-node.ts';
import { expectType } from '../changes.ts';
import { applierDelays } from '../delays.ts';
import type { ApplierToSupervisor, SupervisorToApplier } from '../events.ts';
import { unprovidedAction, unprovidedActor } from '../unprovided.ts';
import type {
  ApplierInput,
  CandidateVerified,
  KeepDone,
  KeepInput,
  ParkedRead,
  PayloadStored,
  StoreDone,
  StoreInput,
  VerifyInput,
} from './applier-actors.ts';
import {
  type ApplierContext,
  answers,
  appliedOf,
  candidateOf,
  evidenceInput,
  hasNewer,
  initialApplierContext,
  isKnownRefusal,
  isUnreportedReceipt,
  judge,
  judgedOf,
  noCandidate,
  parkedKey,
  parkInput,
  queueWithParked,
  refuseInput,
  screenNext,
  storeInput,
  verdictOn,
  verifiedOf,
  verifyInput,
  withRefused,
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

type ApplierEvent =
  | SupervisorToApplier
  | CandidateVerified
  | StoreDone
  | KeepDone
  | ParkedRead
  | { readonly type: 'parked.due' };

export const applierMachine = setup({
  types: {
    context: {} as ApplierContext,
    events: {} as ApplierEvent,
    input: {} as ApplierInput,
  },
  actors: {
    keepAside: unprovidedActor<KeepInput>('keepAside'),
    readParked: unprovidedActor<Record<never, never>>('readParked'),
  },
  guards: {
    hasCandidate: ({ context }) => context.queue.length > 0,
    isWorthVerifying: ({ context }) => screenNext(context)?.kind === 'verify',
    arrivesWorthVerifying: ({ context, event }) =>
      screen(context, expectType(event, 'candidate').message).kind === 'verify',
    applies: (arrival) => decisionAt(arrival).kind === 'apply',
    hasNewer: ({ context }) => hasNewer(context),
    overtakes: ({ context, event }) =>
      event.type === 'standing.changed' &&
      (context.standing === null || isLater(event.standing.version, context.standing.version)),
    isFork: (arrival) => decisionAt(arrival).kind === 'fork',
    keepsTheirs: ({ context }) => context.verdict?.kind === 'fork' && context.verdict.keep === 'theirs',
    isNewlyParked: (arrival) => {
      const verdict = decisionAt(arrival);
      return (
        verdict.kind === 'park' &&
        !arrival.context.parked.includes(parkedKey(verdict.why, verdict.version.hash))
      );
    },
    isParked: (arrival) => decisionAt(arrival).kind === 'park',
    // Remember a refused hash only if the signature is valid: otherwise a peer could get a good payload blocked.
    isRefusedContent: (arrival) => {
      const verdict = decisionAt(arrival);
      return verdict.kind === 'refuse' && verdict.reason !== 'signature_invalid';
    },
    isKnownRefusal: ({ context, event }) =>
      event.type === 'candidate.verified' && isKnownRefusal(context, event),
    /** The payload had waited for the disk or for the operator, or it settles a fork. */
    endsTrouble: ({ context: { degraded, candidate, verdict } }) =>
      degraded || candidate?.acceptedBy !== undefined || verdict?.kind === 'fork',
    wantsJump: ({ context }) => context.accepting !== null,
    readAny: ({ context, event }) =>
      context.standing !== null && event.type === 'parked.read' && event.candidates.length > 0,
  },
  actions: {
    /** Answers with `candidate.verified`. */
    verifyCandidate: unprovidedAction<VerifyInput>('verifyCandidate'),
    /** Answers with `payload.stored` or `store.failed`. */
    storePayload: unprovidedAction<StoreInput>('storePayload'),
    queueCandidate: assign(({ context, event }) => {
      if (event.type !== 'candidate') return {};
      const { linkId, fingerprint, boot, message } = event;
      return { queue: [...context.queue, { linkId, fingerprint, boot, message }].slice(-candidateQueueMax) };
    }),
    queueParked: assign(({ context, event }) =>
      event.type === 'parked.read' ? { queue: queueWithParked(context, event.candidates) } : {},
    ),
    noteAccepting: assign(({ event }) =>
      event.type === 'jump.accept' ? { accepting: { requestId: event.requestId, seq: event.seq } } : {},
    ),
    answerMissing: enqueueActions(({ context, event, enqueue }) => {
      const { accepting, queue } = context;
      if (accepting === null || event.type !== 'parked.read') return;
      const { requestId, seq } = accepting;
      enqueue.assign({ accepting: null });
      if (queue.some(({ acceptedBy }) => acceptedBy === requestId)) return;
      enqueue.sendTo(toSupervisor, jumpSettled(requestId, jumpMissing(seq)));
    }),
    giveUpJump: enqueueActions(({ context, enqueue }) => {
      const { accepting, candidate, queue } = context;
      const waiting = [accepting?.requestId, candidate?.acceptedBy, ...queue.map((held) => held.acceptedBy)];
      const requestId = waiting.find((id) => id !== undefined);
      if (requestId !== undefined) enqueue.sendTo(toSupervisor, jumpSettled(requestId, jumpGivenUp));
    }),
    dropCandidate: assign(noCandidate),
    takeCandidate: assign(({ context }) => {
      const [candidate = null, ...queue] = context.queue;
      return { candidate, screened: screenNext(context), queue, verdict: null };
    }),
    takeArrival: assign(({ context, event }) => {
      const { linkId, fingerprint, boot, message } = expectType(event, 'candidate');
      return { candidate: { linkId, fingerprint, boot, message }, screened: screen(context, message) };
    }),
    requeue: assign(({ context }) =>
      context.candidate === null
        ? {}
        : { queue: [...context.queue, context.candidate].slice(-candidateQueueMax) },
    ),
    answerScreening: enqueueActions(({ context, enqueue }) => {
      const { screened } = context;
      if (screened === null || screened.kind === 'verify') return;
      for (const event of answers(context, screenedOutcome(screened)))
        enqueue.sendTo(receiverOf(event), event);
    }),
    judge: assign(({ context, event }) => (event.type === 'candidate.verified' ? judge(context, event) : {})),
    answerVerdict: enqueueActions(({ context, enqueue }) => {
      if (context.verdict === null) return;
      for (const event of answers(context, verdictOutcome(context.verdict)))
        enqueue.sendTo(receiverOf(event), event);
    }),
    answerIgnored: enqueueActions(({ context, enqueue }) => {
      for (const event of answers(context, { kind: 'ignored' })) enqueue.sendTo(receiverOf(event), event);
    }),
    forwardPayload,
    takeStored: assign(({ context, event }) =>
      event.type === 'payload.stored' ? afterStored(context, event) : {},
    ),
    reportApplied: sendTo(toSupervisor, ({ context, event }) => {
      if (event.type !== 'payload.stored') throw new Error('only a stored payload is applied');
      return appliedOf(context, event);
    }),
    reportFork: enqueueActions(({ context, enqueue }) => {
      if (context.verdict?.kind !== 'fork' || context.forks.includes(context.verdict.version.hash)) return;
      const { version } = context.verdict;
      const ours = context.standing?.version.hash ?? '';
      // Remembers both hashes of the fork, because peers with the replaced payload will send it again.
      enqueue.assign({ forks: [...context.forks, ours, version.hash].slice(-forkEvidenceMax) });
      enqueue.sendTo(toSupervisor, {
        type: 'fork.detected',
        seq: version.seq,
        hashes: [ours, version.hash].sort(),
        fingerprint: candidateOf(context).fingerprint,
      } satisfies ApplierToSupervisor);
    }),
    noteParked: assign(({ context }) => {
      const verdict = judgedOf(context);
      if (verdict.kind !== 'park') return {};
      const others = context.parked.filter((key) => !key.endsWith(verdict.version.hash));
      return { parked: [...others, parkedKey(verdict.why, verdict.version.hash)].slice(-parkedPayloadsMax) };
    }),
    // Cancel before scheduling: XState does not replace a timer with the same id, so both would repeat for ever.
    cancelParked: cancel('parked'),
    scheduleParked: raise({ type: 'parked.due' }, { id: 'parked', delay: 'parkedRetry' }),
    noteRefused: assign(({ context, event }) =>
      event.type === 'kept' || event.type === 'keep.failed' ? { refused: withRefused(context) } : {},
    ),
    noteDegraded: enqueueActions(({ context, event, enqueue }) => {
      if (event.type !== 'store.failed') return;
      const candidate = candidateOf(context);
      enqueue.assign({ degraded: true, candidate: { ...candidate, receiptTold: true } });
      if (isUnreportedReceipt(candidate)) {
        const { fingerprint, message } = candidate;
        const seq = Number(message.payload.seq);
        enqueue.sendTo(toSupervisor, {
          type: 'payload.received',
          fingerprint,
          seq,
        } satisfies ApplierToSupervisor);
      }
      if (!context.degraded) {
        const { detail } = event;
        enqueue.sendTo(toSupervisor, { type: 'store.degraded', detail } satisfies ApplierToSupervisor);
      }
      const requestId = context.candidate?.acceptedBy;
      if (requestId !== undefined)
        enqueue.sendTo(toSupervisor, jumpSettled(requestId, jumpNotStored(event.detail)));
    }),
    noteRecovered: enqueueActions(({ context, enqueue }) => {
      if (!context.degraded) return;
      enqueue.assign({ degraded: false });
      enqueue.sendTo(toSupervisor, { type: 'store.recovered' } satisfies ApplierToSupervisor);
    }),
    // Ignores a delayed event with an older standing than the current one.
    takeStanding: assign(({ context, event }) =>
      event.type === 'standing.changed' &&
      (context.standing === null || !isLater(context.standing.version, event.standing.version))
        ? { standing: event.standing }
        : {},
    ),
    takePin: assign(({ event }) => (event.type === 'join.began' ? { pin: event.pin, standing: null } : {})),
    forgetGrove: assign({
      standing: null,
      pin: null,
      queue: [],
      parked: [],
      accepting: null,
      forks: [],
      refused: [],
      degraded: false,
    }),
  },
  delays: applierDelays,
}).createMachine({
  id: 'applier',
  context: ({ input }) => initialApplierContext(input),
  on: {
    candidate: { actions: 'queueCandidate' },
    'standing.changed': { actions: 'takeStanding' },
    'join.began': { actions: 'takePin' },
    // Cancels the current work. Payloads that were already reported to the supervisor are not reported again.
    'standing.lost': { target: '.idle', actions: ['giveUpJump', 'forgetGrove', 'cancelParked'] },
    'jump.accept': { actions: 'noteAccepting' },
    // While a candidate is judged, the look at parked payloads is postponed.
    'parked.due': { actions: ['cancelParked', 'scheduleParked'] },
  },
  initial: 'rereading',
  states: {
    idle: {
      entry: 'dropCandidate',
      always: [
        { guard: 'isWorthVerifying', target: 'verifying', actions: 'takeCandidate' },
        { guard: 'hasCandidate', actions: ['takeCandidate', 'answerScreening', 'dropCandidate'] },
        { guard: 'wantsJump', target: 'rereading' },
      ],
      on: {
        candidate: { guard: 'arrivesWorthVerifying', target: 'verifying', actions: 'takeArrival' },
        'parked.due': 'rereading',
        'clock.moved': 'rereading',
      },
    },
    // g[impl membership.parked]
    rereading: {
      invoke: { src: 'readParked', id: 'readParked', input: {} },
      on: {
        'parked.read': [
          {
            guard: 'readAny',
            target: 'idle',
            actions: ['queueParked', 'answerMissing', 'cancelParked', 'scheduleParked'],
          },
          { target: 'idle', actions: 'answerMissing' },
        ],
      },
    },
    verifying: {
      entry: {
        type: 'verifyCandidate',
        params: ({ context }) => verifyInput(context),
      },
      on: {
        'candidate.verified': [
          { guard: 'isKnownRefusal', target: 'idle', actions: 'answerIgnored' },
          { guard: 'applies', target: 'storing', actions: 'judge' },
          { guard: 'isFork', target: 'keepingEvidence', actions: 'judge' },
          { guard: 'isNewlyParked', target: 'parking', actions: 'judge' },
          { guard: 'isParked', target: 'idle', actions: ['judge', 'answerIgnored'] },
          { guard: 'isRefusedContent', target: 'refusing', actions: 'judge' },
          { target: 'idle', actions: ['judge', 'answerVerdict'] },
        ],
      },
    },
    storing: {
      // g[impl gossip.relay-before-store]
      // Forward before storing: the leader's signature is verified, so peers need not wait for this node's disk.
      entry: [
        { type: 'forwardPayload', params: ({ context }) => verifiedOf(context) },
        { type: 'storePayload', params: ({ context }) => storeInput(context) },
      ],
      on: {
        'payload.stored': [
          {
            guard: 'endsTrouble',
            target: 'idle',
            // g[impl leader.fork]
            // Reports the fork after the payload, because a leader publishes at once on top of the stored payload.
            actions: ['noteRecovered', 'reportApplied', 'reportFork', 'takeStored', 'answerVerdict'],
          },
          { target: 'idle', actions: ['reportApplied', 'takeStored'] },
        ],
        'store.failed': { target: 'degraded', actions: ['noteDegraded', 'reportFork'] },
      },
    },
    // g[impl membership.degraded]
    degraded: {
      after: {
        storeRetry: [
          // A newer and smaller payload may fit on the full disk.
          { guard: 'hasNewer', target: 'idle', actions: 'requeue' },
          { target: 'storing' },
        ],
      },
      // This node has meanwhile stored a payload as the leader, so the waiting candidate is judged again.
      on: {
        'standing.changed': { target: 'idle', actions: ['noteRecovered', 'takeStanding', 'requeue'] },
      },
    },
    keepingEvidence: {
      invoke: { src: 'keepAside', id: 'keepAside', input: ({ context }) => evidenceInput(context) },
      on: {
        'standing.changed': {
          guard: 'overtakes',
          target: 'idle',
          actions: ['reportFork', 'takeStanding', 'requeue'],
        },
        kept: [
          { guard: 'keepsTheirs', target: 'storing' },
          { target: 'idle', actions: ['reportFork', 'answerVerdict'] },
        ],
        'keep.failed': [
          { guard: 'keepsTheirs', target: 'storing' },
          { target: 'idle', actions: ['reportFork', 'answerVerdict'] },
        ],
      },
    },
    parking: {
      invoke: { src: 'keepAside', id: 'keepAside', input: ({ context }) => parkInput(context) },
      on: {
        kept: {
          target: 'idle',
          actions: ['noteParked', 'cancelParked', 'scheduleParked', 'answerVerdict'],
        },
        'keep.failed': { target: 'idle', actions: 'answerVerdict' },
      },
    },
    // g[impl membership.refused]
    refusing: {
      invoke: { src: 'keepAside', id: 'keepAside', input: ({ context }) => refuseInput(context) },
      on: {
        kept: { target: 'idle', actions: ['noteRefused', 'answerVerdict'] },
        'keep.failed': { target: 'idle', actions: ['noteRefused', 'answerVerdict'] },
      },
    },
  },
});

function decisionAt({ context, event }: { readonly context: ApplierContext; readonly event: ApplierEvent }) {
  return verdictOn(context, expectType(event, 'candidate.verified'));
}

/** `sendTo` would deliver the event after all actions of the transition, and so after the commit. */
function forwardPayload({ self }: { readonly self: AnyActorRef }, verified: PayloadVerified): void {
  sendFrom(self, self.system.get(treeName), verified);
}

/** The context after a commit: the new standing replaces the join's pin, and the payload is no longer parked. */
function afterStored(
  { parked }: ApplierContext,
  { standing }: Pick<PayloadStored, 'standing'>,
): Partial<ApplierContext> {
  const left = parked.length === 0 ? parked : parked.filter((key) => !key.endsWith(standing.version.hash));
  return { standing, pin: null, parked: left };
}

/** The outcome of a candidate concerns the link that brought it. */
function receiverOf({ type }: ApplierToSupervisor) {
  return type === 'candidate.judged' ? toLinksActor : toSupervisor;
}
