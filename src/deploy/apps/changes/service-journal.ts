/**
 * What a service has logged since a change restarted it. The unit's journal also has the lines of the replaced process, which serves
 * customers until it has stopped. systemd marks each line with the id of the start that it belongs to, so the change notes the id that
 * it replaces. No line with that id is ever printed, and without a note nothing is.
 *
 * That filter is a best effort, because journald gives a line the id that the unit has when journald reads the line. On a busy machine,
 * the last line of the replaced process gets the new id. So the lines of the replaced main process are also dropped by its process id.
 */

import { diagnoseTimeoutMsMax } from '../../../protocol/index.ts';
import type { DiagnoseRequest } from '../../ports.ts';
import type { Steps, TaskRun } from './task-run.ts';

/** Of the service's own lines, and of those that systemd writes about the service. */
const idFields = ['_SYSTEMD_INVOCATION_ID', 'INVOCATION_ID'];

// g[impl report.service-log]
export function* printJournal(run: TaskRun, request: DiagnoseRequest): Steps<null> {
  const { sinceMs, untilMs, replacedId, replacedPid } = request;
  const { restart } = run.definition;
  if (restart === null || sinceMs === undefined || untilMs === undefined || replacedId === undefined)
    return null;
  // No `-n`, because one stack can have hundreds of lines.
  const times = ['-b', `--since=@${sinceMs / 1_000}`, `--until=@${untilMs / 1_000}`];
  const format = ['-a', '-o', 'json', `--output-fields=MESSAGE,_PID,${idFields.join()}`];
  const end = yield* run.execute({
    command: ['journalctl', '--no-pager', ...format, '-u', restart.unit, ...times],
    timeoutMs: diagnoseTimeoutMsMax,
    mapLine: (line) => messageOf(line, replacedId, replacedPid),
  });
  if ('output' in end) run.print(end.output);
  return null;
}

/** A line without an id stays: journald finds none for a program that has died at once. */
function messageOf(line: string, replacedId: string, replacedPid: string | undefined): string {
  try {
    const entry = JSON.parse(line);
    if (replacedId !== '' && idFields.flatMap((field) => entry[field]).includes(replacedId)) return '';
    if (replacedPid !== undefined && entry._PID === replacedPid) return '';
    // A message with colours or invalid UTF-8 comes as a list of bytes.
    const message = entry.MESSAGE ?? '';
    return `${Array.isArray(message) ? new TextDecoder().decode(Uint8Array.from(message)) : message}\n`;
  } catch {
    // A line that is no entry could be a piece of any process's entry.
    return '';
  }
}
