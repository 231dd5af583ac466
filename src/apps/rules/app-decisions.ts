/**
 * Every decision about an app: what runs next, and which phase follows from how it ended.
 *
 * An app has a wanted state (its newest definition and values) and a last good state: the definition, values and files
 * with which it last worked. The machine may be unattended, so the app must reach one of these states by itself.
 * A change of an app with `confirm` therefore runs, is on probation while its probes are watched, and either becomes the
 * last good state or is undone. Three rules keep that safe when a second thing goes wrong. An undo is tried again until
 * it succeeds. A run that only puts the last good state in force again, after an edit by hand, a restore or an abort, is a
 * repair: there is nothing better to go back to, so it is retried and never undone. And a value that the leader is only
 * trying on this member stays undoable after its probation, until the leader promotes it.
 *
 *     settled → changing → probation → settled
 *                  │           │     ↘ baking → promoted → settled
 *                  └───────────┴─────────┴→ undoing → undone
 *     settled → repairing ⇄ probation → settled
 *
 * The functions are pure. The actors in `actors/apps` gather the facts, store the answer in one transaction, and carry it
 * out. The app's machine keeps only the timers, and the order of one thing at a time.
 */

import {
  formatTimestamp,
  parseTimestamp,
  printable,
  refuseWithSteps,
  run,
  say,
  step,
} from '../../protocol/index.ts';
import type { Refusal, Verdict } from '../../protocol/types.ts';
import {
  type AppFacts,
  type AppFailure,
  type AppHold,
  type AppPhase,
  type ChangeSubject,
  definitionParam,
  isAbout,
  isGoingBack,
  type JudgedChange,
  type LinkTarget,
  needsPrepare,
  type PhaseChange,
  prepareMark,
  resumed,
  settledPhase,
} from './app-phase.ts';
import type { AppPlan } from './app-plan.ts';
import type { AppAsk, AppDefinition } from './app-types.ts';
import { hasSameDigest } from './definition-change.ts';

/** Why nothing more is run for an app whose operation an operator ended. */
export const cancelledDetail = 'cancelled by an operator';
/** Further tries of a change whose link probe may have failed for another cause. */
export const unknownsMax = 3;
/** Starts of the node within one probation, or within one change, that make the change bad. */
const startsMax = 2;
/** Failed undos of its first change after which a withdrawn app ends all the same. */
const firstUndoFailuresMax = 3;
const failureCharactersMax = 1_024;

export type AppRunKind = 'prepare' | 'install' | 'change' | 'undo';

/** What asks for a decision while nothing runs for the app. */
export interface Occasion {
  /** Null: a new value of the grove, a timer, or a start. */
  readonly ask: AppAsk['what'] | null;
  /** For the waiting values and the request. */
  readonly plan: AppPlan;
  /** An installation was cut short. */
  readonly installAgain: boolean;
  /** The params that have a value of a trial after the plan. */
  readonly triedParams: readonly string[];
  /** The plan leads back to the last good state. */
  readonly isLastGood: boolean;
  /** The values are the first that this machine gets from its grove. */
  readonly isNewMachine: boolean;
  /** The leader has taken back the change that gave the app its values. */
  readonly isTakenBack: boolean;
  /** The app's newest operation ran `prepare`. */
  readonly isAfterPrepare: boolean;
  /** The grove brings another signed definition, which is stored with the plan. */
  readonly bringsDefinition?: boolean;
  /** The checks of `confirm.every` keep failing. */
  readonly isUnhealthy?: boolean;
}

export interface Decision extends Pick<PhaseChange, 'phase' | 'failure' | 'triedParams' | 'isRetryDue'> {
  /** What is stored of the occasion's plan. Null: the values go on waiting. */
  readonly plan: AppPlan | null;
  readonly run: AppRunKind | null;
  /** `spread` includes `rest`. */
  readonly waitsFor?: 'rest' | 'spread';
}

