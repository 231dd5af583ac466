/**
 * The health actor of one app: the only code that runs the app's probes, and the only writer of its record.
 *
 * The app's phase sets the pace. On probation the probes follow each other quickly, until they have passed for long enough. At the
 * routine pace the command of `confirm` runs as often as `every` says, and more often while the member is in a trial. The actor
 * undoes nothing: it tells the app what it has found. The record lives in memory, so a full disk cannot hide a failing service.
 */
import { type AnyActorRef, fromCallback } from 'xstate';
import type { ProbeInput } from '../../machines/apps/app-context.ts';
import type { AppHappened, HealthPace, HealthToApp, ToHealth } from '../../machines/apps/app-events.ts';
import type { GroveEvent } from '../../machines/grove-events.ts';
import { actuatorName, appDelays, reportsName, sendFrom } from '../../machines/index.ts';
import {
  type AppConfirm,
  type AppFailure,
  afterFailedCheck,
  afterFailedProbation,
  afterLapse,
  afterPassedCheck,
  afterPassedProbation,
  checkLimitMs,
  checkPauseMs,
  type FailedCheck,
  type HealthRecord,
  healthCheckName,
  isGoingBack,
  isOnProbation,
  isRepairing,
  probationPauseMs,
  recentFailures,
  uncheckedRecord,
} from '../../src/apps/rules/index.ts';
import type { AppRow, ChangeOutcome } from '../../src/ports/index.ts';
import type { Reporter } from '../gossip/reporter.ts';
import type { Needs } from '../node-resources.ts';
import { whenStoreFails } from '../store-failure.ts';
import { isAtRest } from '../trial/own-trial.ts';
import type { ProbationNotes } from './app-pace.ts';
import { stampOf } from './app-values.ts';
import {
  type CheckedState,
  checkedConfirm,
  checkedState,
  lateFailure,
  noteChecks,
  sharesUnit,
} from './health-check.ts';
import { Slots } from './slots.ts';

export type HealthNeeds = Needs<
  'healthRecords' | 'pace' | 'probes' | 'log',
  'store' | 'clock' | 'changes' | 'secrets'
> & {
  readonly reporter: Pick<Reporter, 'ownTrial' | 'heldSeq'>;
};

/** After a start all checks of a node are due together, so only this many begin at once. */
const checksAtOnceMax = 8;
/** A check that takes longer gives its place up, so that hanging checks cannot delay those of other apps. */
const slotMsMax = 1_000;

export function healthActor(needs: HealthNeeds) {
  const shared = { slots: new Slots(checksAtOnceMax), checksCount: 0 };
  return fromCallback<ToHealth, ProbeInput>(({ input: { app }, receive, sendBack, self }) => {
    const health = new AppHealth(needs, shared, { app, self, tell: sendBack });
    receive((event) => health.hear(event));
    return () => health.stop();
  });
}

interface Shared {
  readonly slots: Slots;
  checksCount: number;
}

interface Own {
  readonly app: string;
  readonly self: AnyActorRef;
  readonly tell: (event: HealthToApp) => void;
}

export class AppHealth {
  readonly #needs: HealthNeeds;
  readonly #shared: Shared;
  readonly #own: Own;
  #pace: HealthPace = 'paused';
  /** The definition and values that the running probe is about. */
  #stamp = '';
  #timer: unknown = null;
  /** Ends the running probe; null while none runs. */
  #cancel: (() => void) | null = null;
  /** When the last check ended, by the monotonic clock; null when the next one is due at once. */
  #checkedMs: number | null = null;
  /** The version that the node held when the last check began. */
  #begunSeq = 0;
  #slowestMs = 0;
  #isRetried = false;
  /** The last probe of this probation whose command failed. */
  #failedProbe: FailedCheck | null = null;

  constructor(needs: HealthNeeds, shared: Shared, own: Own) {
    this.#needs = needs;
    this.#shared = shared;
    this.#own = own;
    this.#plan();
  }

  hear(event: ToHealth): void {
    if (event.type === 'probation.expired') {
      this.#expire();
      return;
    }
    if (event.type === 'health.pace' && event.pace !== this.#pace) {
      this.#halt();
      this.#pace = event.pace;
      this.#isRetried = false;
      this.#failedProbe = null;
      if (event.pace === 'probation') this.#lapse();
    }
    // g[impl retry.unhealthy]
    if (
      event.type === 'retry.asked' &&
      this.#pace === 'routine' &&
      this.#record?.isWatched &&
      this.#record.verdict !== 'healthy'
    ) {
      this.#halt();
      this.#isRetried = true;
      this.#checkedMs = null;
    }
    this.#plan();
  }

