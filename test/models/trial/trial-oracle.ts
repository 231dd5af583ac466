/**
 * What the leader may do with a trial, from the rules `trial.*`: which step it wants published, and what it
 * tells operators.
 */
import type { ChildHappened } from '../../../machines/child-events.ts';
import type { MembershipTrial, Publish } from '../../../machines/events.ts';
import type { ToTrial, TrialChanged, TrialInput } from '../../../src/deploy/trials/machine/trial-events.ts';
import { demand, type Happening, to } from '../model.ts';
import { labelOf, lives } from '../surroundings.ts';

type Step = 'ask' | 'widen' | 'promote' | 'abort';
type Seen = Omit<Happening<unknown>, 'event' | 'planned'>;

/** The oracle's record of the trial since its beginning or last resumption. */
interface Facts {
  /**
   * The machine has not watched the trial until now, and its notes have not said yet whether the trial is
   * paused.
   */
  readonly isRecalling: boolean;
  readonly isBaked: boolean;
  /** The question was published after the bake time. */
  readonly isAsked: boolean;
  /** What follows from the members' confirmation of that question; null while it is missing. */
  readonly due: 'widen' | 'promote' | 'operator' | null;
  readonly isPaused: boolean;
  readonly hasFailed: boolean;
}

export interface TrialMemory extends Facts {
  readonly seq: number;
  readonly trial: MembershipTrial | null;
  /** The step that was requested and not withdrawn. */
  readonly requested: Step | null;
}

const unknown: Facts = {
  isRecalling: false,
  isBaked: false,
  isAsked: false,
  due: null,
  isPaused: false,
  hasFailed: false,
};

export function beginTrial({ seq, trial }: TrialInput, first: Seen): TrialMemory {
  const memory = { ...unknown, seq, trial, isRecalling: trial !== null, requested: null };
  return judgeOutputs(memory, [], first);
}

export function judgeTrialStep(before: TrialMemory, happening: Happening<ToTrial>): TrialMemory {
  const [known, news] = hear(before, happening);
  const isRetry = happening.planned && happening.event.type.includes('stepRetry');
  const requests = to(happening.rows, 'parent').filter(({ type }) => type === 'publish');
  demand(!isRetry || requests.length === 1, 'a step that is not published is requested again');
  return judgeOutputs(known, news, happening);
}

/** The memory after the event, and the events that operators are due. */
function hear(memory: TrialMemory, { event, planned }: Happening<ToTrial>): [TrialMemory, string[]] {
  const { trial, isPaused, hasFailed } = memory;
  if (planned) return [memory, []];
  if (event.type === 'trial.changed') return hearPayload(memory, event);
  if (trial === null) return [memory, []];
  if (event.type === 'trial.recalled') {
    const wasPaused = event.pausedFor !== null;
    return [{ ...memory, isRecalling: false, isPaused: wasPaused }, wasPaused ? ['paused'] : []];
  }
  if (event.type === 'publish.refused') {
    const isOwn = event.requestId.endsWith(`.${memory.requested}`) && event.refusal.details === undefined;
    return isOwn && !hasFailed ? [{ ...memory, isPaused: true }, ['paused']] : [memory, []];
  }
  if (event.type === 'trial.disowned')
    return isPaused || hasFailed ? [memory, []] : [{ ...memory, isPaused: true }, ['paused']];
  const isCurrent = event.judgement.question === (trial.asked ?? trial.since);
  return isCurrent ? hearJudgement(memory, event) : [memory, []];
}

function hearJudgement(
  memory: TrialMemory,
  { judgement }: Extract<ToTrial, { type: 'trial.judged' }>,
): [TrialMemory, string[]] {
  const { isPaused, hasFailed, isAsked, due } = memory;
  const { verdict, bake, widening, promotes } = judgement;
  if (verdict === 'failed') return [{ ...memory, hasFailed: true }, []];
  if (hasFailed || isPaused) return [memory, []];
  if (verdict === 'in-doubt') return [{ ...memory, isPaused: true }, ['paused']];
  if (bake?.phase === 'awaited') return [memory, []];
  if (bake?.phase === 'begun') return [{ ...memory, ...unknown }, []];
  if (!isAsked || verdict === 'waiting') return [{ ...memory, isBaked: true, due: null }, []];
  if (due === 'widen' || due === 'promote') return [memory, []];
  if (due === null && widening !== undefined) return [{ ...memory, due: 'widen' }, []];
  return [{ ...memory, due: promotes === true ? 'promote' : 'operator' }, due === null ? ['passed'] : []];
}

function hearPayload(
  memory: TrialMemory,
  { seq, trial, actor, ending, kept }: TrialChanged,
): [TrialMemory, string[]] {
  const afresh = { ...memory, ...unknown, seq, trial };
  const end = ending?.step === 'promote' ? 'promoted' : 'aborted';
  if (trial === null) return [afresh, actor === null ? [] : [end]];
  if (actor === null) return [{ ...afresh, isPaused: true }, ['paused']];
  if (memory.trial === null) return [afresh, ['started']];
  if (trial.id < memory.trial.id) return [{ ...afresh, isRecalling: true }, [end, 'resumed']];
  if (trial.id > memory.trial.id) return [afresh, kept === memory.trial.id ? ['started'] : [end, 'started']];
  if (trial.since === memory.trial.since)
    return [{ ...memory, seq, trial, isAsked: memory.isAsked || trial.asked === seq }, []];
  return [afresh, [trial.membersCount === memory.trial.membersCount ? 'resumed' : 'widened']];
}

function wantedStep({ trial, hasFailed, isPaused, isBaked, isAsked, due }: TrialMemory): Step | null {
  if (trial === null) return null;
  if (hasFailed) return 'abort';
  if (isPaused || !isBaked) return null;
  if (!isAsked) return 'ask';
  return due === 'operator' ? null : due;
}

function judgeOutputs(memory: TrialMemory, news: readonly string[], { rows, after }: Seen): TrialMemory {
  let { requested } = memory;
  const sent: string[] = [];
  for (const output of to(rows, 'parent')) {
    if (output.type === 'request.withdraw') requested = null;
    else if (output.type === 'publish') {
      demand(requested === null, 'one step is requested at a time');
      requested = judgeRequest(memory, output as Publish);
    } else sent.push(...(output as ChildHappened).events.map(({ type }) => type.replace('grove.trial-', '')));
  }
  const wanted = wantedStep(memory);
  demand(requested === wanted, `requests ${requested}, should request ${wanted}`);
  demand(sent.join() === news.join(), `tells [${sent}], should tell [${news}]`);
  demand(
    after.unanswered.includes('recallPause') === memory.isRecalling,
    'the notes are read for a trial that was not watched',
  );
  const timers = wanted === null ? [] : ['after stepRetry'];
  demand(after.planned.map(labelOf).join() === timers.join(), `should wait for [${timers}]`);
  demand(
    lives(after, 'watchTrial') === (memory.trial !== null),
    'the members are judged as long as the trial runs',
  );
  return { ...memory, requested };
}

function judgeRequest({ trial, seq }: TrialMemory, { change, expectSeq, force }: Publish): Step {
  demand(change.kind === 'trial' && change.id === trial?.id, 'a step names the running trial');
  demand(change.step !== 'resume', 'only an operator resumes');
  demand(!force, 'a step waits for the members like any change');
  demand(
    expectSeq === (change.step === 'promote' || change.step === 'widen' ? seq : null),
    'a wave and a promotion hold for the judged payload only',
  );
  demand((change.message === 'failed') === (change.step === 'abort'), 'an abort carries its reason');
  return change.step;
}
