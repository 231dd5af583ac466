/**
 * The context of the trial's machine, and its steps: pure functions from context and event to changes and
 * messages.
 */

import type { ChildHappened, ChildNews, ChildStart } from '../../../../machines/child-events.ts';
import type {
  MembershipTrial,
  Publish,
  PublishRefused,
  RequestWithdraw,
} from '../../../../machines/events.ts';
import { type ChartStep, changing, sending } from '../../../../machines/step.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import { questionOf } from '../rules/judge-canary.ts';
import type { TrialJudgement } from '../rules/judge-trial.ts';
import type {
  SupervisorToTrial,
  ToTrial,
  TrialChanged,
  TrialDisowned,
  TrialInput,
  TrialJudged,
  TrialPause,
  TrialRecalled,
} from './trial-events.ts';

export interface TrialContext extends TrialInput {
  /** The trial that was in force when the machine started. */
  readonly found?: MembershipTrial | null;
  /** The last judgement, kept after the trial ends. */
  readonly judgement: TrialJudgement | null;
  /** Why the trial is paused, or is being aborted. */
  readonly reason: string | null;
  /** Of a trial that is being aborted: the places that are to blame. */
  readonly failed?: TrialJudgement['failed'];
  /** When the bake time ends unless a clock stops, by the monotonic clock; null until it has begun. */
  readonly bakeEndsMs: number | null;
  /** Why the publisher refused the abort. */
  readonly refusal: string | null;
  /**
   * The last abort that this machine saw: the trial, the version that dropped it, and whether a failure was
   * the cause.
   */
  readonly lastAbort: {
    readonly id: number;
    readonly seq: number;
    readonly reason: string;
    readonly hasFailed: boolean;
  } | null;
}

/** The effects are events for the supervisor. */
export type TrialStep = ChartStep<TrialContext, Publish | RequestWithdraw | ChildHappened>;

/** The steps that the machine publishes by itself. Only an operator resumes. */
type OwnStep = 'ask' | 'widen' | 'promote' | 'abort';

export const unwatchedReason = 'the leader was restored, upgraded or replaced while the trial ran';
const restored = 'the leader was behind its members, and took the trial from them';
const afresh = { reason: null, bakeEndsMs: null, refusal: null } as const;

/** The prefix of the ids of the machine's own requests. */
const trialRequestPrefix = 'trial.';

export function trialInput({ ownFingerprint, membership }: ChildStart): TrialInput {
  return { ownFingerprint, seq: membership?.version.seq ?? 0, trial: membership?.trial ?? null };
}

/** The machine's event for the supervisor's news. A grove without a trial sends the machine nothing. */
export function trialEventOf(news: ChildNews): SupervisorToTrial | null {
  if (news.type === 'publish.refused') return news.requestId.startsWith(trialRequestPrefix) ? news : null;
  if (news.type !== 'version.taken') return null;
  const { trial = null, version } = news.taken.membership;
  if (trial === null && news.before?.trial === undefined) return null;
  const own = news.taken.type === 'payload.published' ? news.taken : null;
  return {
    type: 'trial.changed',
    seq: version.seq,
    trial,
    actor: own?.actor ?? null,
    ending: own?.trialEnding ?? null,
    ...(own?.keptTrial !== undefined && { kept: own.keptTrial }),
  };
}

export function initialTrialContext({ ownFingerprint, seq, trial }: TrialInput): TrialContext {
  return { ownFingerprint, seq, trial, judgement: null, ...afresh, found: trial, lastAbort: null };
}

/** The verdict of a judgement that is about the present question; null for every other event. */
export function verdictIn({ trial }: TrialContext, event: ToTrial): TrialJudgement['verdict'] | null {
  if (event.type !== 'trial.judged' || trial === null) return null;
  return event.judgement.question === questionOf(trial) ? event.judgement.verdict : null;
}

/**
 * A judgement of the present question that finds neither a failure nor a doubt; null for every other event.
 */
export function soundJudgement(context: TrialContext, event: ToTrial): TrialJudgement | null {
  const verdict = verdictIn(context, event);
  return event.type === 'trial.judged' && (verdict === 'waiting' || verdict === 'confirmed')
    ? event.judgement
    : null;
}

export function outcomeAfterBake(context: TrialContext, event: ToTrial): TrialJudgement['verdict'] | null {
  const judgement = soundJudgement(context, event);
  return judgement?.bake?.phase === 'over' ? judgement.verdict : null;
}

export function isWaveDue(context: TrialContext, event: ToTrial): boolean {
  return (
    outcomeAfterBake(context, event) === 'confirmed' && soundJudgement(context, event)?.widening !== undefined
  );
}

/**
 * Two refusals need no operator: of a request that the machine has withdrawn, and of a step that another
 * change has overtaken. The machine requests that step again, for the newer payload.
 */
export function refuses({ trial }: TrialContext, event: ToTrial, step: OwnStep): boolean {
  if (event.type !== 'publish.refused' || trial === null) return false;
  const { withdrawn, current_seq, lost_seq } = event.refusal.details ?? {};
  const isOvertaken = current_seq !== undefined && lost_seq === undefined;
  return event.requestId === requestIdOf(trial, step) && withdrawn !== true && !isOvertaken;
}

export function notePayload(_context: TrialContext, { seq, trial }: TrialChanged): TrialStep {
  return changing({ seq, trial });
}