  /** The app's checks end here, so its last healthy verdict must not stay. */
  stop(): void {
    const { healthRecords, ports } = this.#needs;
    this.#halt();
    if (this.#record !== null) healthRecords.post(this.#own.app, afterLapse(this.#record, ports.clock.now()));
  }

  get #record(): HealthRecord | null {
    return this.#needs.healthRecords.recordOf(this.#own.app);
  }

  /** Reads the app anew, and begins the next probe or sets its timer. */
  #plan(): void {
    const { store, clock } = this.#needs.ports;
    clock.clearTimeout(this.#timer);
    this.#guarded(() => {
      const row = store.apps.app(this.#own.app);
      const confirm = row && checkedConfirm(row);
      this.#adopt(confirm);
      if (row === null || stampOf(row) !== this.#stamp) this.#halt();
      if (row === null || this.#cancel !== null) return;
      this.#stamp = stampOf(row);
      if (this.#pace === 'probation') this.#probe(row, confirm);
      else if (confirm?.command && this.#pace === 'routine') this.#planCheck(row, confirm);
      else if (confirm?.every_ms !== undefined)
        this.#after(confirm.every_ms + confirm.within_ms, () => this.#lapse());
    });
  }

  /** An app has a record while its definition has a health check. */
  #adopt(confirm: AppConfirm | null): void {
    const record = this.#record;
    const isWatched = confirm?.every_ms !== undefined;
    const nowMs = this.#needs.ports.clock.now();
    if (!confirm?.command) this.#post(null);
    else if (record === null) this.#post(uncheckedRecord(isWatched, nowMs));
    else if (record.isWatched !== isWatched) {
      this.#checkedMs = null;
      this.#post({ ...afterLapse(record, nowMs), isWatched });
    }
  }

  // g[impl report.health] g[impl trial.health]
  #planCheck(row: AppRow, confirm: AppConfirm): void {
    const { ports, reporter } = this.#needs;
    const { app } = this.#own;
    const record = this.#record;
    const trial = reporter.ownTrial();
    const isInTrial =
      trial !== null &&
      (confirm.every_ms !== undefined ||
        trial.apps?.includes(app) === true ||
        ports.store.apps.mappingsOf(app).some(({ groveParam }) => trial.names.has(groveParam)));
    const pauseMs = record && checkPauseMs(record, confirm, { isInTrial, isRetried: this.#isRetried });
    if (pauseMs === null) return;
    const isAsked = this.#begunSeq < (trial?.asked ?? 0);
    const leftMs =
      this.#checkedMs === null || isAsked ? 0 : this.#checkedMs + pauseMs - ports.clock.monotonicMs();
    // A timer also for a check that is due: an operation that begins in this turn then need not wait for it.
    this.#after(leftMs, () => this.#guarded(() => this.#check(row.definition.name, confirm)));
  }

  #check(app: string, confirm: AppConfirm): void {
    const { ports, reporter } = this.#needs;
    const row = ports.store.apps.app(app);
    const state = row && checkedState(this.#needs, row);
    const record = this.#record;
    if (row === null || state === null || record === null) return;
    const isInTrial = reporter.ownTrial() !== null;
    this.#run(state, checkLimitMs(record, confirm, this.#slowestMs), (outcome) => {
      const before = this.#record ?? record;
      const failure = failedCheckOf(outcome);
      const nowMs = ports.clock.now();
      const after =
        failure === null
          ? afterPassedCheck(before, this.#begunSeq, nowMs)
          : afterFailedCheck(before, failure, nowMs);
      const isRetried = this.#isRetried;
      this.#isRetried &&= failure === null && after.verdict !== 'healthy';
      this.#checkedMs = ports.clock.monotonicMs();
      if (after.verdict !== before.verdict || (isInTrial && after.verdict !== 'unhealthy'))
        noteChecks(this.#needs, app, outcome);
      this.#post(after, isInTrial && isTrialNews(before, after));
      this.#plan();
      if (failure !== null && isRetried) this.#guarded(() => this.#runAgain());
      if (failure !== null && after.verdict === 'unhealthy' && isAtRest(row))
        this.#own.tell({ type: 'health.failed' });
    });
  }

  // g[impl retry.unhealthy]
  /** The check came first, so that a dead service is started without a visit, and one that has recovered is not restarted. */
  #runAgain(): void {
    const { apps } = this.#needs.ports.store;
    const { app, tell } = this.#own;
    const row = apps.app(app);
    // The retry takes up an app that has failed anyway, and an unhealthy trial is undone.
    if (row?.phase.is !== 'settled' || !isAtRest(row)) return;
    apps.owe(app, 'run');
    apps.changeSafety(app, { phase: row.phase, prepared: null });
    tell({ type: 'app.work', params: [] });
  }

  // g[impl change.probation]
  #probe(row: AppRow, confirm: AppConfirm | null): void {
    const { ports, pace, probes } = this.#needs;
    const { app, self } = this.#own;
    const { probation } = pace.of(app);
    if (probation === undefined || !isOnProbation(row)) return;
    const probed = (failure: AppFailure | null) =>
      this.#probed(probation, confirm ?? { for_ms: 0, within_ms: 0 }, failure);
    const state = checkedState(this.#needs, row);
    if (state === null) return;
    // An undo needs no working link: the link that is down may have another cause than the undone change.
    const link = confirm?.link === true && row.phase.is === 'probation' ? row.phase.change.link : null;
    probation.probes += 1;
    this.#run(state, Number.POSITIVE_INFINITY, (outcome) => {
      const { failure, exitCode, invocation } = outcome;
      noteChecks(this.#needs, app, outcome);
      this.#failedProbe = failedCheckOf(outcome) ?? this.#failedProbe;
      probation.invocation ??= invocation;
      if (failure !== null)
        return probed({ step: 'confirm', message: `the health check failed: ${failure.message}`, exitCode });
      if (invocation !== undefined && invocation !== probation.invocation) {
        // g[impl change.restarted]
        // The change of another app may have restarted the unit, so `for` only begins again.
        if (sharesUnit(row, ports.store.apps.apps())) probation.invocation = invocation;
        const message = `the health check failed: ${state.definition.restart?.unit} restarted during the probation`;
        return probed({ step: 'confirm', message, exitCode: null });
      }
      if (link === null) return probed(null);
      // A probe that the end of the probation cuts short has failed, and is judged after the undo like one that has ended.
      probation.failure ??= probes.unanswered(link);
      this.#await((done) => probes.probe(self, link, done), probed);
    });
  }

  #probed(
    probation: ProbationNotes,
    confirm: Pick<AppConfirm, 'for_ms' | 'within_ms'>,
    failure: AppFailure | null,
  ): void {
    const { clock } = this.#needs.ports;
    const nowMs = clock.monotonicMs();
    if (failure !== null) probation.failure = failure;
    else if (probation.failure?.step === 'link')
      probation.failure = { ...probation.failure, isTransient: true };
    probation.passingSinceMs = failure === null ? (probation.passingSinceMs ?? nowMs) : null;
    const leftMs = (probation.passingSinceMs ?? Number.POSITIVE_INFINITY) + confirm.for_ms - nowMs;
    if (leftMs > 0) {
      this.#after(Math.min(leftMs, probationPauseMs(confirm)), () => this.#plan());
      return;
    }
    this.#checkedMs = nowMs;
    this.#post(this.#record && afterPassedProbation(this.#record, this.#begunSeq, clock.now()));
    this.#own.tell({ type: 'probation.passed' });
  }

