/** What the command line does with the node's service, and what `doctor` says of it. */
import { spawnSync } from 'node:child_process';
import { bad, type DoctorFinding, good } from './doctor/finding.ts';
import { CtlError, exitCodes } from './exit.ts';

const unit = 'seedlingd';

/** Also while it starts, or waits to be started again. */
export function isServiceRunning(): boolean {
  return !['inactive', 'failed'].includes(systemctl('is-active', unit).said);
}

/** Returns when the node has stopped, or answers. */
export function commandService(action: 'start' | 'stop'): void {
  const { ok, said } = systemctl(action, unit);
  if (ok) return;
  const message = `\`systemctl ${action} ${unit}\` failed, and \`journalctl -u ${unit}\` may say why: ${said}`;
  throw new CtlError(exitCodes.refused, 'failed', message);
}

export function serviceFindings(): readonly DoctorFinding[] {
  const state = systemctl('is-active', unit).said;
  if (state !== 'active' && state !== 'reloading') {
    const next = `read \`journalctl -u ${unit} -e\`, then run \`systemctl restart ${unit}\``;
    return [bad('service', `${unit} is ${state}`, next)];
  }
  const findings: DoctorFinding[] = [];
  if (!systemctl('is-enabled', unit).ok)
    findings.push(
      bad('service', `${unit} does not start with the machine`, `run \`systemctl enable ${unit}\``),
    );
  const helper = 'seedling-helper.socket';
  const wantsHelper = systemctl('show', '--value', '--property=Wants', unit).said.includes(helper);
  if (wantsHelper && !systemctl('is-active', helper).ok)
    findings.push(bad('service', 'system apps have no helper', `run \`systemctl restart ${helper}\``));
  return findings.length > 0
    ? findings
    : [good('service', `${unit} runs, and \`journalctl -u ${unit}\` has its log`)];
}

/** Adds the command to advice that only says to start or stop the node. */
export function withServiceCommand(finding: DoctorFinding): DoctorFinding {
  if (finding.node === undefined) return finding;
  return { ...finding, next: `${finding.next} (systemctl ${finding.node} ${unit})` };
}

function systemctl(...words: readonly string[]): { readonly ok: boolean; readonly said: string } {
  const { status, stdout, stderr, error } = spawnSync('systemctl', ['--no-ask-password', ...words], {
    encoding: 'utf8',
  });
  return { ok: status === 0, said: error?.message ?? (stdout.trim() || stderr.trim()) };
}
