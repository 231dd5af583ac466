/**
 * Starts a command of root as another user. Node's own `uid` option drops the user's further groups, and
 * `runuser` stays between the node and the command, so util-linux's `setpriv` does it. Each program on the
 * way replaces itself with the next, which leaves exit codes, signals and the time limit as for any command.
 */
import { findAccount } from '../../../support/files/index.ts';
import type { HookRun, HookStartFailure } from '../../ports.ts';
import type { Variables } from './hook-environment.ts';
import { missingPart } from './start-failure.ts';

interface Launch {
  readonly run: HookRun;
  readonly environment: Variables;
  /** The id of the command's `user`. */
  readonly uid?: number;
}

/** The user is looked up at each start, because `packages` or `prepare` may have just created it. */
export function asItsUser({ run, environment }: Launch): Launch | HookStartFailure {
  if (run.user === undefined) return { run, environment };
  const account = findAccount(run.user);
  if (account === null) {
    const message = `this machine has no user ${run.user}: create it in an earlier step, or name another one`;
    return { kind: 'other', message };
  }
  const { name, uid, gid, home } = account;
  if (uid === process.getuid?.()) return { run, environment };
  const becomeUser = ['setpriv', `--reuid=${name}`, `--regid=${gid}`, '--init-groups', '--'];
  // Root must not enter the directory: the user could swap it for a link to a place that only root can reach.
  const enter = ['/bin/sh', '-c', 'cd -P "$0" && exec "$@"', run.workingDirectory ?? '/'];
  const { TMPDIR: _ofRoot, ...shared } = environment;
  return (
    missingPart(run, environment.PATH) ?? {
      run: { ...run, command: [...becomeUser, ...enter, ...run.command], workingDirectory: null },
      environment: { ...shared, HOME: home, USER: name, LOGNAME: name },
      uid,
    }
  );
}
