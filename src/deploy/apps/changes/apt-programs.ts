/** Runs apt, dpkg and debconf without a terminal, waits for their locks, and reads what they print. */

import { printable } from '../../../node/protocol/index.ts';
import type { HookEnd, HookRun } from '../../ports.ts';
import { type KnownPackage, packageLockWaitMsMax } from '../rules/index.ts';
import { problemOfCommand, type Steps, type TaskRun } from './task-run.ts';

export interface AptObstacle {
  /** `locked` passes by waiting, and `failed` perhaps with fresh lists. Neither helps against `final`. */
  readonly kind: 'locked' | 'failed' | 'final';
  readonly message: string;
  readonly end?: HookEnd;
}
export type AptAttempt = Steps<AptObstacle | null>;

/** For one program. apt resumes a download at the next try. */
const timeoutMs = 3_600_000;
const lockPauseSeconds = 3;
export const errorCharactersMax = 240;
const lockedPattern = /^(?:E: Could not get lock|(?:dpkg|debconf): .* locked by).*/m;

const environment = {
  LC_ALL: 'C.UTF-8',
  DEBIAN_FRONTEND: 'noninteractive',
  APT_LISTCHANGES_FRONTEND: 'none',
  UCF_FORCE_CONFFOLD: '1',
  // needrestart may otherwise restart any service, the node too.
  NEEDRESTART_MODE: 'l',
};
export const updateLists = ['apt-get', 'update', '-q', '-o', 'APT::Update::Error-Mode=any'];

/** apt's own time-out covers only one of the locks that unattended-upgrades takes. */
export function* whenUnlocked(run: TaskRun, steps: () => AptAttempt): AptAttempt {
  for (let waitedMs = 0; ; waitedMs += lockPauseSeconds * 1_000) {
    const obstacle = yield* steps();
    if (obstacle?.kind !== 'locked') return obstacle;
    if (waitedMs === 0) run.print(`waiting for a lock: ${obstacle.message}\n`);
    if (waitedMs >= packageLockWaitMsMax)
      return {
        kind: 'final',
        message: `still locked after ${waitedMs / 60_000} minutes: ${obstacle.message}`,
      };
    // As a program, the pause ends with the task like any other step.
    const paused = yield* askApt(run, ['sleep', String(lockPauseSeconds)]);
    if ('kind' in paused) return paused;
  }
}

export function* knownPackages(
  run: TaskRun,
  names: readonly string[],
): Steps<readonly KnownPackage[] | AptObstacle> {
  if (names.length === 0) return [];
  const native = yield* askApt(run, ['dpkg', '--print-architecture']);
  if ('kind' in native) return native;
  // dpkg-query exits with 1 when it does not know one of the names.
  const listed = yield* askApt(run, queryCommand(names), 1);
  if ('kind' in listed) return listed;
  return [...listed.output.matchAll(/^(\S+)\t(\S*)\t(\S*)\t(\S+) (\S+) (\S+)$/gm)].map(
    ([, name = '', architecture = '', version = '', selection, flag, state = '']) => ({
      names: [
        `${name}:${architecture}`,
        ...(['', 'all', native.output.trim()].includes(architecture) ? [name] : []),
      ],
      version,
      state: flag === 'reinstreq' ? 'half-installed' : state,
      isHeld: selection === 'hold',
    }),
  );
}

/** Prints a line for each of these packages that dpkg knows. */
export function queryCommand(names: readonly string[]): readonly string[] {
  const fields = ['Package', 'Architecture', 'Version', 'Status'].map((field) => `\${${field}}`);
  return ['dpkg-query', '-W', '-f', `${fields.join('\\t')}\\n`, ...names];
}

/** Uses `dpkg --audit`, because a list of all packages could exceed the limit on captured output. */
export function* unfinishedPackages(run: TaskRun): Steps<readonly string[] | AptObstacle> {
  const audit = yield* askApt(run, ['dpkg', '--audit'], 1);
  if ('kind' in audit) return audit;
  return [...new Set([...audit.output.matchAll(/^ ([a-z0-9]\S+)/gm)].map(([, name = '']) => name))];
}

/** Runs a program that changes nothing, and whose output is parsed. */
export function* askApt(
  run: TaskRun,
  command: readonly string[],
  exitCodeMax = 0,
): Steps<HookEnd | AptObstacle> {
  const end = yield* start(run, command, { isVerbatim: true });
  if ('kind' in end || (!end.timedOut && end.exitCode !== null && end.exitCode <= exitCodeMax)) return end;
  run.print(end.output);
  return obstacleOf(command, end) ?? end;
}

/** Runs a program whose output is for people. */
export function* act(run: TaskRun, command: readonly string[], input = ''): AptAttempt {
  const end = yield* start(run, command, { usesProxy: true, stdin: new TextEncoder().encode(input) });
  if ('kind' in end) return end;
  const obstacle = obstacleOf(command, end);
  if (obstacle?.kind !== 'locked') run.print(end.output);
  return obstacle;
}

function* start(
  run: TaskRun,
  command: readonly string[],
  options: Pick<Partial<HookRun>, 'isVerbatim' | 'usesProxy' | 'stdin'>,
): Steps<HookEnd | AptObstacle> {
  const end = yield* run.execute({ command, environment, timeoutMs, ...options });
  if (!('kind' in end)) return end;
  const lacksApt = `this machine has no apt (${command[0]} is missing): install the programs in \`prepare\` instead`;
  return { kind: 'final', message: end.kind === 'not_found' ? lacksApt : end.message };
}

function obstacleOf([program, verb]: readonly string[], end: HookEnd): AptObstacle | null {
  const problem = problemOfCommand(end, timeoutMs);
  if (problem === null) return null;
  const lineOf = (pattern: RegExp) => pattern.exec(end.output)?.[0].trim();
  const lock = lineOf(lockedPattern);
  if (lock !== undefined) return { kind: 'locked', message: printable(lock, errorCharactersMax) };
  // apt's own last line names neither the package whose script failed nor the dependency that it cannot meet.
  const error =
    lineOf(/^(?:dpkg: error.*[^:\n]| \S+ : (?:\w*Depends|Conflicts|Breaks): .*)/m) ?? lineOf(/^E: .*/m);
  const cause = error === undefined ? '' : `: ${printable(error, errorCharactersMax)}`;
  const kind = end.timedOut || end.exitCode === null ? 'final' : 'failed';
  return { kind, message: `${program} ${verb} ${problem}${cause}`, end };
}
