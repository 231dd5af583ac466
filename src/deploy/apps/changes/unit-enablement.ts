/**
 * `restart.enable`: makes a unit start at boot, and takes that back in an undo.
 *
 * The unit may have been there long before the app, as a site's sshd is. So a change first notes in its
 * journal how it found the unit, and an undo changes only what differs from that note. A state that cannot be
 * read is never guessed.
 */

import { printable } from '../../../node/protocol/index.ts';
import type { ChangeFailure, EarlierUnit } from '../../ports.ts';
import { fullUnitName } from '../rules/index.ts';
import type { Ending, Steps, TaskRun } from './task-run.ts';

type Enablement = Steps<{ readonly name: string; readonly enablement: string } | ChangeFailure>;

/** Enough for a stop that systemd has to force. */
const timeoutMs = 600_000;
const answerCharactersMax = 300;
/**
 * Units without an `[Install]` section of their own. `is-enabled` exits with 0 for them, and for
 * `enabled-runtime`.
 */
const notInstallable = ['static', 'generated', 'transient'];

/** Null for an app without `enable`. */
export function* findUnit(run: TaskRun): Steps<EarlierUnit | ChangeFailure | null> {
  const unit = unitToEnable(run);
  if (unit === null) return null;
  const found = yield* enablementOf(run, unit);
  if ('step' in found) return found;
  const state = yield* stateOf(run, unit);
  if (typeof state !== 'string') return state;
  return { unit, enablement: found.enablement, wasRunning: state !== 'inactive' && state !== 'failed' };
}

function unitToEnable({ definition: { restart } }: TaskRun): string | null {
  return restart?.enable ? fullUnitName(restart.unit) : null;
}

export function needsEnabling({ enablement }: Pick<EarlierUnit, 'enablement'>): boolean {
  return enablement !== 'enabled' && !notInstallable.includes(enablement);
}

export function* enableUnit(run: TaskRun): Ending {
  const unit = unitToEnable(run);
  if (unit === null || run.restoredUnits.has(unit)) return null;
  const found = yield* enablementOf(run, unit);
  if ('step' in found) return found;
  if (notInstallable.includes(found.enablement))
    run.remarks.push(
      `${unit} is ${found.enablement} and cannot be enabled: to start it at boot, give it an [Install] section with WantedBy=`,
    );
  if (!needsEnabling(found)) return null;
  run.touch();
  return (
    (yield* setEnablement(run, 'enable', found.name)) ?? (yield* run.flush('restart', 'systemctl enable'))
  );
}

/**
 * Call it while the units still have their files. `keptUnit` is not stopped. A failure must not block the
 * undo of the files.
 */
export function* restoreUnits(
  run: TaskRun,
  units: readonly EarlierUnit[],
  keptUnit: string | null,
): Steps<void> {
  for (const earlier of units) {
    const { unit, wasRunning } = earlier;
    const staysStopped = !wasRunning && unit !== keptUnit;
    run.restoredUnits.set(unit, { staysStopped });
    const unstopped = staysStopped ? yield* systemctl(run, 'stop', unit) : null;
    const unrestored = yield* restoreEnablement(run, earlier);
    for (const failure of [unstopped, unrestored]) run.remark(failure);
  }
}

function* restoreEnablement(run: TaskRun, { unit, enablement }: EarlierUnit): Ending {
  // `disable` would also disable those units of `Also=` that the site had enabled.
  if (enablement === 'indirect') return null;
  const found = yield* enablementOf(run, unit);
  if ('step' in found) return found;
  if ((found.enablement === 'enabled') === (enablement === 'enabled')) return null;
  // `disable` also deletes the link to a unit file that lies outside systemd's directories.
  const linked =
    enablement === 'linked'
      ? yield* answerOf(run, ['realpath', `/etc/systemd/system/${found.name}`], /^\/.*/)
      : undefined;
  if (typeof linked === 'object') return linked;
  const verb = enablement === 'enabled' ? 'enable' : 'disable';
  return (
    (yield* setEnablement(run, verb, found.name)) ??
    (linked === undefined ? null : yield* systemctl(run, 'link', linked)) ??
    (yield* run.flush('restart', `systemctl ${verb}`))
  );
}

/**
 * Debian 13's systemd can forget the process of a running unit whose alias comes into being, as sshd.service
 * does for ssh.service. That process would keep its port and its old configuration through every restart, so
 * it is replaced.
 */
