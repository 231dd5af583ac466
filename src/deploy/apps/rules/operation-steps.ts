/** The steps of an operation on an app in order: files, commands, then signal or restart. */
import { httpProbeTimeoutMs } from './app-limits.ts';
import type {
  AppCommand,
  AppConfirm,
  AppDefinition,
  AppRender,
  AppRestart,
  AppSignal,
  HookReason,
} from './app-types.ts';

type OperationStep =
  | { readonly kind: 'render'; readonly render: AppRender }
  | { readonly kind: 'migrate'; readonly command: AppCommand }
  | { readonly kind: 'command'; readonly command: AppCommand }
  | { readonly kind: 'signal'; readonly signal: AppSignal }
  | { readonly kind: 'restart'; readonly restart: AppRestart };

/**
 * An installation renders the files, and runs `install` and `migrate`. A change renders them, runs `migrate`
 * and `on_change`, and then signals or restarts.
 */
export function operationSteps(
  definition: AppDefinition,
  operation: 'install' | 'on_change',
): readonly OperationStep[] {
  const steps: OperationStep[] = definition.render.map((render) => ({ kind: 'render', render }));
  const { install, migrate, on_change, signal, restart } = definition;
  if (operation === 'install' && install !== null) steps.push({ kind: 'command', command: install });
  if (migrate !== undefined) steps.push({ kind: 'migrate', command: migrate });
  if (operation === 'install') return steps;
  if (on_change !== null) steps.push({ kind: 'command', command: on_change });
  if (signal !== null) steps.push({ kind: 'signal', signal });
  if (restart !== null) steps.push({ kind: 'restart', restart });
  return steps;
}

/** The run `prepare` as a dry run lists it. */
export function prepareWords(definition: AppDefinition): readonly string[] {
  const { repositories = [], debconf, packages, prepare } = definition;
  return [
    ...repositories.map(({ url }) => `add the repository ${url}`),
    ...(debconf === undefined ? [] : ['debconf-set-selections']),
    ...(packages === undefined ? [] : [`apt-get install ${packages.join(' ')}`]),
    ...(prepare === undefined ? [] : [prepare.command.join(' ')]),
  ];
}

/**
 * The unit that is to run whenever the app is at rest, with its ending; null for none. Reloading and
 * `try-restart` start no unit that is stopped.
 */
export function runningUnit({ restart }: AppDefinition): string | null {
  if (restart === null || !['restart', 'reload-or-restart'].includes(restart.action)) return null;
  return fullUnitName(restart.unit);
}

export function fullUnitName(unit: string): string {
  return /\.[a-z]+$/.test(unit) ? unit : `${unit}.service`;
}

/** Whether systemd reads this file as a unit of the system, or as a drop-in of one. */
export function isUnitFile(target: string): boolean {
  return /\/systemd\/system\/([^/]+\.d\/[^/]+\.conf|[^/]+\.[a-z]+)$/.test(target);
}

/**
 * Whether the file is a service, or a unit that starts one. Stopping a mount or a slice would also stop other
 * services.
 */
export function isStoppableUnitFile(target: string): boolean {
  return isUnitFile(target) && /\.(service|socket|timer|path)$/.test(target);
}

export interface StepProgress {
  readonly reason: HookReason;
  /** The definition has files. */
  readonly anyRendered: boolean;
  /** This operation wrote at least one file. */
  readonly anyChanged: boolean;
  /** The operation before this one on the app, or the attempt before, failed or was cut short. */
  readonly isAfterFailure: boolean;
  /** The definition has `on_change`. */
  readonly hasCommand?: boolean;
  readonly omitsCommand?: boolean | undefined;
  /** `migrate` is due, and so is every step after it. */
  readonly migrates?: boolean | undefined;
}

/** Runs that are about files only: the command depends on nothing else that changed. */
const aboutFiles: readonly HookReason[] = ['template', 'drift'];

/**
 * Whether `step` has to run after the steps before it. When all files were unchanged, an operation about
 * files only omits the command. Signal and restart follow whenever the command has run, because it may have
 * installed another program. After a failed operation every step runs, because a file may have been written
 * without a signal; every step also runs when an operator asked for it.
 */
export function isStepDue(step: OperationStep, progress: StepProgress): boolean {
  const { reason, anyRendered, anyChanged, isAfterFailure, migrates = false } = progress;
  if (step.kind === 'migrate') return migrates;
  if (step.kind === 'command' && progress.omitsCommand === true) return false;
  if (step.kind === 'render' || anyChanged || isAfterFailure || migrates || reason === 'run') return true;
  const isCommandDue = !aboutFiles.includes(reason);
  if (step.kind === 'command') return isCommandDue;
  return !anyRendered || (isCommandDue && progress.hasCommand === true);
}

/**
 * The name under which an operation lists the health check among its checks. It is stored, and part of
 * answers.
 */
export const healthCheckName = 'health check';

export function hasHealthCheck(confirm: AppConfirm | null | undefined): boolean {
  return Boolean(confirm?.command ?? confirm?.http);
}

/** The time after which one health check has ended by itself. */
export function healthCheckTimeoutMs(confirm: AppConfirm | undefined): number {
  return (confirm?.http === undefined ? 0 : httpProbeTimeoutMs) + (confirm?.command?.timeout_ms ?? 0);
}

interface ListedRun {
  readonly kind: string;
  readonly state: string;
  readonly checks?: readonly { readonly name: string; readonly state: string }[];
}

/** The step at which a run has failed, or else its kind. The health check runs after the run has ended. */
export function shownStep({ kind, state, checks = [] }: ListedRun): string {
  const failed = checks.findLast((check) => check.state === 'failed' && check.name !== healthCheckName);
  return (state === 'failed' && failed?.name.split(' ')[0]) || kind;
}

/** What the outcome of a task has when no step of it has run. */
export const nothingRun = {
  isTouched: false,
  remarks: [],
  output: '',
  exitCode: null,
  signal: null,
} as const;