// g[impl apps.hold] g[impl apps.cancel]
/** The brake for somebody on site: applies `hold`, `resume`, `cancel` and the end of a hold's time. Comes before `decide`. */
export function applyBrake(
  app: AppFacts,
  ask: AppAsk | null,
  nowMs: number,
): Verdict<Pick<AppFacts, 'phase' | 'hold'>, Refusal> {
  const { phase } = app;
  const { name } = app.definition;
  if (ask?.what === 'hold') {
    // Timestamps have whole seconds, and a hold must not end early.
    const until = ask.forMs === null ? null : formatTimestamp(Math.ceil((nowMs + ask.forMs) / 1_000) * 1_000);
    return { ok: true, value: { hold: { until }, phase: ask.lastGood ? backToLastGood(app) : phase } };
  }
  if (ask?.what === 'resume') return { ok: true, value: { hold: null, phase: resumed(phase) } };
  const hold = app.hold === null || isOver(app.hold, nowMs) ? null : app.hold;
  if (hold !== null && ['run', 'retry', 'install'].includes(ask?.what ?? ''))
    return refuseWithSteps(
      'requirements_invalid',
      say`${name} is held: ${run(step('apps resume', name))} first`,
      { app: name },
    );
  if (ask?.what !== 'cancel') return { ok: true, value: { hold, phase } };
  if (app.lastError === null || phase.is === 'stopped' || phase.is === 'undone')
    return refuse(name, `nothing runs for ${name}, and nothing waits to be tried again`);
  return { ok: true, value: { hold, phase: stopped(phase, cancelledDetail) } };
}

/** What is stored and what runs now. `app` has the definition that the request brings. */
export function decide(app: AppFacts, occasion: Occasion): Decision {
  const plain = decideAsAsked(app, occasion);
  if (app.isRetryDue !== true) return plain;
  // g[impl retry.apps]
  // The leader's retry waits for the first try of an undo, and for a promotion.
  const isUndoNext = isGoingBack(app.phase) && app.phase.failures === 0;
  if (occasion.ask === null && (isUndoNext || plain.phase.is === 'promoted')) return plain;
  // An unchanged definition, as `apps_dir` applies it at every start, leaves the retry waiting.
  if (occasion.ask === 'apply' && plain.run === null) return plain;
  // The operator on site has the last word, and newer values are a new try already.
  const isReplaced = occasion.ask !== null || (plain.run !== null && bringsNews(occasion));
  if (isReplaced || !hasSomethingToRetry(app)) return { ...plain, isRetryDue: false };
  const retried = decideAsAsked(app, { ...occasion, ask: 'retry' });
  // After an undo the service works, so a whole fleet must not restart it at once.
  const waitsFor =
    app.phase.is === 'undone' && app.hasGoodValues && !occasion.isUnhealthy ? 'spread' : 'rest';
  return { ...retried, isRetryDue: false, ...(retried.run === 'change' && { waitsFor }) };
}

// g[impl retry.apps]
/** Whether the leader's retry concerns this app: it has failed or is being undone, and nobody on site holds it. */
export function hasSomethingToRetry({ hold, lastError, phase }: AppFacts): boolean {
  return hold === null && (lastError !== null || phase.is === 'undoing');
}

