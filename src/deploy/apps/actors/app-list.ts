/**
 * Lists the apps of this node for its report: the state of each, the version that it runs, and why it fails.
 */

import {
  type AppReason,
  type AppTrouble,
  attachedTroublesMax,
  entryParams,
  errorExcerpt,
  isName,
  type ListedApp,
  type ListedApps,
  listedAppsMax,
  nameDigests,
  reasonBytesMax,
} from '../../../node/protocol/index.ts';
import type { AppRow, AppStore, Assignment } from '../../ports.ts';
import {
  type AppStatus,
  appStatus,
  causeIn,
  forgottenAtMs,
  type HealthRecord,
  hasSomethingToRetry,
  recentFailures,
  runningDefinition,
} from '../rules/index.ts';
import type { AppWindow } from './app-windows.ts';
import type { LiveApps } from './live-apps.ts';

interface Findings {
  /** The most important first. */
  readonly troubles: readonly AppTrouble[];
  /** May omit apps without trouble. */
  readonly statuses: ReadonlyMap<string, AppStatus>;
  readonly assigned: readonly Assignment[];
}

const well = appStatus({});

// g[impl report.app-list]
export function listAppsForReport(
  apps: AppStore,
  { troubles, statuses, assigned }: Findings,
  live: LiveApps,
): Omit<ListedApps, 'hostname'> {
  const troubleOf = new Map(troubles.toReversed().map((trouble) => [trouble.app, trouble]));
  const first = [...new Set([...troubles.map(({ app }) => app), ...statuses.keys()])].slice(0, listedAppsMax);
  const rows = new Map(apps.listing.rows(first, listedAppsMax).map((row) => [row.app, row]));
  const restarts = new Map(live.restartsBegun?.filter(([app]) => rows.has(app)));
  const due = apps.dueRestarts();
  const listed = [...new Set([...first, ...restarts.keys(), ...rows.keys()])].map((app, index): ListedApp => {
    const [row, trouble] = [rows.get(app), troubleOf.get(app)];
    const assignment = assigned.find((one) => one.app === app);
    const status = statuses.get(app) ?? well;
    const { listed: state, isChanging } = status;
    const reason =
      trouble !== undefined && status.troubles.some(({ problem }) => problem) && index < attachedTroublesMax
        ? reasonOf(apps, trouble, assignment, live)
        : null;
    const sealedReason = reason && live.seal(app, reason);
    const digest = state === 'running' ? undefined : otherDigest(apps, assignment);
    const restartSeq =
      due.includes(app) && !live.windows?.get(app)?.holdsRestart ? live.seq : restarts.get(app);
    const hold = status.troubles.some(({ code }) => code === 'on-hold') ? apps.app(app)?.hold : null;
    const earlierSeq = trouble?.code === 'on-probation' ? row?.takenSeq : row?.runsSeq;
    const isCurrent =
      state === 'running' && !isChanging && (assignment !== undefined || row?.follows.length !== 0);
    return {
      app,
      state,
      health: live.checks.healthOf(app),
      seq: isCurrent ? live.seq : (earlierSeq ?? null),
      ...entryParams(nameDigests(row?.follows.filter(isName))),
      ...failuresOf(live.checks.recordOf(app), live.nowMs),
      ...(restartSeq !== undefined && { restartSeq }),
      ...(live.checks.recordOf(app)?.awaitsRecovery &&
        isRestartOver(apps.app(app)) && { hasRestartFailed: true }),
      ...windowOf(apps, app, live.windows?.get(app), status),
      ...(hold && forgottenAtMs(hold) <= live.nowMs && { isHoldForgotten: true }),
      ...(digest !== undefined && { digest }),
      ...(sealedReason ? { sealedReason, hasOwnReason: true } : {}),
      ...(sealedReason && reason?.output !== null ? { tellsLeader: true } : {}),
    };
  });
  return { apps: listed, cutCount: apps.appsCount() - rows.size };
}

function isRestartOver(row: AppRow | null): boolean {
  return row?.phase.is === 'settled' && row.isRestartDue !== true;
}

// g[impl window.reported]
function windowOf(
  apps: AppStore,
  app: string,
  window: AppWindow | undefined,
  { troubles, waits }: AppStatus,
): Pick<ListedApp, 'window' | 'awaitsWindow' | 'isRetryable'> {
  if (window === undefined) return {};
  const { param, state } = window;
  const waiting = waits.some(({ code }) => code === 'window-closed') ? apps.app(app) : null;
  return {
    window: { param, ...(state.is === 'closed' && { opensAt: state.opensAt }) },
    ...(troubles.length === 0 && waits[0]?.code === 'window-closed' && { awaitsWindow: true }),
    ...(waiting && hasSomethingToRetry(waiting) && { isRetryable: true }),
  };
}

const rememberedMs = 24 * 60 * 60_000;

