/** Runs `seedling-ctl` in this process and captures its output. */

import { rmSync } from 'node:fs';
import { Readable } from 'node:stream';
import { runCtl } from '../../src/cli/index.ts';
import { quickDirectory } from '../support/quick-directory.ts';

export interface CtlRun {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CtlOptions {
  readonly stdin?: string | Readable;
  /** Absent: lines are not broken. */
  readonly columns?: number;
  /** Whether the streams are a terminal. */
  readonly terminal?: boolean;
  readonly env?: { readonly [name: string]: string };
  readonly signal?: AbortSignal;
  /** Called with everything on stdout so far, each time something is added. */
  readonly onStdout?: (text: string) => void;
  readonly onStderr?: (text: string) => void;
}

export async function ctl(argv: readonly string[], options: CtlOptions = {}): Promise<CtlRun> {
  let stdout = '';
  let stderr = '';
  const isTTY = options.terminal === true;
  const exitCode = await runCtl(argv, {
    stdout: {
      isTTY,
      write: (text) => {
        stdout += text;
        options.onStdout?.(stdout);
      },
    },
    stderr: {
      isTTY,
      write: (text) => {
        stderr += text;
        options.onStderr?.(stderr);
      },
    },
    stdin: Object.assign(
      options.stdin instanceof Readable
        ? options.stdin
        : (async function* () {
            if (typeof options.stdin === 'string') yield options.stdin;
          })(),
      { isTTY },
    ),
    env: options.env ?? {},
    columns: options.columns,
    ...(options.signal === undefined ? {} : { signal: options.signal }),
  });
  return { exitCode, stdout, stderr };
}

/** A directory that stands for the user's own, and how to remove it. */
export function temporaryDirectory(): { readonly path: string; remove(): void } {
  const path = quickDirectory('ctl-');
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}
