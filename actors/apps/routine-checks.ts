/**
 * Goes on running the health check of each app whose definition says `confirm.every`.
 *
 * A probation judges a change, and ends. A service can die an hour later, and the leader would still show its member as up to date.
 * These checks undo nothing: the values have worked, so undoing them would be a guess.
 *
 * The leader's retry has an unhealthy app checked at once. Its steps run again only if that check fails, so that a dead service
 * is started without a visit, and a service that has recovered is not restarted.
 *
 * The results live in memory, because a full disk is a common cause of a failing service and must not hide it. The store has a
 * copy, so that a restart of the node does not make a dead service look healthy.
 */
import type { GroveEvent } from '../../machines/grove-events.ts';
import {
  effectiveValues,
  isUnderWay,
  missingValues,
  runningDefinition,
  uncheckedRecord,
} from '../../src/apps/rules/index.ts';
import type {
  AppRow,
  ChangeOutcome,
  CheckedHealth,
  ConfirmRequest,
  RunningTask,
} from '../../src/ports/index.ts';
import type { GroveLog, NodePorts } from '../grove-ports.ts';
import { whenStoreFails } from '../store-failure.ts';
import { isAtRest } from '../trial/own-trial.ts';
import { knownSecrets, readApp } from './app-values.ts';
import type { HealthRecords } from './health-records.ts';
import { lastGoodOf } from './last-good.ts';
import { noteChecks } from './note-checks.ts';

interface CheckParts {
  readonly ports: Pick<NodePorts, 'store' | 'clock' | 'changes' | 'secrets'>;
  readonly log: GroveLog;
  readonly healthRecords: HealthRecords;
}

interface Listener {
  /** The health of an app has changed. The events are for operators. */
  changed(events: readonly GroveEvent[]): void;
  /** The app has a run to do. */
  wakeApp(app: string): void;
}

interface Watched {
  readonly app: string;
  health: CheckedHealth | null;
  /** Consecutive failed checks. */
  failures: number;
  /** By the monotonic clock. */
  dueMs: number;
  running: RunningTask | null;
  /** The leader has asked for a retry, and the next check decides whether the app runs again. */
  isRetried?: boolean;
}

/** Consecutive failed checks that make an app unhealthy. A single failure may only mean a busy machine. */
const failuresMax = 3;
/** Limits concurrent checks, because after a start all checks are due together. */
const runningMax = 8;
/** The delay before the next attempt, when an app's health check could not be run. */
const postponedMs = 10_000;

// g[impl report.health]
export class RoutineChecks {
  readonly #parts: CheckParts;
  readonly #watched = new Map<string, Watched>();
  /** Null while the registry of apps does not run. */
  #listener: Listener | null = null;
  #timer: unknown = null;
  #count = 0;

  constructor(parts: CheckParts) {
    this.#parts = parts;
  }

  begin(listener: Listener): void {
    const { apps } = this.#parts.ports.store;
    this.#listener = listener;
    if (apps.appsCount() === 0) return;
    for (const { app, health } of apps.listing.watched()) this.#watch(app, health);
    this.#plan();
  }

  end(): void {
    this.#listener = null;
    for (const watched of this.#watched.values()) cancel(watched);
    this.#plan();
  }

  /** Updates the checks from the events for operators, which cover every change of an app. */
  hear(event: GroveEvent): void {
    switch (event.type) {
      case 'AppRegistered':
      case 'AppChanged':
      case 'AppDeregistered':
      case 'AppResumed':
      case 'AppRolledBack':
        this.#guarded(() => this.#reread(event.app));
        break;
      case 'AppConfirmed':
        this.#guarded(() => this.#confirmed(event.app));
        break;
      case 'OperationStarted':
      case 'AppHeld':
        supersede(this.#watched.get(event.app));
        break;
      case 'grove.retry-asked':
        if (event.param === null) this.#guarded(() => this.#retry(event.app));
        break;
      default:
        return;
    }
    this.#plan();
  }

  #watch(app: string, health: CheckedHealth | null): Watched {
    const watched = this.#watched.get(app) ?? { app, health, failures: 0, dueMs: 0, running: null };
    this.#watched.set(app, watched);
    this.#post(watched);
    return watched;
  }

  #post({ app, health }: Watched): void {
    const record = uncheckedRecord(true, this.#parts.ports.clock.now());
    const failure = health?.is === 'unhealthy' ? health : null;
    this.#parts.healthRecords.post(app, { ...record, verdict: health?.is ?? 'unchecked', failure });
  }

  /** Starts or stops an app's routine checks, according to `confirm.every`. Returns the interval of a watched app, whose next check is due at once. */
  #reread(app: string): number | undefined {
    const { apps } = this.#parts.ports.store;
    const row = apps.app(app);
    const everyMs = row === null ? undefined : runningDefinition(row).confirm?.every_ms;
    cancel(this.#watched.get(app));
    if (everyMs === undefined) this.#parts.healthRecords.post(app, null);
    if (everyMs !== undefined) this.#watch(app, null).dueMs = 0;
    else if (this.#watched.delete(app)) apps.listing.noteHealth(app, null);
    return everyMs;
  }

  // g[impl retry.unhealthy]
  /** `named` is null for all apps. */
  #retry(named: string | null): void {
    for (const watched of this.#watched.values()) {
      if (watched.health?.is !== 'unhealthy' || (named !== null && named !== watched.app)) continue;
      cancel(watched);
      watched.dueMs = 0;
      watched.isRetried = this.#isSettled(watched.app);
    }
  }

  #runAgain(app: string): void {
    if (!this.#isSettled(app)) return;
    this.#parts.ports.store.apps.owe(app, 'run');
    this.#listener?.wakeApp(app);
  }

  /** False for an app that is held, changes, is in a trial, or has a failure that the retry takes up anyway. */
  #isSettled(app: string): boolean {
    const row = this.#parts.ports.store.apps.app(app);
    return row?.phase.is === 'settled' && isAtRest(row);
  }