function decideAsAsked(app: AppFacts, occasion: Occasion): Decision {
  const { ask, triedParams, bringsDefinition = false } = occasion;
  const phase = resumed(app.phase);
  const bringsNothing = ask === null || ask === 'hold' || ask === 'resume';
  if (ask === 'cancel') return { phase: app.phase, failure: cancellation, plan: null, run: null };
  // g[impl change.undo]
  if (bringsNothing && isGoingBack(app.phase) && app.phase.failures === 0)
    return { phase, plan: null, run: 'undo' };
  if (ask === null && isPromoted(app, occasion))
    return { phase: { is: 'promoted' }, triedParams: [], plan: null, run: null };

  const run = nextRun(app, occasion);
  if (run === 'prepare' && ask === null && !bringsDefinition) {
    // A failing `prepare` keeps all values waiting, and must not keep an aborted one in force.
    return phase.is === 'baking' && replacesTried(app, occasion)
      ? { phase: undoing(app, failureOf(app), false), plan: null, run: 'undo' }
      : { phase, plan: null, run };
  }
  const told = occasion.plan.told && !isGoingBack(phase) && !needsPrepare(app);
  const plan = { ...occasion.plan, told, run: run === 'change' ? occasion.plan.run : null };
  const taken = {
    plan,
    run,
    triedParams,
    ...((run === 'change' || run === 'prepare') && waitOf(app, occasion)),
    // A new definition does not inherit the failure of the previous definition.
    ...(bringsDefinition && { failure: null }),
  };
  if (told) return { ...taken, phase: phase.is === 'baking' ? phase : settledPhase };
  if (run === null && isStranded(app, occasion))
    return { ...taken, run: 'undo', phase: undoing({ ...app, generation: plan.generation }, withdrawal) };
  const isSuperseded =
    phase.is === 'undone' && (insists(ask) || !isAbout(phase.change, subjectOf(app, plan)));
  if (isSuperseded) return { ...taken, phase: settledPhase, failure: null };
  const isPrepareDropped = app.failedStep === 'prepare' && !needsPrepare(app);
  if (isPrepareDropped) return { ...taken, phase, failure: causeIn(phase) };
  return { ...taken, phase: run === null ? app.phase : phase };
}

function nextRun(app: AppFacts, occasion: Occasion): AppRunKind | null {
  const { ask, plan, installAgain, isAfterPrepare } = occasion;
  // g[impl actuation.held]
  const staysStopped = app.phase.is === 'stopped' && ask === null && !bringsNews(occasion);
  if (app.hold !== null || staysStopped) return null;
  const phase = resumed(app.phase);
  if (ask === 'install') return 'install';
  // g[impl apps.prepare]
  // A failed undo and `prepare` take turns: after a restore the undo may need the package.
  if (needsPrepare(app)) return isGoingBack(phase) && isAfterPrepare ? 'undo' : 'prepare';
  const retriesInstall = ask === 'retry' && !app.installed && app.lastError !== null;
  if (retriesInstall || (installAgain && app.phase.is !== 'stopped')) return 'install';
  if (plan.run !== null && (insists(ask) || !isKnown(phase, subjectOf(app, plan)))) return 'change';
  // g[impl change.undo-retried]
  return isGoingBack(phase) ? 'undo' : null;
}

// g[impl change.tried]
/** Unconfirmed values are in force and no longer wanted, and the wanted ones lack a required value, so no change will replace them. */
function isStranded(
  { phase, hold, definition, toldGeneration }: AppFacts,
  { plan: { generation }, bringsDefinition }: Occasion,
): boolean {
  if (hold !== null || definition.confirm === undefined) return false;
  if (bringsDefinition) return ['baking', 'changing', 'probation'].includes(phase.is);
  if (phase.is === 'baking') return generation > toldGeneration;
  return (phase.is === 'changing' || phase.is === 'probation') && generation > phase.change.generation;
}

// g[impl change.remembered]
/** These values and this definition are on probation or were found bad, so they do not run once more by themselves. */
function isKnown(phase: AppPhase, subject: ChangeSubject): boolean {
  switch (phase.is) {
    case 'probation':
      return isAbout(phase.change, subject);
    case 'undoing':
      return phase.isBad && isAbout(phase.change, subject);
    case 'undone':
      return phase.retry !== 'now' && isAbout(phase.change, subject);
    case 'mending':
      return isKnown(phase.resumes, subject);
    default:
      return false;
  }
}

// g[impl change.rest] g[impl change.spread]
/**
 * The spread keeps a fleet that works from restarting all at once. An app that is new or may be broken skips the spread, because
 * waiting would only keep it out of service.
 */
