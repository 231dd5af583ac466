/** The daemon's built-in actions behind the port. */
import { realpathSync } from 'node:fs';
import { basename, dirname, join, normalize } from 'node:path';
import type { ActionOutcome, AppActions, HookRunner, RenderRequest, RenderResult } from '../ports/index.ts';
import { deliver } from './action-failure.ts';
import type { KeptFiles } from './kept-files.ts';
import { ownUnits, restartsOneOf } from './own-restart.ts';
import { compareFile, draftFile, FileRenderer, stageFile } from './render-file.ts';
import { readFile } from './replace-file.ts';
import { reloadUnits, restartUnit } from './restart-unit.ts';
import { signalProcess } from './signal-process.ts';
import { runSystemProgram } from './system-program.ts';
import { activeUnitsDirectory, unitInvocation, unitStanding } from './unit-standing.ts';
import { watchFiles } from './watch-files.ts';

export interface AppActionsOptions {
  readonly runner: HookRunner;
  readonly kept: KeptFiles;
  /** Directories of programs, separated like in `PATH`. */
  readonly path?: string | undefined;
  /** Where systemd keeps its links to active units. */
  readonly activeUnits?: string;
  /** Where files lie while they are checked. Without it, the check of a file fails. */
  readonly candidates?: string;
}

export interface LocalActions extends AppActions {
  /** Drafts one file and puts it in place, without a check. */
  renderFile(request: RenderRequest, done: (outcome: ActionOutcome<RenderResult>) => void): () => void;
}

export function createAppActions({
  runner,
  kept,
  path = '',
  activeUnits = activeUnitsDirectory,
  candidates,
}: AppActionsOptions): LocalActions {
  const renderer = new FileRenderer(kept);
  const units = ownUnits();
  return {
    renderFile: (request, done) => deliver(() => renderer.render(request), done),
    draftFile: (request, done) => deliver(() => draftFile(request), done),
    readFile: (target, done) => deliver(() => readFile(target), done),
    stageFile: (request, done) => deliver(() => stageFile(candidates, request), done),
    putFile: (request, done) => deliver(() => renderer.put(request), done),
    compareFile: (request, done) => deliver(() => compareFile(request), done),
    watchFiles,
    placeOf,
    signalProcess: (signal, done) => deliver(() => signalProcess(signal), done),
    restartsNode: (command) => restartsOneOf(units, command, path),
    compareUnit: (request, done) => deliver(() => unitStanding(runner, activeUnits, request), done),
    unitInvocation: (request, done) => deliver(() => unitInvocation(runner, request), done),
    reloadUnits: (request, done) => reloadUnits(runner, request, done),
    // A program, because the system call cannot be given a time limit.
    flushDisks: (request, done) =>
      runSystemProgram(runner, { ...request, command: ['sync'] }, (end) =>
        done(end.ok ? { ok: true, result: null } : end),
      ),
    restartUnit: (request, done) => restartUnit(runner, request, done),
  };
}

function placeOf(target: string): string {
  try {
    return join(realpathSync.native(dirname(target)), basename(target));
  } catch {
    // The directory does not exist yet, so that no link can be followed.
    return normalize(target);
  }
}
