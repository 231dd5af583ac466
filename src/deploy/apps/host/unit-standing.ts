/** Whether the systemd unit of an app runs, and whether it was started again. */
import { access, constants, lstat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ActionOutcome, HookEnd, HookRunner, UnitRequest, UnitRunState } from '../../ports.ts';
import { runSystemProgram } from './system-program.ts';

/** systemd keeps a link here for each unit that is active, so that looking at one costs no process. */
export const activeUnitsDirectory = '/run/systemd/units';
const showTimeoutMs = 10_000;

/** systemd is asked only where a unit that ran has no link any more. */
export async function unitStanding(
  runner: HookRunner,
  directory: string,
  request: UnitRequest,
): Promise<ActionOutcome<UnitRunState>> {
  const link = await lstat(join(directory, `invocation:${request.unit}`)).catch(() => null);
  if (link !== null) return { ok: true, result: 'runs' };
  const isKnown = await access(directory, constants.R_OK).then(
    () => request.wasRunning,
    () => false,
  );
  return { ok: true, result: isKnown && (await isStopped(runner, request)) ? 'stopped' : 'unknown' };
}

/**
 * A unit of type oneshot is inactive once it has done its work; one that starts or stops just now will be
 * another in a moment.
 */
async function isStopped(runner: HookRunner, request: UnitRequest): Promise<boolean> {
  const lines = await show(runner, request, ['Type', 'ActiveState']);
  const isInactive = lines.includes('ActiveState=inactive') || lines.includes('ActiveState=failed');
  return isInactive && !lines.includes('Type=oneshot');
}

/**
 * systemd gives each start of a unit a new id. A timer may start a unit of type oneshot at any time, which is
 * no restart.
 */
export async function unitInvocation(
  runner: HookRunner,
  request: Pick<UnitRequest, 'id' | 'unit'>,
): Promise<ActionOutcome<string | null>> {
  const lines = await show(runner, request, ['Type', 'InvocationID']);
  const invocation = lines.find((line) => /^InvocationID=./.test(line)) ?? null;
  return { ok: true, result: lines.includes('Type=oneshot') ? null : invocation };
}

/** Lines of the form `PROPERTY=value`; none of them on a machine without systemd. */
async function show(
  runner: HookRunner,
  { id, unit }: Pick<UnitRequest, 'id' | 'unit'>,
  properties: readonly string[],
): Promise<readonly string[]> {
  const program = { id, command: systemctlShow(unit, properties), timeoutMs: showTimeoutMs };
  const shown = await new Promise<ActionOutcome<HookEnd>>((resolve) =>
    runSystemProgram(runner, program, resolve),
  );
  return shown.ok ? shown.result.output.split('\n') : [];
}

export function systemctlShow(unit: string, properties: readonly string[]): readonly string[] {
  return ['systemctl', 'show', ...properties.map((name) => `--property=${name}`), '--', unit];
}