function* setEnablement(run: TaskRun, verb: 'enable' | 'disable', unit: string): Ending {
  const pid = yield* mainProcessOf(run, unit);
  const failure = yield* systemctl(run, verb, unit);
  if (failure !== null || !pid || (yield* stateOf(run, unit)) !== 'inactive') return failure;
  run.remarks.push(
    `systemd lost the process of ${unit} during systemctl ${verb}, so the unit is started anew`,
  );
  const end = ['start-stop-daemon', '--stop', '--oknodo', '--retry=30', '--ppid=1', `--pid=${pid}`];
  return (yield* perform(run, end)) ?? (yield* systemctl(run, 'start', unit));
}

function stateOf(run: TaskRun, unit: string): Steps<string | ChangeFailure> {
  return answerOf(run, ['systemctl', 'is-active', '--', unit], /^[a-z-]+$/m);
}

/** 0 for a service that does not run. Null when systemd does not say, as for a timer. */
function* mainProcessOf(run: TaskRun, unit: string): Steps<number | null> {
  const command = ['systemctl', 'show', '--property=MainPID', '--', unit];
  const pid = yield* answerOf(run, command, /(?<=^MainPID=)\d+/m);
  return typeof pid === 'string' ? Number(pid) : null;
}

/** `name` differs from `unit` for an alias such as sshd.service, which systemd refuses to enable. */
function* enablementOf(run: TaskRun, unit: string, followsOthers = true): Enablement {
  // Debian 12's systemd has no word for a missing unit.
  const pattern = /^(?:[a-z-]+|Failed to get unit file state .*: No such file or directory)$/m;
  const word = yield* answerOf(run, ['systemctl', 'is-enabled', '--', unit], pattern);
  if (typeof word !== 'string') return word;
  if (word === 'indirect' && followsOthers) return yield* enablementThroughAlso(run, unit);
  if (word !== 'alias' || !followsOthers)
    return { name: unit, enablement: word.includes(' ') ? 'not-found' : word };
  const name = yield* answerOf(run, ['systemctl', 'show', '--property=Id', '--', unit], /(?<=^Id=)\S+/m);
  return typeof name === 'string' ? yield* enablementOf(run, name, false) : name;
}

/**
 * systemd calls a unit whose `[Install]` section has only `Also=` indirect, both before and after `enable`.
 * So the named units decide. The word stays `indirect` when they disagree.
 */
function* enablementThroughAlso(run: TaskRun, unit: string): Enablement {
  const text = yield* answerOf(run, ['systemctl', 'cat', '--', unit], /.*/s);
  if (typeof text !== 'string') return text;
  const alsoLines = text.match(/(?<=^Also *=).*/gm) ?? [];
  const words = new Set<string>();
  for (const named of alsoLines.join(' ').match(/\S+/g) ?? []) {
    const found = yield* enablementOf(run, named, false);
    // A name with a specifier such as %i cannot be looked up.
    words.add('step' in found ? 'indirect' : found.enablement);
  }
  if (words.size > 1) words.delete('static');
  const [agreed = 'indirect'] = words.size === 1 ? words : [];
  return { name: unit, enablement: agreed };
}

/** The part of a program's output that matches, whatever its exit code is. */
function* answerOf(run: TaskRun, command: readonly string[], pattern: RegExp): Steps<string | ChangeFailure> {
  const end = yield* run.execute({ command, environment: { LC_ALL: 'C' }, timeoutMs, isVerbatim: true });
  if ('kind' in end) return failureOf(command, end.message);
  return pattern.exec(end.output)?.[0] ?? failureOf(command, end.output);
}

function systemctl(run: TaskRun, verb: string, unit: string): Ending {
  return perform(run, ['systemctl', '--no-ask-password', verb, '--', unit]);
}

function* perform(run: TaskRun, command: readonly string[]): Ending {
  const end = yield* run.execute({ command, timeoutMs });
  if ('kind' in end) return failureOf(command, end.message);
  run.print(end.output);
  return end.exitCode === 0 ? null : failureOf(command, end.output);
}

function failureOf(command: readonly string[], output: string): ChangeFailure {
  const words = command.filter((word) => !word.startsWith('--')).join(' ');
  const cause = printable(output.trim().split('\n').at(-1) || 'no answer', answerCharactersMax);
  return { step: 'restart', message: `${words} failed: ${cause}` };
}
