/**
 * On a member of a trial: goes on running the health checks of the apps that have tried values. A probation ends with
 * its verdict, so without this a release that breaks ten minutes later would pass its bake time. The member undoes
 * values that keep failing by itself, because the leader may be off.
 */

import {
  type AppFailure,
  afterProbationFailed,
  definitionParam,
  effectiveValues,
} from '../../src/apps/rules/index.ts';
import type { AppRow, ChangeOutcome, RunningTask } from '../../src/ports/index.ts';
import { knownSecrets, readApp, stampOf } from '../apps/app-values.ts';
import { noteChecks } from '../apps/note-checks.ts';
import type { GroveLog, NodePorts } from '../grove-ports.ts';
import { whenStoreFails } from '../store-failure.ts';
import { isAtRest, type OwnTrial, type TriedStanding, triedMappings } from './own-trial.ts';

interface HealthParts {
  readonly ports: Pick<NodePorts, 'store' | 'clock' | 'changes' | 'secrets'>;
  readonly log: GroveLog;
}

interface HealthListener {
  readonly ownTrial: () => OwnTrial | null;
  /** Called when a health check has a new result for the node's report. */
  readonly report: () => void;
  /** Has the app decide anew: its tried values have failed, or their trial has begun or ended. */
  readonly wakeApp?: (app: string) => void;
  /** Called when this member's trial has ended or was replaced. */
  readonly trialEnded?: () => void;
}

/** The checks of one app with one set of values. */
interface Checks {
  readonly stamp: string;
  running: RunningTask | null;
  /** By the monotonic clock. */
  dueMs: number;
  /** The current `seq` at the start of the last check, and at the start of the last check that passed. */
  begunSeq: number;
  passedSeq: number;
  /** Consecutive failed checks. */
  failures: number;
  /** All failed checks with these values; a passed check does not reset the count. */
  allFailures: number;
  exit: number | null;
}

const lookMs = 500;
/** The pause between two checks is a twentieth of `within`, as on probation, inside these bounds. */
const pauseMsMin = 1_000;
const pauseMsMax = 5_000;
/** Failed checks that fail the trial. A single failure may only mean a busy machine. */
const failuresMax = 3;

// g[impl trial.health]
export class HealthWatch {
  readonly #parts: HealthParts;
  readonly #checks = new Map<string, Checks>();
  /** Null while the registry of apps does not run. */
  #listener: HealthListener | null = null;
  #timer: unknown = null;
  #count = 0;
  /** The trial that the apps know of. */
  #trialId: number | undefined;
  /** The failed checks of all apps in the newest trial. A passed check does not reset the count. */
  #failed = { trial: 0, count: 0 };

  constructor(parts: HealthParts) {
    this.#parts = parts;
  }

  begin(listener: HealthListener): void {
    this.#listener = listener;
    this.wake();
  }

  end(): void {
    this.#listener = null;
    this.#parts.ports.clock.clearTimeout(this.#timer);
    this.#timer = null;
    this.#keepOnly(new Map());
  }

