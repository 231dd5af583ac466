/** One table of cases for each decision about an app's pending work. */
import { expect, it } from 'vitest';
import * as rules from '../../../../src/deploy/apps/rules/index.ts';
import { appOf } from '../actors/app-fixture.ts';

type App = Partial<rules.AppFacts>;
type Work = Partial<rules.PendingWork>;

const signed = (digest: string) => ({ digest, value: digest }) as NonNullable<rules.AppDefinition['signed']>;
const file = { target: '/etc/web', template: '', template_file: null, mode: null };
const own = appOf('web', { signed: signed('own'), render: [file] });
const next = appOf('web', { signed: signed('next') });
const change = { generation: 2, revision: 1, starts: 0, link: null, unknowns: 0 };
const cause = { step: 'confirm', message: 'no', exitCode: 1 } as const;
const plan = { map: null, values: [], generation: 2, isApplied: false, progress: [], run: null };
const newMotto: rules.AppPlan = {
  ...plan,
  values: [{ name: 'motto', value: 'new' }],
  run: { reason: 'changed', attempt: 1, groveSeq: 7, changes: [] },
};

const held: App = { hold: { until: null } };
const onProbation: App = { phase: { is: 'probation', change, isRepair: false } };
const undone: App = { phase: { is: 'undone', change, cause, retry: 'never', templates: null } };
const trying = (param: string): App => ({ phase: { is: 'baking' }, triedParams: [param] });
const accepted: Work = { assignment: { is: 'accepted', seq: 7, definition: next } };
const fetching: Work = { ...accepted, isFetching: true };
const offered: Work = { assignment: { is: 'offered', seq: 7 } };
const taken: Work = { assignment: { is: 'taken', seq: 7 } };
const withdrawn: Work = { assignment: { is: 'withdrawn' } };
const refused = (isUnanswered: boolean): Work => ({
  assignment: { is: 'refused', seq: 7, refusal: { isUnanswered } },
});
const retry = { what: 'retry' } as const;
const unset = { what: 'unset', name: 'motto' } as const;

const appWith = (facts: App): rules.AppFacts => ({
  ...{ definition: own, revision: 1, generation: 2, appliedGeneration: 2, attempts: 0, installed: true },
  ...{ phase: rules.settledPhase, hold: null, pendingRun: null, lastError: null, failedStep: null },
  ...{ hasGoodValues: true, lastGood: null, triedParams: [], prepared: null },
  ...facts,
});
const workWith = (work: Work): rules.PendingWork => ({
  ...{ ask: null, isRestart: false, assignment: null, isFetching: false, lacksFiles: false },
  ...work,
});

it.each<[string, App, rules.AppAsk | null, boolean, rules.AppAsk | null]>([
  ['becomes a run', {}, null, false, { what: 'run' }],
  ['gives way to a request', {}, unset, false, unset],
  ['waits for its window', {}, null, true, null],
  ['leaves a held app alone', held, null, false, null],
  ['leaves a failed app alone', { lastError: 'no' }, null, false, null],
])('a due restart %s', (_title, facts, requested, awaitsWindow, ask) => {
  const app = appWith({ ...facts, isRestartDue: true });
  expect(rules.nextAsk(app, requested, awaitsWindow)).toEqual({ ask, isRestart: ask?.what === 'run' });
});

