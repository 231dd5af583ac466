/** A leader with and without a trial, and what its operator, its members and its publisher do. */
import type { StandingTrial } from '../../../machines/events.ts';
import { trialMachine } from '../../../machines/index.ts';
import type { TrialChanged } from '../../../machines/trial/trial-events.ts';
import { operator } from '../../machines/grove-fixtures.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Moment, Possible } from '../model.ts';
import { beginTrial, judgeTrialStep, type TrialMemory } from './trial-oracle.ts';

type TrialMachine = typeof trialMachine;

const firstSeq = 5;
/** Enough for a beginning, a question, a resumption and a second question. */
const publishesMax = 4;

function trialAt(seq: number, promotes: boolean): StandingTrial {
  return { id: seq, since: seq, asked: null, bakeSeconds: 60, promotes };
}

function alphabet({ memory, reach }: Moment<TrialMachine, TrialMemory>): readonly Possible<TrialMachine>[] {
  const grows = reach === 'walk' || memory.seq < firstSeq + publishesMax;
  return [...(grows ? payloads(memory) : []), ...judgements(memory), ...refusals(memory)];
}

function payloads({ trial, requested, seq: held }: TrialMemory): readonly Possible<TrialMachine>[] {
  const seq = held + 1;
  const payload = (label: string, next: StandingTrial | null, more: Partial<TrialChanged> = {}) => ({
    label,
    event: { type: 'trial.changed' as const, seq, trial: next, actor: operator, ending: null, ...more },
  });
  const takenBack = payload('a member hands back a trial', trial ?? trialAt(seq, true), { actor: null });
  if (trial === null)
    return [
      payload('begins', trialAt(seq, false)),
      payload('begins, to promote', trialAt(seq, true)),
      takenBack,
    ];
  return [
    takenBack,
    payload('a member hands back its end', null, { actor: null }),
    payload('another change', trial),
    payload('resumed', { ...trial, since: seq, asked: null, bakeSeconds: 5 }),
    payload('promoted', null, { ending: { step: 'promote', message: null } }),
    payload('aborted', null, { ending: { step: 'abort', message: null } }),
    ...(requested === 'ask' ? [payload('asked', { ...trial, asked: seq })] : []),
  ];
}

function judgements({ trial }: TrialMemory): readonly Possible<TrialMachine>[] {
  if (trial === null) return [];
  const present = trial.asked ?? trial.since;
  return (['waiting', 'confirmed', 'failed', 'in-doubt'] as const).flatMap((verdict) =>
    [present, present - 1].map((question) => ({
      label: question === present ? verdict : `${verdict}, of an earlier question`,
      event: {
        type: 'trial.judged' as const,
        judgement: { id: trial.id, question, verdict, reason: verdict, members: [] },
        now: 0,
      },
    })),
  );
}

function refusals({ trial }: TrialMemory): readonly Possible<TrialMachine>[] {
  if (trial === null) return [];
  return ['ask', 'promote', 'abort'].flatMap((step) =>
    [{}, { details: { withdrawn: true } }].map((more) => ({
      label: `${step} is ${'details' in more ? 'withdrawn' : 'refused'}`,
      event: {
        type: 'publish.refused' as const,
        requestId: `trial.${trial.id}.${step}`,
        actor: operator,
        refusal: { code: 'internal' as const, message: 'no', ...more },
      },
    })),
  );
}

const input = { ownFingerprint: 'leader', seq: firstSeq };

export const trialModel: Model<TrialMachine, TrialMemory> = {
  machine: trialMachine,
  starts: [
    { name: 'no trial', input: { ...input, trial: null } },
    { name: 'a trial that was asked', input: { ...input, trial: { ...trialAt(3, true), asked: firstSeq } } },
  ],
  alphabet,
  view: ({ context: { seq, trial } }) => ({ seq, trial }),
  matters: () => null,
  oracle: {
    begin: (start, first) => beginTrial(start.input, first),
    judge: judgeTrialStep,
    view: ({ seq, trial }) => ({ seq, trial }),
  },
  statesMax: 2_000,
  unreachable: {},
  mutants: [
    {
      mistake: 'a trial goes on by itself after a restart',
      machine: redefined(trialMachine, (root) => {
        state(root, 'deciding').always = [{ guard: 'hasTrial', target: 'running' }, { target: 'idle' }];
      }),
      complaint: /should tell \[paused\]/,
    },
    {
      mistake: 'the members are not asked after the bake time',
      machine: redefined(trialMachine, (root) => {
        state(root, 'running.advancing.baking').after.bakeTime = 'promoting';
      }),
      complaint: /should request ask/,
    },
    {
      mistake: 'a delayed judgement passes the trial',
      machine: trialMachine.provide({
        guards: {
          isConfirmed: ({ event }) =>
            event.type === 'trial.judged' && event.judgement.verdict === 'confirmed',
        },
      }),
      complaint: /of an earlier question/,
    },
    {
      mistake: 'a paused trial ignores a failure',
      machine: redefined(trialMachine, (root) => {
        state(root, 'running.paused').on = { 'trial.judged': {} };
      }),
      complaint: /should request abort/,
    },
    {
      mistake: 'a paused trial goes on when its members confirm',
      machine: redefined(trialMachine, (root) => {
        const goesOn = { guard: 'isConfirmed', target: 'advancing.baking' };
        state(root, 'running.paused').on = { 'trial.judged': goesOn };
      }),
      complaint: /should wait for \[\]/,
    },
    {
      mistake: 'a promotion that waits in the publisher is not withdrawn',
      machine: trialMachine.provide({ actions: { withdrawPromotion: () => undefined } }),
      complaint: /requests promote|one step is requested at a time/,
    },
  ],
};
