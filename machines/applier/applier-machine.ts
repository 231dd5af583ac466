/**
 * The membership applier: it judges received payloads one at a time, lets the tree forward valid ones, stores them
 * and reports the changes. Verifying and storing are actions that answer with an event within the same step.
 */
import { assign, cancel, enqueueActions, raise, sendTo, setup } from 'xstate';
import { candidateQueueMax, forkEvidenceMax, isLater, parkedPayloadsMax } from '../../src/protocol/index.ts';
import { actorOfNode, treeName } from '../actor-of-node.ts';
import { inTurn } from '../changes.ts';
import { applierDelays } from '../delays.ts';
import type { ApplierToSupervisor, PayloadTaken, SupervisorToApplier } from '../events.ts';
import { parentOf } from '../parent-of.ts';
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
  isUntoldReceipt,
  judgedOf,
  judgement,
  noCandidate,
  parkedKey,
  parkInput,
  queueWithParked,
  refuseInput,
  storeInput,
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
  | PayloadTaken
  | CandidateVerified
  | StoreDone
  | KeepDone
  | ParkedRead
  | { readonly type: 'parked.due' }
  | { readonly type: 'store.due' };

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
    hasNewer: ({ context }) => hasNewer(context),
    overtakes: ({ context, event }) =>
      event.type === 'standing.changed' &&
      (context.standing === null || isLater(event.standing.version, context.standing.version)),
    isWorthVerifying: ({ context, event }) =>
      event.type === 'candidate' && screen(context, event.message).kind === 'verify',
    appliesAtOnce: ({ context, event }) =>
      event.type === 'candidate.verified' && judgement(context, event).verdict?.kind === 'apply',
    wantsVerifying: ({ context }) => context.screened?.kind === 'verify',
    /** A payload that applies, with no operator's request, fork or full disk to report besides. */
    isPlainlyApplied: ({ context }) =>
      context.verdict?.kind === 'apply' && !context.degraded && context.candidate?.acceptedBy === undefined,
    isFork: ({ context }) => context.verdict?.kind === 'fork',
    keepsTheirs: ({ context }) => context.verdict?.kind === 'fork' && context.verdict.keep === 'theirs',
    isNewlyParked: ({ context }) =>
      context.verdict?.kind === 'park' &&
      !context.parked.includes(parkedKey(context.verdict.why, context.verdict.version.hash)),
    isParked: ({ context }) => context.verdict?.kind === 'park',
    // Only what the leader really signed is remembered by its hash: a liar could name the hash of a good payload.
    isRefusedContent: ({ context }) =>
      context.verdict?.kind === 'refuse' && context.verdict.reason !== 'signature_invalid',
    isKnownRefusal: ({ context, event }) =>
      event.type === 'candidate.verified' && isKnownRefusal(context, event),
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
      enqueue.sendTo(parentOf, jumpSettled(requestId, jumpMissing(seq)));
    }),
    giveUpJump: enqueueActions(({ context, enqueue }) => {
      const { accepting, candidate, queue } = context;
      const waiting = [accepting?.requestId, candidate?.acceptedBy, ...queue.map((held) => held.acceptedBy)];
      const requestId = waiting.find((id) => id !== undefined);
      if (requestId !== undefined) enqueue.sendTo(parentOf, jumpSettled(requestId, jumpGivenUp));
    }),
    dropCandidate: assign(noCandidate),
    takeAtOnce: assign(({ context, event }) => {
      if (event.type !== 'candidate') return {};
      const { linkId, fingerprint, boot, message } = event;
      return { candidate: { linkId, fingerprint, boot, message }, screened: screen(context, message) };
    }),
    takeCandidate: assign(({ context }) => {
      const [candidate = null, ...queue] = context.queue;
      const screened = candidate === null ? null : screen(context, candidate.message);
      return { candidate, screened, queue, verdict: null };
    }),
    requeue: assign(({ context }) =>
      context.candidate === null
        ? {}
        : { queue: [...context.queue, context.candidate].slice(-candidateQueueMax) },
    ),
    answerScreening: enqueueActions(({ context, enqueue }) => {
      const { screened } = context;
      if (screened === null || screened.kind === 'verify') return;
      for (const event of answers(context, screenedOutcome(screened))) enqueue.sendTo(parentOf, event);
    }),
    judge: assign(({ context, event }) =>
      event.type === 'candidate.verified' ? judgement(context, event) : {},
    ),
    answerVerdict: enqueueActions(({ context, enqueue }) => {
      if (context.verdict === null) return;
      for (const event of answers(context, verdictOutcome(context.verdict))) enqueue.sendTo(parentOf, event);
    }),
    answerIgnored: enqueueActions(({ context, enqueue }) => {
      for (const event of answers(context, { kind: 'ignored' })) enqueue.sendTo(parentOf, event);
    }),
    handOn: enqueueActions(({ context, enqueue }) =>
      enqueue.sendTo(actorOfNode(treeName), verifiedOf(context)),
    ),
    storeNext: enqueueActions(({ self, enqueue }) => enqueue.sendTo(self, { type: 'store.due' })),
    takeStored: assign(({ context, event }) =>
      event.type === 'payload.stored' ? afterStored(context, event) : {},
    ),
    reportApplied: sendTo(parentOf, ({ context, event }) => {
      if (event.type !== 'payload.stored') throw new Error('only a stored payload is applied');
      return appliedOf(context, event);
    }),
    settleApplied: enqueueActions(({ context, event, enqueue }) => {
      if (event.type !== 'payload.stored') return;
      enqueue.assign(inTurn<ApplierContext>(afterStored(context, event), noCandidate));
      enqueue.sendTo(parentOf, appliedOf(context, event));
    }),
    followTaken: enqueueActions(({ context, event, enqueue }) => {
      if (event.type !== 'payload.taken') return;
      enqueue.assign(afterStored(context, event.applied));
      enqueue.sendTo(actorOfNode(treeName), event.verified);
      enqueue.sendTo(parentOf, event.applied);
    }),
    reportFork: enqueueActions(({ context, enqueue }) => {
      if (context.verdict?.kind !== 'fork' || context.forks.includes(context.verdict.version.hash)) return;
      const { version } = context.verdict;
      const ours = context.standing?.version.hash ?? '';
      // Remembers both hashes of the fork, because peers with the replaced payload will send it again.
      enqueue.assign({ forks: [...context.forks, ours, version.hash].slice(-forkEvidenceMax) });
      enqueue.sendTo(parentOf, {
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
    // A second timer of one id would not replace the first: both would run, for ever.
    cancelParked: cancel('parked'),
    scheduleParked: raise({ type: 'parked.due' }, { id: 'parked', delay: 'parkedRetry' }),
    noteRefused: assign(({ context, event }) =>
      event.type === 'kept' || event.type === 'keep.failed' ? { refused: withRefused(context) } : {},
    ),
    noteDegraded: enqueueActions(({ context, event, enqueue }) => {
      if (event.type !== 'store.failed') return;
      const candidate = candidateOf(context);
      enqueue.assign({ degraded: true, candidate: { ...candidate, receiptTold: true } });
      if (isUntoldReceipt(candidate)) {
        const { fingerprint, message } = candidate;
        const seq = Number(message.payload.seq);
        enqueue.sendTo(parentOf, {
          type: 'payload.received',
          fingerprint,
          seq,
        } satisfies ApplierToSupervisor);
      }
      if (!context.degraded) {
        const { detail } = event;
        enqueue.sendTo(parentOf, { type: 'store.degraded', detail } satisfies ApplierToSupervisor);
      }
      const requestId = context.candidate?.acceptedBy;
      if (requestId !== undefined)
        enqueue.sendTo(parentOf, jumpSettled(requestId, jumpNotStored(event.detail)));
    }),
    noteRecovered: enqueueActions(({ context, enqueue }) => {
      if (!context.degraded) return;
      enqueue.assign({ degraded: false });
      enqueue.sendTo(parentOf, { type: 'store.recovered' } satisfies ApplierToSupervisor);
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
    'standing.lost': { target: '.settled', actions: ['giveUpJump', 'forgetGrove', 'cancelParked'] },
    'jump.accept': { actions: 'noteAccepting' },
    // While a candidate is judged, the look at parked payloads is postponed.
    'parked.due': { actions: ['cancelParked', 'scheduleParked'] },
  },
  initial: 'rereading',
  states: {
    settled: { entry: 'dropCandidate', always: 'idle' },
    idle: {
      always: [
        { guard: 'hasCandidate', target: 'screening', actions: 'takeCandidate' },
        { guard: 'wantsJump', target: 'rereading' },
      ],
      on: {
        // Nothing waits before it.
        candidate: [
          { guard: 'isWorthVerifying', target: 'verifying', actions: 'takeAtOnce' },
          { actions: ['takeAtOnce', 'answerScreening', 'dropCandidate'] },
        ],
        'payload.taken': { actions: 'followTaken' },
        'parked.due': 'rereading',
        'clock.moved': 'rereading',
      },
    },
    // g[impl membership.parked]
    rereading: {
      invoke: { src: 'readParked', input: {} },
      on: {
        'parked.read': [
          {
            guard: 'readAny',
            target: 'settled',
            actions: ['queueParked', 'answerMissing', 'cancelParked', 'scheduleParked'],
          },
          { target: 'settled', actions: 'answerMissing' },
        ],
      },
    },
    screening: {
      always: [
        { guard: 'wantsVerifying', target: 'verifying' },
        { target: 'settled', actions: 'answerScreening' },
      ],
    },
    verifying: {
      entry: {
        type: 'verifyCandidate',
        params: ({ context }) => verifyInput(context),
      },
      on: {
        'candidate.verified': [
          { guard: 'isKnownRefusal', target: 'settled', actions: 'answerIgnored' },
          { guard: 'appliesAtOnce', target: 'storing', actions: 'judge' },
          { target: 'judging', actions: 'judge' },
        ],
      },
    },
    judging: {
      always: [
        { guard: 'isFork', target: 'keepingEvidence' },
        { guard: 'isNewlyParked', target: 'parking' },
        { guard: 'isParked', target: 'settled', actions: 'answerIgnored' },
        { guard: 'isRefusedContent', target: 'refusing' },
        { target: 'settled', actions: 'answerVerdict' },
      ],
    },
    storing: {
      // g[impl gossip.relay-before-store]
      // The leader's signature stands for the payload: the links do not wait for the disk. XState sends events after all
      // actions of a transition, so the payload is stored in the next one.
      entry: ['handOn', 'storeNext'],
      on: {
        'store.due': {
          actions: { type: 'storePayload', params: ({ context }) => storeInput(context) },
        },
        'payload.stored': [
          { guard: 'isPlainlyApplied', target: 'idle', actions: 'settleApplied' },
          {
            target: 'settled',
            // g[impl leader.fork]
            // Stores the evidence before reporting the fork, because a leader publishes at once on top of the stored
            // payload.
            actions: ['noteRecovered', 'reportApplied', 'reportFork', 'takeStored', 'answerVerdict'],
          },
        ],
        'store.failed': { target: 'degraded', actions: ['noteDegraded', 'reportFork'] },
      },
    },
    // g[impl membership.degraded]
    degraded: {
      after: {
        storeRetry: [
          // A newer and smaller payload may fit on the full disk.
          { guard: 'hasNewer', target: 'settled', actions: 'requeue' },
          { target: 'storing' },
        ],
      },
      // A leader stored a payload of its own meanwhile: what waits here is judged anew.
      on: {
        'standing.changed': { target: 'settled', actions: ['noteRecovered', 'takeStanding', 'requeue'] },
      },
    },
    keepingEvidence: {
      invoke: { src: 'keepAside', input: ({ context }) => evidenceInput(context) },
      on: {
        'standing.changed': {
          guard: 'overtakes',
          target: 'settled',
          actions: ['reportFork', 'takeStanding', 'requeue'],
        },
        kept: [
          { guard: 'keepsTheirs', target: 'storing' },
          { target: 'settled', actions: ['reportFork', 'answerVerdict'] },
        ],
        'keep.failed': [
          { guard: 'keepsTheirs', target: 'storing' },
          { target: 'settled', actions: ['reportFork', 'answerVerdict'] },
        ],
      },
    },
    parking: {
      invoke: { src: 'keepAside', input: ({ context }) => parkInput(context) },
      on: {
        kept: {
          target: 'settled',
          actions: ['noteParked', 'cancelParked', 'scheduleParked', 'answerVerdict'],
        },
        'keep.failed': { target: 'settled', actions: 'answerVerdict' },
      },
    },
    // g[impl membership.refused]
    refusing: {
      invoke: { src: 'keepAside', input: ({ context }) => refuseInput(context) },
      on: {
        kept: { target: 'settled', actions: ['noteRefused', 'answerVerdict'] },
        'keep.failed': { target: 'settled', actions: ['noteRefused', 'answerVerdict'] },
      },
    },
  },
});

/** What a stored payload leaves behind. */
function afterStored(
  { parked }: ApplierContext,
  { standing }: Pick<PayloadStored, 'standing'>,
): Partial<ApplierContext> {
  const left = parked.length === 0 ? parked : parked.filter((key) => !key.endsWith(standing.version.hash));
  return { standing, pin: null, parked: left };
}