const lastGood = { definition: next, revision: 1, generation: 1, values: {}, sealed: [] };
it.each<[string, App, Work, string | null]>([
  ['a withdrawn app ends', {}, withdrawn, 'ends'],
  ['a withdrawn app undoes its unconfirmed change', onProbation, withdrawn, 'undo'],
  ['a held app does not end', held, withdrawn, null],
  ['an app with a request does not end', {}, { ...withdrawn, ask: unset }, null],
  ['a fetching app undoes an aborted value', trying('motto'), fetching, 'undo'],
  ['a fetching app undoes a replaced definition', trying(rules.definitionParam), fetching, 'undo'],
  ['a fetching app keeps a value that is still tried', trying('port'), fetching, null],
  ['a fetching app keeps its only state', { ...trying('motto'), hasGoodValues: false }, fetching, null],
  [
    'a return to the last good definition takes new files away',
    { ...onProbation, lastGood },
    accepted,
    'undo',
  ],
  ['a new definition needs no undo', onProbation, accepted, null],
])('before other work, %s', (_title, app, work, expected) => {
  const step = rules.stepBeforeWork(appWith(app), workWith(work), () => newMotto);
  expect(step === 'ends' ? step : (step?.run ?? null)).toBe(expected);
});

const both = { definition: next, assigned: next };
const nothing = { withholdsValues: true };
const noRun = { ...nothing, awaitsFiles: true };
it.each<[string, App, Work, rules.WindowGate | null, Partial<rules.Intake>]>([
  ['the values of a local app', {}, {}, null, {}],
  [
    'the definition of a request',
    {},
    { ask: { what: 'apply', definition: next } },
    null,
    { definition: next },
  ],
  ['an assigned definition with the values', {}, accepted, null, both],
  ['an assigned definition at a retry', {}, { ...accepted, ask: retry }, null, both],
  ['an assigned definition without the files of its own', {}, { ...accepted, lacksFiles: true }, null, both],
  ['no definition behind a gate', {}, accepted, 'withhold', {}],
  ['the values after a refused definition', {}, refused(false), null, {}],
  ['nothing while the verifier is away', {}, refused(true), null, nothing],
  ['nothing during a verification', {}, offered, null, nothing],
  ['nothing during a fetch', {}, fetching, null, nothing],
  ['nothing during a hold', held, accepted, null, nothing],
  ['nothing at a restart', {}, { ...accepted, ask: { what: 'run' }, isRestart: true }, null, nothing],
  ['nothing at a request about one value', {}, { ...accepted, ask: unset }, null, nothing],
  ['no run without its own files', {}, { lacksFiles: true }, null, { awaitsFiles: true }],
  ['no run of an undone state during a fetch', undone, fetching, null, noRun],
  ['no run of an undone state during a verification', undone, offered, null, noRun],
  ['a retry of an undone state during a fetch', undone, { ...fetching, ask: retry }, null, nothing],
])('a decision takes %s', (_title, app, work, gate, expected) => {
  const plain = { definition: null, assigned: null, withholdsValues: false, awaitsFiles: false };
  expect(rules.intakeOf(appWith(app), workWith(work), gate)).toEqual({ ...plain, ...expected });
});

it.each<[string, App, rules.AppDefinition | null, rules.WindowGate | null, string | null]>([
  ['new values run', {}, null, null, 'change'],
  ['undone values do not run again', undone, null, null, null],
  ['undone values run with another definition', undone, next, null, 'change'],
  ['a trial that has ended is undone', trying('motto'), null, 'roll-back', 'undo'],
])('at the gate, %s', (_title, app, definition, gate, run) => {
  const marks = { installAgain: false, isLastGood: false, isNewMachine: false, isTakenBack: false };
  const trigger = { ask: null, plan: newMotto, triedParams: [], ...marks };
  const redefined = definition && { definition, installed: true };
  expect(rules.decideAtGate(appWith(app), redefined, trigger, gate).run).toBe(run);
});

it.each<[string, App, Work, number]>([
  ['causes the change that takes it', {}, accepted, 7],
  ['causes its first run', { pendingRun: 'definition' }, taken, 7],
  ['does not cause a further try', { pendingRun: 'definition', attempts: 1 }, taken, 0],
  ['does not cause a later change', {}, taken, 0],
])('the version of a definition %s', (_title, facts, pending, seq) => {
  const [app, work] = [appWith(facts), workWith(pending)];
  expect(rules.assigningSeq(app, work, rules.intakeOf(app, work, null))).toBe(seq);
});