  /** A bad change is undone, and the probation of its undo gives the verdict. When the last good state fails, nothing better follows. */
  #expire(): void {
    const { ports, pace } = this.#needs;
    const { app } = this.#own;
    this.#halt();
    this.#guarded(() => {
      const row = ports.store.apps.app(app);
      const { probation } = pace.of(app);
      if (row === null || this.#record === null || probation?.failure?.step === 'link') return;
      if (!isGoingBack(row.phase) && !isRepairing(row.phase)) return;
      const failure = this.#failedProbe ?? { ...(probation?.failure ?? lateFailure(row)), output: '' };
      this.#checkedMs = ports.clock.monotonicMs();
      this.#post(afterFailedProbation(this.#record, failure, ports.clock.now()));
    });
  }

  #lapse(): void {
    this.#checkedMs = null;
    this.#post(this.#record && afterLapse(this.#record, this.#needs.ports.clock.now()));
  }

  // g[impl report.check-bounded]
  /** Runs the command of `confirm` once. A routine check waits for its place, and fails after `limitMs`. */
  #run(state: CheckedState, limitMs: number, ended: (outcome: ChangeOutcome) => void): void {
    const { clock, changes } = this.#needs.ports;
    const { slots } = this.#shared;
    this.#begunSeq = this.#needs.reporter.heldSeq();
    this.#await<ChangeOutcome>((done) => {
      const ends: (() => void)[] = [];
      const later = (ms: number, then: () => void) => {
        const timer = clock.setTimeout(then, ms);
        ends.push(() => clock.clearTimeout(timer));
      };
      const begin = () => {
        const begunMs = clock.monotonicMs();
        const passOn = (outcome: ChangeOutcome) => {
          if (outcome.failure === null)
            this.#slowestMs = Math.max(this.#slowestMs, clock.monotonicMs() - begunMs);
          done(outcome);
        };
        if (limitMs < (state.definition.confirm?.command?.timeout_ms ?? 0))
          later(limitMs, () => done(overdue(limitMs)));
        this.#shared.checksCount += 1;
        const id = `${this.#pace === 'probation' ? 'probe' : 'health'}-${this.#shared.checksCount}`;
        ends.push(changes.confirm({ ...state, id, step: 'probe' }, { done: passOn }).cancel);
      };
      if (this.#pace === 'probation') begin();
      else {
        const release = slots.take(() => {
          later(slotMsMax, () => release());
          begin();
        });
        ends.push(release);
      }
      return () => {
        for (const end of ends) end();
      };
    }, ended);
  }

  /** Makes `start` the running probe, until it answers or is halted. It may answer within the call. */
  #await<Result>(
    start: (done: (result: Result) => void) => () => void,
    ended: (result: Result) => void,
  ): void {
    let isOver = false;
    let end = () => {};
    const cancel = () => {
      isOver = true;
      this.#cancel = null;
      end();
    };
    this.#cancel = cancel;
    end = start((result) => {
      if (isOver) return;
      cancel();
      ended(result);
    });
    if (isOver) end();
  }

  #halt(): void {
    this.#needs.ports.clock.clearTimeout(this.#timer);
    this.#cancel?.();
  }

  #after(ms: number, then: () => void): void {
    this.#timer = this.#needs.ports.clock.setTimeout(then, Math.max(0, Math.ceil(ms)));
  }

  /** Posts the record. Only news for the leader causes a report, because reports cross slow lines. */
  #post(record: HealthRecord | null, isNews = false): void {
    const { app, self, tell } = this.#own;
    const before = this.#record;
    this.#needs.healthRecords.post(app, record);
    const [earlier, now] = [before, record].map((one) => (one === null ? 0 : recentFailures(one)));
    const isChanged = record?.verdict !== before?.verdict || record?.isWatched !== before?.isWatched;
    if (record !== null && (isChanged || earlier !== now))
      tell({ type: 'health.changed', health: record.verdict, recentFailures: now ?? 0 });
    const events = healthEvents(app, before, record);
    if (events.length > 0)
      sendFrom(self, self.system.get(actuatorName), { type: 'app.happened', events } satisfies AppHappened);
    const isShown = record?.isWatched === true || before?.isWatched === true;
    if (isNews || (isShown && (isChanged || (earlier === 0) !== (now === 0))))
      sendFrom(self, self.system.get(reportsName), { type: 'facts.changed' });
  }

  #guarded(work: () => void): void {
    whenStoreFails(work, (detail) => {
      this.#needs.log.warn('the health of an app could not be checked', { app: this.#own.app, detail });
      this.#halt();
      this.#after(appDelays.storeRetry, () => this.#plan());
    });
  }
}

