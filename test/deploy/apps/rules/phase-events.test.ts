/**
 * The rules and the chart are written apart. A step of the rules for which the chart has no arrow would fail
 * the app's actor at every try.
 */
import { expect, it } from 'vitest';
import { phaseAfter, phaseMachine } from '../../../../src/deploy/apps/machine/phase-machine.ts';
import * as rules from '../../../../src/deploy/apps/rules/index.ts';
import { appOf } from '../actors/app-fixture.ts';

const both = [true, false];
const change = { generation: 2, revision: 1, starts: 0, link: null, unknowns: 0 };
const cause = { step: 'on_change', message: 'no', exitCode: 1 } as const;
const undone = { is: 'undone', change, cause, retry: 'never', templates: '' } as const;
const command = { command: ['true'], timeout_ms: 1_000, working_directory: null };
const confirm = { command, link: false, for_ms: 0, within_ms: 1_000 };

/** Every combination of the values. */
function combined<const Choices extends Record<string, readonly unknown[]>>(choices: Choices) {
  return Object.entries(choices).reduce<object[]>(
    (all, [name, values]) => all.flatMap((one) => values.map((value) => ({ ...one, [name]: value }))),
    [{}],
  ) as { [Name in keyof Choices]: Choices[Name][number] }[];
}

const changes = [change, { ...change, starts: 1 }];
const progress = { failures: [0, 1], steps: [undefined, 'failed', 'unprepared', 'done'] } as const;
const running: readonly rules.AppPhase[] = [
  ...combined({ is: ['settled', 'baking', 'promoted'] }),
  ...combined({ is: ['changing'], change: changes, isInherited: both }),
  ...combined({ is: ['probation'], change: changes, isRepair: both }),
  ...combined({ is: ['undoing'], change: [change], cause: [cause], isBad: both, ...progress }),
  ...combined({ is: ['mending'], resumes: [rules.settledPhase, undone], ...progress }),
  { is: 'repairing', change },
  undone,
  { ...undone, retry: 'now' },
];

const apps: readonly rules.AppFacts[] = combined({
  phase: [...running, ...running.map((phase) => rules.stopped(phase, 'cancelled'))],
  definition: [appOf('web'), appOf('web', { confirm }), appOf('web', { confirm, prepare: command })],
  triedParams: [[], ['motto']],
  hasGoodValues: both,
}).map((facts) => ({
  ...facts,
  ...{
    revision: 1,
    generation: 2,
    appliedGeneration: 2,
    attempts: 1,
    installed: true,
    hold: null,
    pendingRun: null,
  },
  ...{ lastError: 'no', failedStep: 'on_change', lastGood: null, prepared: null },
  endings: { run: 'undo', count: 3, includesNewest: false },
}));

const plan = { map: null, values: [], generation: 2, isApplied: false, progress: [], run: null };
const plans = [plan, { ...plan, generation: 3, values: [{ name: 'motto', value: '' }] }].flatMap(
  (one): rules.AppPlan[] => [
    one,
    { ...one, isApplied: true },
    { ...one, run: { reason: 'changed', attempt: 1, groveSeq: null, changes: [] } },
  ],
);
const triggers = combined({
  ask: [null, 'set', 'retry'],
  plan: plans,
  bringsDefinition: both,
  awaitsSecret: both,
}).map((one) => ({
  ...one,
  ...{ triedParams: [], installAgain: false, isLastGood: false, isNewMachine: false, isTakenBack: false },
}));
const endings = combined({
  run: ['prepare', 'install', 'change', 'undo'],
  attempt: [1],
  failure: [null, cause],
  isTouched: both,
  isCancelled: both,
});
const brakes: readonly rules.AppAsk[] = [
  { what: 'cancel' },
  { what: 'resume' },
  { what: 'hold', lastGood: true, forMs: null },
];

function* stepsOf(app: rules.AppFacts): Generator<rules.PhaseMove | null> {
  const { is } = app.phase;
  for (const trigger of triggers) yield rules.decide(app, trigger);
  for (const brake of brakes.map((ask) => rules.applyBrake(app, ask, 0))) if (brake.ok) yield brake.value;
  yield* [
    rules.beforeEnd(app),
    rules.afterTemplatesSeen(app, 'new'),
    rules.afterNodeStart(app, null, 'undo'),
  ];
  if (is === 'stopped') return;
  for (const isLastGood of both) yield rules.beforeChange(app, null, isLastGood);
  for (const ending of endings) {
    // With `confirm`, the steps of a change run only after `beforeChange`.
    const isBegun =
      ending.run !== 'change' || !app.definition.confirm || is === 'changing' || is === 'repairing';
    if (isBegun || ending.failure !== null) yield rules.afterRun(app, ending);
    if (isBegun) yield rules.afterNodeStart(app, { run: ending.run, isDone: ending.isTouched }, ending.run);
  }
  if (rules.isOnProbation(app) || is === 'promoted') yield rules.afterPassing(app);
  if (rules.isOnProbation(app) || is === 'baking')
    for (const isCancelled of both) yield rules.afterFailing(app, cause, isCancelled);
}

// g[verify apps.phase]
it('the chart has the arrows for every step of the rules', () => {
  const steps = new Map<string, readonly [string, rules.PhaseMove]>();
  for (const app of apps)
    for (const step of stepsOf(app))
      if (step !== null)
        steps.set(`${app.phase.is} ${JSON.stringify(step.events)} ${step.phase.is}`, [app.phase.is, step]);
  const context = { seed: { app: 'web' } } as never;
  const lacking = [...steps].filter(
    ([, [value, { events = [], phase }]]) =>
      phaseAfter(phaseMachine.resolveState({ value, context }), events) !== phase.is,
  );
  expect(lacking.map(([name]) => name)).toEqual([]);
  expect(steps.size).toBeGreaterThan(100);
});