function waitOf(app: AppFacts, occasion: Occasion): Pick<Decision, 'waitsFor'> {
  const { ask, isLastGood, isNewMachine, isTakenBack } = occasion;
  if (ask !== null || isGoingBack(resumed(app.phase)) || replacesTried(app, occasion)) return {};
  // While newer values wait, nothing else runs: no repair, no run after a restore, and no change that a crash cut short.
  const needsRun = app.phase.is === 'repairing' || app.phase.is === 'changing' || app.owed === 'run';
  const works = app.hasGoodValues && !isNewMachine && !needsRun && !occasion.isUnhealthy;
  const isSpread = bringsNews(occasion) && works && !isLastGood && !isTakenBack;
  return { waitsFor: isSpread ? 'spread' : 'rest' };
}

function bringsNews({ plan, bringsDefinition = false }: Occasion): boolean {
  return bringsDefinition || plan.values.length > 0;
}

/** No payload names an abort: a member sees its tried value give way to another. */
function replacesTried({ triedParams }: AppFacts, { plan, bringsDefinition }: Occasion): boolean {
  if (bringsDefinition && triedParams.includes(definitionParam)) return true;
  return plan.values.some(({ name }) => triedParams.includes(name));
}

// g[impl change.tried]
/** The values that the app runs with have outlived their trial. */
function isPromoted(app: AppFacts, occasion: Occasion): boolean {
  if (app.phase.is !== 'baking') return app.phase.is === 'promoted';
  const isInForce =
    app.toldGeneration >= app.generation && app.owed !== 'definition' && app.owed !== 'template';
  const isStillTried = app.triedParams.some((name) => occasion.triedParams.includes(name));
  return isInForce && !isStillTried && !replacesTried(app, occasion);
}

// g[impl signed.removal]
/** The grove no longer assigns this app. Returns the undo that has to come first; null when the app can end. */
export function beforeEnd(app: AppFacts): Decision | null {
  const phase = resumed(app.phase);
  if (phase.is !== 'undoing') return undoUnconfirmed(app);
  // The undo of a first change runs the commands of that very change, which may never work.
  const isHopeless =
    app.phase.is === 'stopped' || (!app.hasGoodValues && phase.failures >= firstUndoFailuresMax);
  return isHopeless ? null : { phase, plan: null, run: 'undo' };
}

// g[impl signed.tried]
/** The grove goes back to the last good definition. Only an undo takes away the files that an unconfirmed one has added. */
export function beforeReturn(app: AppFacts, next: AppDefinition): Decision | null {
  const isReturn = app.lastGood !== null && hasSameDigest(app.lastGood.definition, next);
  const leavesFile = app.definition.render.some(
    ({ target }) => !next.render.some((file) => file.target === target),
  );
  return isReturn && leavesFile ? undoUnconfirmed(app) : null;
}

/** A new app that has passed its probation in a trial counts as confirmed: it has no earlier state that worked. */
function undoUnconfirmed(app: AppFacts): Decision | null {
  const phase = resumed(app.phase);
  const isUnconfirmed =
    phase.is === 'changing' ||
    (phase.is === 'probation' && !phase.isRepair) ||
    (phase.is === 'baking' && app.hasGoodValues && app.definition.confirm !== undefined);
  const cause = {
    step: 'undo',
    message: 'the grove took an unconfirmed change back',
    exitCode: null,
  } as const;
  return isUnconfirmed ? { phase: undoing(app, cause, false), plan: null, run: 'undo' } : null;
}

// g[impl change.newer-values] g[impl change.repair]
/** Just before the first step of a change of an app with `confirm`. */
export function beforeChange(app: AppFacts, link: LinkTarget | null, isLastGood: boolean): PhaseChange {
  const { phase } = app;
  const change = { ...freshChange(app), link };
  if (isLastGood) return { phase: { is: 'repairing', change } };
  if (phase.is === 'changing' && isAbout(phase.change, app))
    return { phase: { ...phase, change: { ...phase.change, link }, isInherited: true } };
  const unknowns = phase.is === 'undone' ? phase.change.unknowns + 1 : 0;
  const isInherited = phase.is !== 'settled' && phase.is !== 'undone';
  return { phase: { is: 'changing', change: { ...change, unknowns }, isInherited } };
}

