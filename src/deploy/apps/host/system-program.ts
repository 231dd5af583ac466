/**
 * Runs a program of the system, such as `systemctl`, as a step of an app, and puts its failure into words.
 */

import type { ActionFailure, Done, HookEnd, HookRunner } from '../../ports.ts';
import { reportsDeniedRights } from '../rules/index.ts';
import { denied, failed } from './action-failure.ts';

interface SystemProgram {
  readonly id: string;
  readonly command: readonly string[];
  readonly timeoutMs: number;
  /** Stands for the command in a failure. Default: its words without the long options. */
  readonly name?: string;
}

/** `ok` when the program exited with 0. Returns a function that stops it. */
export function runSystemProgram(
  runner: HookRunner,
  { name, ...program }: SystemProgram,
  done: Done<HookEnd>,
): () => void {
  const words = name ?? program.command.filter((word) => !word.startsWith('--')).join(' ');
  const run = {
    ...program,
    environment: {},
    stdin: new Uint8Array(),
    workingDirectory: null,
    secrets: [],
    isVerbatim: true,
  };
  return runner.run(run, {
    started: () => undefined,
    cannotStart: ({ kind, message }) =>
      done(failed(kind === 'shutting_down' ? kind : 'cannot_start', message)),
    ended: (end) => {
      const failure = failureOf(end, program.timeoutMs);
      const fail = reportsDeniedRights(end.output) ? denied : failed;
      done(failure === null ? { ok: true, result: end } : fail(failure.kind, `${words} ${failure.message}`));
    },
  });
}

function failureOf(end: HookEnd, timeoutMs: number): ActionFailure | null {
  if (end.timedOut) return { kind: 'timeout', message: `took longer than ${timeoutMs} ms` };
  if (end.exitCode === 0) return null;
  const how =
    end.exitCode === null ? `was ended by ${end.signal ?? 'nothing'}` : `exited with ${end.exitCode}`;
  const said = end.output.trim().split('\n', 1)[0] ?? '';
  return { kind: 'exit', message: said === '' ? how : `${how}: ${said}` };
}
