/** The daemon's hook runner: child processes behind the port. */

import type { Clock } from '../../../node/ports/index.ts';
import type { Environment } from '../../../support/text/index.ts';
import type { HookHandler, HookRun, HookRunner } from '../../ports.ts';
import { proxySecrets, proxyVariables, scrubEnvironment, type Variables } from './hook-environment.ts';
import { memoryDirectoryDefault } from './hook-input-file.ts';
import { HookProcess } from './hook-process.ts';
import { killMarked, markOfRun, runVariable } from './leftover-processes.ts';
import { asItsUser } from './run-as-user.ts';
import { refuseRun } from './start-failure.ts';

export interface HookRunnerOptions {
  readonly clock: Clock;
  /** The node's own; only what is harmless of it reaches a command. */
  readonly environment: Environment;
  /**
   * Marks the runs of this node among those of other nodes on the machine: its fingerprint. Letters, digits
   * and hyphens.
   */
  readonly node: string;
  /** A file system in memory, where standard input may lie; anywhere else it is a socket. */
  readonly memoryDirectory?: string;
  /** What every command finds besides: how it reaches this node. */
  readonly added?: Variables;
}

export interface ProcessRunner extends HookRunner {
  /** Whether a current run started this process. */
  owns(pid: number): boolean;
}

export function createHookRunner(options: HookRunnerOptions): ProcessRunner {
  const { clock, environment, node, memoryDirectory = memoryDirectoryDefault, added = {} } = options;
  const scrubbed = { ...scrubEnvironment(environment), ...added };
  const proxy = proxyVariables(environment);
  const passwords = proxySecrets(proxy);
  const running = new Set<HookProcess>();
  let closed: (() => void)[] | null = null;

  const settle = (): void => {
    if (running.size === 0) for (const done of closed?.splice(0) ?? []) done();
  };

  return {
    run(run: HookRun, handler: HookHandler) {
      const mark = markOfRun(node, run.id);
      const seen = { ...scrubbed, ...(run.usesProxy && proxy), ...run.environment, [runVariable]: mark };
      const refused =
        closed === null
          ? refuseRun(run, seen)
          : ({ kind: 'shutting_down', message: 'the node is stopping' } as const);
      const launch = refused ?? asItsUser({ run, environment: seen });
      if ('kind' in launch) {
        const timer = clock.setTimeout(() => handler.cannotStart(launch), 0);
        return () => clock.clearTimeout(timer);
      }
      // A command without the proxy may still print a log or a file that has its password.
      const secrets = run.isVerbatim ? [] : [...run.secrets, ...passwords];
      const process: HookProcess = new HookProcess({ ...launch.run, secrets }, handler, {
        clock,
        environment: launch.environment,
        uid: launch.uid,
        memoryDirectory,
        mark,
        gone: () => {
          running.delete(process);
          settle();
        },
      });
      running.add(process);
      return () => process.cancel();
    },

    owns: (pid) => [...running].some((process) => process.pid === pid),

    stop(id) {
      for (const process of running) if (process.id === id) process.stop();
    },

    stopLeftover(id, done) {
      clock.setTimeout(() => done(killMarked(markOfRun(node, id))), 0);
    },

    close(done) {
      closed = [...(closed ?? []), done];
      for (const process of running) process.cancel();
      clock.setTimeout(settle, 0);
    },
  };
}