export interface RunEnding {
  readonly run: AppRunKind;
  /** The number of this try; `prepare` counts its own. */
  readonly attempt: number;
  /** Null: it succeeded. */
  readonly failure: AppFailure | null;
  /** A file was left changed, or a command was begun. */
  readonly isTouched: boolean;
  readonly isCancelled: boolean;
  /** The link probe that caused an undo fails after the undo too. */
  readonly isLinkDown?: boolean;
  /** The last good values gave other files than the last good ones, so a template file has changed. */
  readonly hasNewFiles?: boolean;
}

/** An operation has ended. */
export function afterRun(app: AppFacts, ending: RunEnding): PhaseChange {
  const after = { prepare: afterPrepare, install: afterChange, change: afterChange, undo: afterUndo };
  const next = after[ending.run](app, ending);
  const beginsUndo = isGoingBack(next.phase) && next.phase.failures === 0;
  return ending.isCancelled && !beginsUndo ? { ...next, phase: stopped(next.phase, cancelledDetail) } : next;
}

// g[impl change.verdict] g[impl change.repair]
function afterChange(app: AppFacts, ending: RunEnding): PhaseChange {
  const { failure, isTouched, isCancelled, hasNewFiles = false } = ending;
  const { phase } = app;
  const isJudged = app.definition.confirm !== undefined && ending.run === 'change';
  // A repair does not wait for the link, so a failure at the step `link` belongs to a change that did not reach `beforeChange`.
  const isRepair =
    phase.is === 'repairing' && isAbout(phase.change, app) && failure?.step !== 'link' && !hasNewFiles;
  if (failure === null) {
    if (!isJudged || !(isTouched || (hasUnconfirmed(phase) && !isRepair))) return confirmed(app);
    const change = { ...changeOf(app), starts: 0 };
    // A repair that has failed stays a problem until it passes.
    return { phase: { is: 'probation', change, isRepair }, ...(isRepair ? {} : { failure: null }) };
  }
  if (isRepair) return { phase, failure };
  if (!isJudged && phase.is !== 'probation' && (isTouched || !isGoingBack(phase)))
    return { phase: phase.is === 'baking' ? phase : settledPhase, failure };
  if (isTouched || hasUnconfirmed(phase))
    return { phase: undoing(app, failure, isTouched || isCancelled), failure: null };
  return { phase: phase.is === 'undone' ? phase : settledPhase, failure };
}

/** Something other than the last good state may be in force already, so even a refused change calls for an undo. */
function hasUnconfirmed(phase: AppPhase): boolean {
  return phase.is === 'changing' ? phase.isInherited : phase.is !== 'settled' && phase.is !== 'undone';
}

// g[impl apps.prepare]
function afterPrepare(app: AppFacts, { failure, attempt }: RunEnding): PhaseChange {
  const { phase } = app;
  if (failure !== null) {
    // The new definition has ended the probation, and an unconfirmed change must not stay in force unwatched.
    const isAborted = phase.is === 'baking' && app.triedParams.length === 0;
    const isUnwatched = phase.is === 'probation' || phase.is === 'changing' || isAborted;
    return { phase: isUnwatched ? undoing(app, failure, false) : phase, failure };
  }
  return {
    phase,
    prepared: prepareMark(app.definition),
    attempts: Math.max(0, app.attempts - attempt),
    ...(app.failedStep === 'prepare' ? { failure: causeIn(phase) } : {}),
  };
}