export function begin(_context: TrialContext, event: TrialChanged): TrialStep {
  const { id, bakeSeconds: bake_secs, promotes } = trialOf(event);
  return {
    changes: { seq: event.seq, trial: event.trial, judgement: null, ...afresh },
    effects: [happened({ type: 'grove.trial-started', trial: id, bake_secs, promotes, ...actorOf(event) })],
  };
}

export function resume(_context: TrialContext, event: TrialChanged): TrialStep {
  const { id, bakeSeconds: bake_secs } = trialOf(event);
  return {
    changes: { seq: event.seq, trial: event.trial, ...afresh },
    effects: [happened({ type: 'grove.trial-resumed', trial: id, bake_secs, ...actorOf(event) })],
  };
}

export function widen(_context: TrialContext, event: TrialChanged): TrialStep {
  const { id, membersCount: members_count = 0 } = trialOf(event);
  return {
    changes: { seq: event.seq, trial: event.trial, ...afresh },
    effects: [happened({ type: 'grove.trial-widened', trial: id, members_count, ...actorOf(event) })],
  };
}

export function takeBack(_context: TrialContext, { seq, trial }: TrialChanged): TrialStep {
  return changing({ seq, trial, judgement: null, ...afresh, reason: restored });
}

/**
 * A payload from a member ends a trial without an event: the leader reported that end before it was restored.
 */
export function end(context: TrialContext, event: TrialChanged): TrialStep {
  const { seq, actor, ending } = event;
  const changes = { seq, trial: null, ...afresh };
  if (actor === null || event.kept === trialOf(context).id) return { changes, effects: [] };
  const about = { trial: trialOf(context).id, seq, actor };
  if (ending?.step === 'promote')
    return { changes, effects: [happened({ type: 'grove.trial-promoted', ...about })] };
  const reason = ending === null ? abortedByChange : (ending.message ?? abortedWithoutReason);
  const lastAbort = { id: about.trial, seq, reason, hasFailed: actor.kind === 'node' };
  return {
    changes: { ...changes, lastAbort },
    effects: [happened({ type: 'grove.trial-aborted', ...about, reason })],
  };
}

export const abortedByChange = 'a newer change replaced it';
export const abortedWithoutReason = 'an operator ended it';

export function noteJudgement(_context: TrialContext, { judgement }: TrialJudged): TrialStep {
  return changing({ judgement });
}

export function noteReason(_context: TrialContext, { judgement }: TrialJudged): TrialStep {
  return changing({ judgement, reason: judgement.reason, failed: judgement.failed });
}

export function beginBake(context: TrialContext, { judgement, now }: TrialJudged): TrialStep {
  const bakeEndsMs = judgement.bake?.endsMs ?? now + trialOf(context).bakeSeconds * 1_000;
  return changing({ judgement, bakeEndsMs });
}

export function pass(context: TrialContext, { judgement }: TrialJudged): TrialStep {
  const passed = happened({ type: 'grove.trial-passed', trial: trialOf(context).id });
  return { changes: { judgement }, effects: [passed] };
}

export function pauseOf(context: TrialContext): TrialPause {
  return { trial: trialOf(context), reason: context.reason ?? unwatchedReason };
}

export function pauseAsRecalled(_context: TrialContext, { pausedFor }: TrialRecalled): TrialStep {
  return changing({ reason: pausedFor });
}

export function reportPaused(context: TrialContext): TrialStep {
  const { reason } = pauseOf(context);
  return sending(happened({ type: 'grove.trial-paused', trial: trialOf(context).id, reason }));
}

export function pauseAsDisowned(_context: TrialContext, { reason }: TrialDisowned): TrialStep {
  return changing({ reason });
}

export function pauseAsRefused(_context: TrialContext, { refusal }: PublishRefused): TrialStep {
  return changing({ reason: `its next step could not be published: ${refusal.message}` });
}

export function noteRefusal(_context: TrialContext, { refusal }: PublishRefused): TrialStep {
  return changing({ refusal: refusal.message });
}

// g[impl trial.steps]
/**
 * Requests a step from the publisher. A wave or a promotion sets `expectSeq`, because it is valid only for
 * the judged payload.
 */
export function requestStep(context: TrialContext, step: OwnStep): TrialStep {
  const { ownFingerprint, seq, reason, failed, judgement } = context;
  const trial = trialOf(context);
  const publish: Publish = {
    type: 'publish',
    requestId: requestIdOf(trial, step),
    change: {
      kind: 'trial',
      id: trial.id,
      step,
      ...(step === 'abort' && reason !== null ? { message: reason } : {}),
      ...(step === 'abort' && failed !== undefined ? { failed } : {}),
      ...(step === 'widen' && judgement?.widening !== undefined ? { widening: judgement.widening } : {}),
    },
    expectSeq: step === 'promote' || step === 'widen' ? seq : null,
    force: false,
    actor: { kind: 'node', id: ownFingerprint, display: 'trial' },
  };
  return sending(publish);
}

/** Changes nothing when the step is published already. */
export function withdrawStep(context: TrialContext, step: OwnStep): TrialStep {
  return sending({ type: 'request.withdraw', requestId: requestIdOf(trialOf(context), step) });
}

function requestIdOf({ id }: MembershipTrial, step: OwnStep): string {
  return `${trialRequestPrefix}${id}.${step}`;
}

function happened(event: DeployEvent): ChildHappened {
  return { type: 'child.happened', events: [event] };
}

function actorOf({ actor }: TrialChanged) {
  return actor === null ? {} : { actor };
}

export function trialOf({ trial }: { readonly trial: MembershipTrial | null }): MembershipTrial {
  if (trial === null) throw new Error('no trial runs');
  return trial;
}
