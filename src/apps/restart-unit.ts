/** Puts a systemd unit in force: has systemd read the unit's files again, and restarts or reloads the unit. */
import type { ActionOutcome, HookEnd, HookRunner, ReloadRequest, RestartRequest } from '../ports/index.ts';
import { runSystemProgram } from './system-program.ts';
import { showCommand } from './unit-standing.ts';

/** As long as systemd gives its generators. */
const reloadTimeoutMs = 90_000;
/** Every systemd has this unit, so an answer about it shows that systemd runs. */
const unitOfSystemd = 'init.scope';
/** Nobody is there to type a password. */
const systemctl = ['systemctl', '--no-ask-password'];

// i[impl app.restart]
export function restartUnit(
  runner: HookRunner,
  { id, restart: { action, unit, timeout_ms } }: RestartRequest,
  done: (outcome: ActionOutcome<HookEnd>) => void,
): () => void {
  // What follows `--` is no option.
  const command = [...systemctl, action, '--', unit];
  return runSystemProgram(runner, { id, command, timeoutMs: timeout_ms }, done);
}

// i[impl app.daemon-reload]
/** Without this, a restart succeeds with the definition that systemd loaded earlier, and the new one first runs at the next boot. */
export function reloadUnits(
  runner: HookRunner,
  { id, unit }: ReloadRequest,
  done: (outcome: ActionOutcome<null>) => void,
): () => void {
  const run = (command: readonly string[], next: (outcome: ActionOutcome<HookEnd>) => void) =>
    runSystemProgram(runner, { id, command, timeoutMs: reloadTimeoutMs }, next);
  let cancel = run(showCommand(unit ?? unitOfSystemd, ['NeedDaemonReload']), (shown) => {
    if (!shown.ok && shown.failure.kind === 'timeout') return done(shown);
    const answer = shown.ok ? /^NeedDaemonReload=(yes|no)$/m.exec(shown.result.output)?.[1] : undefined;
    if (answer === undefined || (answer === 'no' && unit !== null)) return done({ ok: true, result: null });
    cancel = run([...systemctl, 'daemon-reload'], (end) => done(end.ok ? { ok: true, result: null } : end));
  });
  return () => cancel();
}