// g[impl change.undo-retried] g[impl change.unknown]
function afterUndo({ phase }: AppFacts, { failure, isLinkDown = false }: RunEnding): PhaseChange {
  if (!isGoingBack(phase)) return { phase };
  const again = { ...phase, failures: phase.failures + 1 };
  if (phase.is === 'mending') return { phase: failure === null ? phase.resumes : again };
  const { change, cause, isBad } = phase;
  if (failure !== null) {
    const both = `${cause.message}, and the undo failed: ${failure.message}`;
    return {
      phase: again,
      failure: { ...failure, step: 'undo', message: printable(both, failureCharactersMax) },
    };
  }
  const isInDoubt = (isLinkDown || cause.isTransient === true) && change.unknowns < unknownsMax;
  const retry = isInDoubt ? 'when-linked' : 'never';
  return {
    phase: isBad ? { is: 'undone', change, cause, retry, templates: null } : settledPhase,
    failure: cause,
    runsWith: 'last-good',
  };
}

// g[impl change.verdict] g[impl change.repair]
/** The probes have passed for long enough, or the tried values were promoted. */
export function afterProbationPassed(app: AppFacts): PhaseChange {
  return app.phase.is === 'promoted' ? { phase: settledPhase, isLastGood: true } : confirmed(app);
}

// g[impl change.verdict] g[impl change.repair] g[impl change.tried-undone]
/** The probation has run out or was cancelled, or the health checks of tried values have failed. */
export function afterProbationFailed(app: AppFacts, cause: AppFailure, isCancelled = false): PhaseChange {
  const { phase } = app;
  if (phase.is !== 'probation' || !phase.isRepair) return { phase: undoing(app, cause) };
  const repairing = { is: 'repairing', change: phase.change } as const;
  return { phase: isCancelled ? stopped(repairing, cancelledDetail) : repairing, failure: cause };
}

// g[impl change.tried]
function confirmed({ triedParams }: AppFacts): PhaseChange {
  return triedParams.length > 0
    ? { phase: { is: 'baking' }, runsWith: 'wanted' }
    : { phase: settledPhase, runsWith: 'wanted', isLastGood: true };
}

// g[impl change.unknown]
/** The link probe passes again after an undo that may have had another cause. */
export function afterLinkBack({ phase }: AppFacts): PhaseChange {
  return { phase: phase.is === 'undone' ? { ...phase, retry: 'now' } : phase };
}

// g[impl change.good-files-kept]
/** Somebody has changed the last good files while newer values are undone or refused. */
export function afterGoodFilesDrifted({ phase }: AppFacts): PhaseChange {
  return { phase: { is: 'mending', resumes: resumed(phase), failures: 0 } };
}

// g[impl change.remembered]
/** A template file belongs to the definition: when one changes, an undone change is tried again. Null: no news. */
export function afterTemplatesSeen({ phase }: AppFacts, templates: string): PhaseChange | null {
  if (phase.is !== 'undone' || phase.templates === templates) return null;
  return phase.templates === null
    ? { phase: { ...phase, templates } }
    : { phase: settledPhase, failure: null };
}

// g[impl change.start]
/** The node has started. `done`: the run that it ended in counts as a success, because that may have restarted the node. */
export function afterNodeStart(app: AppFacts, done: AppRunKind | null): PhaseChange {
  const { phase } = app;
  const success = { attempt: 1, failure: null, isTouched: true, isCancelled: false };
  const next = done === null ? { phase } : afterRun(app, { ...success, run: done });
  // The files may be right already while the commands have not run, and only a further try runs them regardless.
  if (next.phase.is === 'mending') return { phase: { ...next.phase, failures: next.phase.failures + 1 } };
  const isWatched = phase.is === 'changing' || (phase.is === 'probation' && !phase.isRepair);
  if (!isWatched || app.hold !== null || !('change' in next.phase)) return next;
  const starts = phase.change.starts + 1;
  if (starts < startsMax) return { ...next, phase: { ...next.phase, change: { ...phase.change, starts } } };
  const message = `the node started ${startsMax} times before the change was confirmed`;
  const cause = { step: 'confirm', message, exitCode: null } as const;
  return { phase: undoing(app, cause, isAbout(phase.change, app)) };
}