/** The leader of a trial hears of each failed check, of the first passed one after it, and of the answer to its question. */
function isTrialNews(before: HealthRecord, after: HealthRecord): boolean {
  if (after.verdict !== before.verdict || after.passedSeq !== before.passedSeq) return true;
  return after.verdict !== 'unhealthy' && [before, after].some(({ checks }) => checks.at(-1) === false);
}

function healthEvents(app: string, before: HealthRecord | null, after: HealthRecord | null): GroveEvent[] {
  if (after?.isWatched !== true || after.verdict === before?.verdict) return [];
  if (after.verdict === 'unhealthy')
    return [{ type: 'AppUnhealthy', app, reason: after.failure?.message ?? '' }];
  return before?.verdict === 'unhealthy' ? [{ type: 'AppHealthy', app }] : [];
}

function failedCheckOf({ failure, exitCode, output }: ChangeOutcome): FailedCheck | null {
  return failure && { message: failure.message, exitCode, output };
}

function overdue(limitMs: number): ChangeOutcome {
  const message = `the command of confirm took longer than ${limitMs / 1_000} s and was stopped`;
  return {
    failure: { step: 'confirm', message },
    isTouched: false,
    remarks: [],
    output: '',
    checks: [{ name: healthCheckName, passed: false, exitCode: null, output: '' }],
    exitCode: null,
    signal: null,
  };
}
