/** The daemon's built-in actions behind the port. */

import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import { orElse } from '../../../support/files/index.ts';
import type {
  AppActions,
  Done,
  HookEnd,
  HookRunner,
  ReloadRequest,
  RestartRequest,
  StopUnitsRequest,
} from '../../ports.ts';
import { deliver, failed, succeeded } from './action-failure.ts';
import { flushDisks } from './flush-disks.ts';
import { probeHttp } from './http-probe.ts';
import type { KeptFiles } from './kept-files.ts';
import { ownUnits, restartsOneOf } from './own-restart.ts';
import { compareFile, draftFile, FileRenderer, stageFile } from './render-file.ts';
import { ownFiles, readFile, type TargetFiles } from './replace-file.ts';
import { shareOf } from './shares.ts';
import { signalProcess } from './signal-process.ts';
import { runSystemProgram } from './system-program.ts';
import { activeUnitsDirectory, systemctlShow, unitInvocation, unitStanding } from './unit-standing.ts';
import { watchFiles } from './watch-files.ts';

export interface AppActionsOptions {
  readonly runner: HookRunner;
  readonly kept: KeptFiles;
  /** Directories of programs, separated like in `PATH`. */
  readonly path?: string | undefined;
  /** Where systemd keeps its links to active units. */
  readonly activeUnits?: string;
  /** Where systemd looks for unit files. */
  readonly unitDirectories?: readonly string[];
  /** Where files lie while they are checked. Without it, the check of a file fails. */
  readonly candidates?: string;
  /** Asked at each use of a target. Default: with the rights of this process. */
  readonly filesAt?: ((target: string) => TargetFiles) | undefined;
  /**
   * For system apps: why somebody other than root, this process's user and `user` can change one of the
   * paths.
   */
  readonly untrustedPath?: (paths: readonly string[], user?: string) => string | null;
}

export function createAppActions({
  runner,
  kept,
  path = '',
  activeUnits = activeUnitsDirectory,
  unitDirectories = systemUnitDirectories,
  candidates,
  filesAt = () => ownFiles,
  untrustedPath = () => null,
}: AppActionsOptions): AppActions {
  const renderer = new FileRenderer(kept, filesAt);
  const units = ownUnits();
  return {
    draftFile: (request, done) => deliver(() => draftFile(request, filesAt(request.render.target)), done),
    readFile: (target, done) => deliver(() => readFile(target, filesAt(target)), done),
    stageFile: (request, done) => deliver(() => stageFile(candidates, request), done),
    putFile: (request, done) => deliver(() => renderer.put(request), done),
    compareFile: (request, done) => deliver(() => compareFile(request, filesAt(request.render.target)), done),
    watchFiles,
    placeOf,
    probeHttp,
    signalProcess(signal, done) {
      const unsafe = signal.process_name === null ? untrustedPath([signal.pid_file]) : null;
      return deliver(async () => (unsafe === null ? signalProcess(signal) : failed('file', unsafe)), done);
    },
    restartsNode: (command) => restartsOneOf(units, command, path),
    compareUnit: (request, done) => deliver(() => unitStanding(runner, activeUnits, request), done),
    unitInvocation: (request, done) => deliver(() => unitInvocation(runner, request), done),
    reloadUnits: (request, done) => reloadUnits(runner, request, done),
    flushDisks: (request, done) => flushDisks(runner, request, done),
    stopUnits: (request, done) => stopUnits(runner, unitDirectories, request, done),
    restartUnit: (request, done) => restartUnit(runner, request, done),
  };
}

function placeOf(target: string): string {
  const directory = dirname(target);
  const real = orElse(() => shareOf(directory)?.path ?? realpathSync.native(directory), null);
  // If the directory does not exist yet, no link can be followed.
  return real === null ? normalize(target) : join(real, basename(target));
}

/** As long as systemd gives its generators. */
const reloadTimeoutMs = 90_000;
/**
 * Longer than systemd takes by default to give up on `ExecStop`, SIGTERM and SIGKILL, one after the other.
 */
const stopTimeoutMs = 600_000;
const systemUnitDirectories = [
  ...['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'].map((prefix) => `${prefix}/systemd/system`),
  '/run/systemd/generator',
  '/run/systemd/generator.late',
];
/** Every systemd has this unit, so an answer about it shows that systemd runs. */
const unitOfSystemd = 'init.scope';
/** Nobody is there to type a password. */
const systemctl = ['systemctl', '--no-ask-password'];

/**
 * Puts a systemd unit in force: has systemd read the unit's files again, and restarts or reloads the unit.
 */
export function restartUnit(
  runner: HookRunner,
  { id, restart: { action, unit, timeout_ms } }: RestartRequest,
  done: Done<HookEnd>,
): () => void {
  // What follows `--` is no option.
  const command = [...systemctl, action, '--', unit];
  return runSystemProgram(runner, { id, command, timeoutMs: timeout_ms }, done);
}

/**
 * Without this, a restart succeeds with the definition that systemd loaded earlier, and the new one first
 * runs at the next boot.
 */
function reloadUnits(runner: HookRunner, { id, unit }: ReloadRequest, done: Done<null>): () => void {
  const run = (command: readonly string[], next: Done<HookEnd>) =>
    runSystemProgram(runner, { id, command, timeoutMs: reloadTimeoutMs }, next);
  let cancel = run(systemctlShow(unit ?? unitOfSystemd, ['NeedDaemonReload']), (shown) => {
    if (!shown.ok && shown.failure.kind === 'timeout') return done(shown);
    const answer = shown.ok ? /^NeedDaemonReload=(yes|no)$/m.exec(shown.result.output)?.[1] : undefined;
    if (answer === undefined || (answer === 'no' && unit !== null)) return done(succeeded);
    cancel = run([...systemctl, 'daemon-reload'], (end) => done(end.ok ? succeeded : end));
  });
  return () => cancel();
}

/** After a reload without its file a unit stays active, and systemd has forgotten its `ExecStop`. */
function stopUnits(
  runner: HookRunner,
  directories: readonly string[],
  { id, files }: StopUnitsRequest,
  done: Done<readonly string[]>,
): () => void {
  const deleted = files.map(placeOf);
  const stays = (path: string) => existsSync(path) && !deleted.includes(realpathSync.native(path));
  const units = files
    .filter((file) => existsSync(file))
    .map((file) => basename(file))
    // A file that only overrode a package's unit, such as ssh.service, leaves that service running.
    .filter((name) => !directories.some((directory) => stays(join(directory, name))))
    // A template stands for all its instances.
    .map((name) => name.replace('@.', '@*.'));
  const [first, ...others] = units;
  if (first === undefined) return deliver(async () => ({ ok: true, result: units }), done);
  const run = (command: readonly string[], next: Done<HookEnd>) =>
    runSystemProgram(runner, { id, command, timeoutMs: stopTimeoutMs }, next);
  let cancel = run([...systemctlShow(first, ['ActiveState']), ...others], (shown) => {
    if (!shown.ok && shown.failure.kind === 'timeout') return done(shown);
    const isAnyActive = shown.ok && /^ActiveState=(?!inactive|failed)/m.test(shown.result.output);
    if (!isAnyActive) return done({ ok: true, result: [] });
    cancel = run([...systemctl, 'stop', '--', ...units], (end) =>
      done(end.ok ? { ok: true, result: units } : end),
    );
  });
  return () => cancel();
}