// g[impl trial.choice]
/** A probation begins the last ten checks anew, so the time of the last failure counts too. */
function failuresOf(
  record: HealthRecord | null,
  nowMs: number,
): Pick<ListedApp, 'failsChecks' | 'failedChecks'> {
  if (record === null || record.failedMs === null) return {};
  if (recentFailures(record) > 0) return { failsChecks: true };
  return nowMs - record.failedMs < rememberedMs ? { failedChecks: true } : {};
}

/** The digest of the signed definition that runs in place of the assigned one. */
function otherDigest(apps: AppStore, assignment: Assignment | undefined): string | undefined {
  const row = assignment && apps.app(assignment.app);
  if (!assignment || !row) return undefined;
  // A definition that the app has stored may not run yet: it can wait for `prepare` or a maintenance window.
  const isDue = row.pendingRun === 'definition' && row.phase.is === 'settled';
  const { signed } = isDue ? (row.lastGood ?? row).definition : runningDefinition(row);
  return assignment.is !== 'withdrawn' && signed?.value === assignment.value ? undefined : signed?.digest;
}

// g[impl report.reason]
/**
 * The reason for an app's trouble, for the leader: Grove's own message, and with `tell_leader` also the
 * command's output. Null when the reason would add no detail to the trouble.
 */
function reasonOf(
  apps: AppStore,
  { app, code, step, exit }: AppTrouble,
  assignment: Assignment | undefined,
  { refusedFiles, checks, windows, serviceLogs }: LiveApps,
): AppReason | null {
  if (assignment?.is === 'refused') return { own: assignment.refusal.message, output: '' };
  if (code === 'definition-refused') {
    const file = refusedFiles.find((one) => one.app === app);
    return file?.reason ? { own: file.reason, output: file.tellsLeader === false ? null : '' } : null;
  }
  const window = code === 'window-unreadable' ? windows?.get(app) : undefined;
  if (window?.state.is === 'unreadable') return { own: `it ${window.state.reason}`, output: null };
  const row = apps.app(app);
  if (row === null) return null;
  const tells = row.definition.tell_leader === true;
  if (code === 'mapping-incompatible' || code === 'file-differs') {
    const misfits = apps.mappingsOf(app).flatMap(({ misfit }) => misfit ?? []);
    const own = code === 'file-differs' ? row.difference : misfits.join('; ');
    return own ? { own, output: null } : null;
  }
  const withLog = (own: string, output: string) => {
    const [log, printed] = [serviceLogs?.excerptOf(row), output.trim()];
    // The output of `confirm.http` only repeats Grove's own reason.
    if (!log || own.includes(printed)) return log || printed;
    // Half of the room stays for the failed step's own error.
    return `${errorExcerpt(log, reasonBytesMax / 2, 3)}\n${printed}`;
  };
  if (code === 'app-unhealthy') {
    const failure = checks.recordOf(app)?.failure ?? null;
    if (failure === null) return null;
    const output =
      row.triedParams.length > 0 ? withLog(failure.message, failure.output) : failure.output.trim();
    return { own: failure.message, output: tells ? output : null };
  }
  if (row.lastError === null || (!tells && row.lastError === `${step} exited with ${exit}`)) return null;
  if (!tells) return { own: row.lastError, output: null };
  const [output, ofUndo] = failedOutputs(apps, row);
  return { own: row.lastError, output: withLog(row.lastError, output), ofUndo };
}

/** The failed run is followed by its undo, and perhaps by some repairs of files. */
export const operationsLooked = 8;

/**
 * These steps run no command of the app, and the output of their operation is that of a command that
 * succeeded.
 */
const stepsWithoutOutput: readonly AppRow['failedStep'][] = [null, 'link', 'render', 'signal', 'restart'];

// g[impl report.failed-undo]
/** The output of the failed change, and that of its undo if that has failed too. */
export function failedOutputs(apps: AppStore, row: AppRow): readonly [string, string?] {
  if (row.failedStep !== 'undo') return [outputOf(apps, row, row.failedStep)];
  // The undo of a first change runs that change's commands without its files, so its error would mislead.
  const isTelling = row.hasGoodValues || row.definition.on_first_undo !== undefined;
  const ofChange = outputOf(apps, row, causeIn(row.phase)?.step ?? 'on_change');
  return [ofChange, isTelling ? outputOf(apps, row, 'undo') : ''];
}

/** Empty when the failure was that of no command. */
function outputOf(apps: AppStore, { definition, phase }: AppRow, failedStep: AppRow['failedStep']): string {
  if (stepsWithoutOutput.includes(failedStep)) return '';
  const kindOf = (word: string | null) => (word === 'undo' || word === 'prepare' ? word : 'change');
  const last = apps
    .operations(definition.name, operationsLooked + ('failures' in phase ? phase.failures : 0))
    .find(
      ({ state, reason }) =>
        (reason === 'prepare' ? state === 'failed' : state !== 'running') &&
        kindOf(reason) === kindOf(failedStep),
    );
  if (failedStep === 'confirm') return last?.checks?.findLast(({ passed }) => !passed)?.output ?? '';
  return last?.state === 'failed' ? (last.output ?? '') : '';
}