  /** Another payload is in force. A node outside a trial has no timer. */
  wake(): void {
    const { clock } = this.#parts.ports;
    if (this.#listener === null) return;
    const id = this.#listener.ownTrial()?.id;
    const isNews = id !== this.#trialId;
    if (!isNews && (this.#timer !== null || id === undefined)) return;
    clock.clearTimeout(this.#timer);
    this.#timer = clock.setTimeout(() => this.#look(), isNews ? 0 : lookMs);
  }

  /** The health of an app at rest. Once the leader has asked after the bake time, only a check that began later confirms the app. */
  standingOf(row: AppRow, { asked }: OwnTrial): TriedStanding {
    if (!hasHealthCheck(row)) return { is: 'followed' };
    const app = row.definition.name;
    const known = this.#checks.get(app);
    const { failures = 0, passedSeq = 0, exit = null } = known?.stamp === stampOf(row) ? known : {};
    if (failures > 0) {
      const trouble = { app, code: 'health-failing', count: failures, ...(exit === null ? {} : { exit }) };
      return { is: failures < failuresMax ? 'waiting' : 'failing', trouble };
    }
    const isAnswered = asked === null || passedSeq >= asked;
    return isAnswered ? { is: 'followed' } : { is: 'waiting', trouble: { app, code: 'health-awaited' } };
  }

  /** The number of failed checks in this trial. A count lets the leader restart the bake time also for a failure that it hears of late. */
  failuresIn(trial: number): number {
    return this.#failed.trial === trial ? this.#failed.count : 0;
  }

  #look(): void {
    this.#timer = null;
    whenStoreFails(
      () => this.#checkDue(),
      (detail) => this.#parts.log.warn('the health of apps on trial could not be checked', { detail }),
    );
    this.wake();
  }

  #checkDue(): void {
    const { store, clock } = this.#parts.ports;
    const trial = this.#listener?.ownTrial() ?? null;
    if (trial?.id !== this.#trialId) this.#announce(trial);
    const rows = new Map<string, AppRow>();
    for (const [app, mappings] of trial === null ? [] : triedMappings(store.apps, trial)) {
      const row = store.apps.app(app);
      const isTaken = mappings.every(({ pendingSeq }) => pendingSeq === null);
      if (row !== null && isTaken && isAtRest(row) && hasHealthCheck(row)) rows.set(app, row);
    }
    this.#keepOnly(rows);
    if (trial === null) return;
    for (const [app, row] of rows) {
      const checks = this.#checks.get(app) ?? firstChecks(row);
      this.#checks.set(app, checks);
      const isDue = clock.monotonicMs() >= checks.dueMs || checks.begunSeq < (trial.asked ?? 0);
      if (checks.running === null && isDue) this.#check(row, checks, trial);
    }
  }

  // g[impl change.tried]
  /** A promotion changes no value of the trial's members, so nothing else would wake their apps. */
  #announce(trial: OwnTrial | null): void {
    const { apps } = this.#parts.ports.store;
    if (this.#trialId !== undefined) this.#listener?.trialEnded?.();
    this.#trialId = trial?.id;
    const following = trial === null ? null : triedMappings(apps, trial);
    for (const { definition, triedParams } of apps.apps()) {
      const isUnaware = following
        ?.get(definition.name)
        ?.some(({ appParam }) => !triedParams.includes(appParam));
      const isRedefined = trial?.apps?.includes(definition.name) || triedParams.includes(definitionParam);
      if (isRedefined || (isUnaware ?? triedParams.length > 0)) this.#listener?.wakeApp?.(definition.name);
    }
  }

  // g[impl change.tried-undone]
  /** When the disk is full, the next failed check tries again. */
  #undo(checked: AppRow, cause: AppFailure): void {
    const { apps } = this.#parts.ports.store;
    const app = checked.definition.name;
    whenStoreFails(
      () => {
        const row = apps.app(app);
        if (row?.phase.is !== 'baking' || !isAtRest(row) || stampOf(row) !== stampOf(checked)) return;
        apps.changeSafety(app, afterProbationFailed(row, cause));
        this.#listener?.wakeApp?.(app);
      },
      (detail) => this.#parts.log.warn('a failing tried value cannot be undone yet', { app, detail }),
    );
  }

  /** A change of the app waits behind a running check, so the check of an app that is no longer at rest is ended. */
  #keepOnly(rows: ReadonlyMap<string, AppRow>): void {
    for (const [app, { stamp, running }] of this.#checks) {
      const row = rows.get(app);
      if (row !== undefined && stampOf(row) === stamp) continue;
      running?.cancel();
      this.#checks.delete(app);
    }
  }

  #check(row: AppRow, checks: Checks, { id, seq }: OwnTrial): void {
    const { clock, changes } = this.#parts.ports;
    const { definition } = row;
    const held = readApp(this.#parts, row);
    const values = effectiveValues(definition, held.values);
    const pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, (definition.confirm?.within_ms ?? 0) / 20));
    let isOver = false;
    const done = (outcome: ChangeOutcome) => {
      const { failure, exitCode } = outcome;
      noteChecks(this.#parts, definition.name, outcome);
      const failures = failure === null ? 0 : Math.min(failuresMax, checks.failures + 1);
      const isNews = failures !== checks.failures || (failure === null && seq !== checks.passedSeq);
      isOver = true;
      if (failures > checks.failures) this.#failed = { trial: id, count: this.failuresIn(id) + 1 };
      Object.assign(checks, {
        running: null,
        dueMs: clock.monotonicMs() + pauseMs,
        failures,
        exit: exitCode,
      });
      if (failure === null) checks.passedSeq = seq;
      else if (failures === 1)
        this.#parts.log.warn('the health check of an app on trial failed', {
          app: definition.name,
          detail: failure.message,
        });
      if (isNews) this.#listener?.report();
      if (failure === null) return;
      checks.allFailures += 1;
      const message = `the health check failed ${checks.allFailures} times during the trial: ${failure.message}`;
      if (checks.allFailures >= failuresMax) this.#undo(row, { step: 'confirm', message, exitCode });
    };
    this.#count += 1;
    checks.begunSeq = seq;
    const task = changes.confirm(
      {
        id: `health-${this.#count}`,
        definition,
        values,
        knownSecrets: knownSecrets(this.#parts, held),
        step: 'probe',
      },
      { done },
    );
    if (!isOver) checks.running = task;
  }
}

function firstChecks(row: AppRow): Checks {
  return {
    stamp: stampOf(row),
    running: null,
    dueMs: 0,
    begunSeq: 0,
    passedSeq: 0,
    failures: 0,
    allFailures: 0,
    exit: null,
  };
}

function hasHealthCheck({ definition }: AppRow): boolean {
  return (definition.confirm?.command ?? null) !== null;
}