  /** The probation has just run the same check. */
  #confirmed(app: string): void {
    const everyMs = this.#reread(app);
    if (everyMs === undefined) return;
    const watched = this.#watch(app, null);
    watched.dueMs = this.#parts.ports.clock.monotonicMs() + everyMs;
    this.#note(watched, { is: 'healthy' });
  }

  /** Sets the one timer for the check that is due next. */
  #plan(): void {
    const { clock } = this.#parts.ports;
    clock.clearTimeout(this.#timer);
    const resting = [...this.#watched.values()].filter(({ running }) => running === null);
    if (this.#listener === null || resting.length === 0 || this.#watched.size - resting.length >= runningMax)
      return;
    const next = resting.reduce((first, other) => (other.dueMs < first.dueMs ? other : first));
    const due = () => {
      next.dueMs = clock.monotonicMs() + postponedMs;
      this.#guarded(() => this.#check(next));
      this.#plan();
    };
    this.#timer = clock.setTimeout(due, Math.max(0, Math.ceil(next.dueMs - clock.monotonicMs())));
  }

  #check(watched: Watched): void {
    const { store, clock, changes } = this.#parts.ports;
    const row = store.apps.app(watched.app);
    const everyMs = row === null ? undefined : runningDefinition(row).confirm?.every_ms;
    if (row === null || everyMs === undefined) {
      this.#reread(watched.app);
      this.#listener?.changed([]);
      return;
    }
    watched.dueMs = clock.monotonicMs() + Math.min(everyMs, postponedMs);
    const state = checkedState(this.#parts, row);
    if (state === null) return;
    let isOver = false;
    const done = (outcome: ChangeOutcome) => {
      const { failure, exitCode, output } = outcome;
      const { app, health: before, isRetried } = watched;
      watched.isRetried = false;
      isOver = true;
      watched.running = null;
      watched.dueMs = clock.monotonicMs() + everyMs;
      this.#note(
        watched,
        failure === null
          ? { is: 'healthy' }
          : { is: 'unhealthy', message: failure.message, exitCode, output },
      );
      if (failure !== null && watched.health !== before) noteChecks(this.#parts, app, outcome);
      if (failure !== null && isRetried) this.#guarded(() => this.#runAgain(app));
      this.#plan();
    };
    this.#count += 1;
    const task = changes.confirm({ ...state, id: `routine-${this.#count}`, step: 'probe' }, { done });
    if (!isOver) watched.running = task;
  }

  /** Later failures keep the first output, because a date in it would otherwise cost a report for every check. */
  #note(watched: Watched, found: CheckedHealth): void {
    const { app, health: before } = watched;
    watched.failures = found.is === 'healthy' ? 0 : watched.failures + 1;
    if (found.is === before?.is || (found.is === 'unhealthy' && watched.failures < failuresMax)) return;
    watched.health = found;
    this.#post(watched);
    this.#guarded(() => this.#parts.ports.store.apps.listing.noteHealth(app, found));
    if (found.is === 'unhealthy')
      this.#listener?.changed([{ type: 'AppUnhealthy', app, reason: found.message }]);
    else this.#listener?.changed(before === null ? [] : [{ type: 'AppHealthy', app }]);
  }

  #guarded(work: () => unknown): void {
    whenStoreFails(work, (detail) =>
      this.#parts.log.warn('the health of an app could not be read or stored', { detail }),
    );
  }
}

/** An operation or a hold takes the place of a retry, and must not wait behind a check that hangs. */
function supersede(watched: Watched | undefined): void {
  cancel(watched);
  if (watched !== undefined) watched.isRetried = false;
}

function cancel(watched: Watched | undefined): void {
  if (watched === undefined) return;
  watched.running?.cancel();
  watched.running = null;
}

/** The definition, values and secrets for a health check. Null while the app is changed or held, and before it has run. */
function checkedState(parts: CheckParts, row: AppRow): Omit<ConfirmRequest, 'id' | 'step'> | null {
  const { definition, hold, phase, hasGoodValues } = row;
  const { apps } = parts.ports.store;
  if (hold !== null || isUnderWay(phase) || apps.running().has(definition.name)) return null;
  const held = readApp(parts, row);
  const isReady =
    missingValues(definition, held.values).length === 0 &&
    (hasGoodValues || apps.pendingOf(definition.name).length === 0);
  const state =
    isAtRest(row) && isReady
      ? { definition, isEarlierDefinition: false, values: effectiveValues(definition, held.values) }
      : lastGoodOf(parts, row);
  if (!state?.definition.confirm?.command) return null;
  const { isEarlierDefinition, values } = state;
  return {
    definition: state.definition,
    isEarlierDefinition,
    values,
    knownSecrets: knownSecrets(parts, held),
  };
}