// g[impl actuation.held] g[impl change.undo-retried]
/** The node died repeatedly during one run, so the app is stopped. An undo or a repair goes on, because it restores the last good state. */
export function afterDeadlyRun({ phase }: AppFacts, why: string): PhaseChange {
  const failure = { step: null, message: why, exitCode: null };
  return { phase: isGoingBack(phase) || phase.is === 'repairing' ? phase : stopped(phase, why), failure };
}

// i[impl restore.apps]
/** The database was restored, perhaps on a machine where nothing has run yet: whatever was in force has to run again. */
export function afterRestore(app: AppFacts): PhaseChange {
  const phase = app.phase.is === 'mending' ? app.phase.resumes : app.phase;
  // The last good values have to run even if newer ones come first and are refused.
  if (phase.is === 'settled' && app.hasGoodValues && app.definition.confirm !== undefined)
    return { phase: { is: 'repairing', change: freshChange(app) }, prepared: null };
  if (phase.is === 'undone') return { phase: { is: 'mending', resumes: phase, failures: 1 }, prepared: null };
  if (phase.is !== 'probation') return { phase, prepared: null };
  const change = { ...phase.change, starts: 0 };
  return { phase: { is: 'changing', change, isInherited: true }, prepared: null };
}

/** For `apps hold --last-good`. */
function backToLastGood(app: AppFacts): AppPhase {
  const phase = resumed(app.phase);
  if (isGoingBack(phase)) return { ...phase, failures: 0 };
  const hasFailed = app.hasGoodValues && app.lastError !== null;
  if (phase.is === 'undone' || (phase.is === 'settled' && !hasFailed))
    return app.hasGoodValues ? afterGoodFilesDrifted(app).phase : app.phase;
  const message = 'an operator went back to the last good values';
  const isRepair = phase.is === 'repairing' || (phase.is === 'probation' && phase.isRepair);
  const isBad = !isRepair && isAbout('change' in phase ? phase.change : app, app);
  return undoing(app, { step: 'undo', message, exitCode: null }, isBad);
}

function undoing(app: AppFacts, cause: AppFailure, isBad = true): AppPhase {
  return { is: 'undoing', change: changeOf(app), cause, isBad, failures: 0 };
}

function stopped(phase: AppPhase, why: string): AppPhase {
  return { is: 'stopped', why, resumes: resumed(phase) };
}

/** The app's newest values and definition, with what the phase knows about their probes. */
function changeOf(app: AppFacts): JudgedChange {
  const { phase, generation, revision } = app;
  return 'change' in phase ? { ...phase.change, generation, revision } : freshChange(app);
}

function freshChange({ generation, revision }: ChangeSubject): JudgedChange {
  return { generation, revision, link: null, starts: 0, unknowns: 0 };
}

function subjectOf({ revision }: AppFacts, { generation }: AppPlan): ChangeSubject {
  return { generation, revision };
}

function insists(ask: Occasion['ask']): boolean {
  return ask === 'run' || ask === 'retry';
}

const withdrawal: AppFailure = {
  step: 'undo',
  message: 'its unconfirmed values were taken back, and a required param has no other value',
  exitCode: null,
};

const cancellation = { step: null, message: cancelledDetail, exitCode: null };

/** Why the app goes or went back to its last good state. This cause is the app's problem again once a later failure has ended. */
function causeIn(phase: AppPhase): AppFailure | null {
  if ('resumes' in phase) return causeIn(phase.resumes);
  return 'cause' in phase ? phase.cause : null;
}

function failureOf({ lastError }: AppFacts): AppFailure {
  return { step: 'prepare', message: lastError ?? 'prepare has not run yet', exitCode: null };
}

function isOver({ until }: AppHold, nowMs: number): boolean {
  return until !== null && (parseTimestamp(until) ?? 0) <= nowMs;
}

function refuse(app: string, message: string): Verdict<never, Refusal> {
  return { ok: false, reason: { code: 'requirements_invalid', message, details: { app } } };
}
