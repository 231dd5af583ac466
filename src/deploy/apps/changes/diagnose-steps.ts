/** An app's `diagnose`: its own command, or the facts that `diagnose: true` stands for. */

import { diagnoseTimeoutMsMax } from '../../../node/protocol/index.ts';
import type { DiagnoseRequest } from '../../ports.ts';
import { isCarriedPackage, readPackage } from '../rules/index.ts';
import { queryCommand } from './apt-programs.ts';
import { recordOfCopies } from './source-store.ts';
import { type Ending, plainNews, type Steps, type TaskRun } from './task-run.ts';

const journalLines = 200;

// g[impl diagnose.command]
export function* diagnose(run: TaskRun, request: DiagnoseRequest): Ending {
  const { definition, values, sinceMs } = request;
  const command = definition.diagnose;
  if (command === undefined) return { step: 'check', message: 'the installed definition has no diagnose' };
  if (command === true) return yield* sinceMs === undefined ? printFacts(run) : printJournal(run, request);
  const news = plainNews(run, 'diagnose', 'operator', values);
  const timeout_ms = Math.min(command.timeout_ms, diagnoseTimeoutMsMax);
  return yield* run.command('check', { ...command, timeout_ms }, news, 'diagnose');
}

/** A stopped unit or a missing program is a finding, and no failure of the diagnosis. */
function* printFacts(run: TaskRun): Ending {
  const sections = Object.entries(sectionsOf(run));
  const timeoutMs = Math.floor(diagnoseTimeoutMsMax / sections.length);
  for (const [title, command] of sections) {
    const end = yield* run.execute({ command, timeoutMs });
    run.print(`== ${title}\n${'kind' in end ? end.message : end.output.trimEnd()}\n`);
    if ('timedOut' in end && end.timedOut)
      run.print(`${command[0]} took longer than ${timeoutMs / 1_000} s\n`);
  }
  run.noteExit({ exitCode: 0, signal: null });
  return run.stopped('check');
}

/** The journal comes first, because a long diagnosis loses its beginning. */
function sectionsOf(run: TaskRun): { readonly [title: string]: readonly string[] } {
  const { restart, packages = [] } = run.definition;
  const carried = packages.some(isCarriedPackage) ? (recordOfCopies(run)?.packages ?? []) : [];
  const names = [...packages.filter((entry) => !isCarriedPackage(entry)).map(readPackage), ...carried].map(
    ({ name }) => name,
  );
  return {
    ...(restart && {
      journal: ['journalctl', '--no-pager', '-a', '-n', String(journalLines), '-u', restart.unit],
      // A shortened line could end within a secret, which would then not be recognised.
      unit: ['systemctl', 'status', '--no-pager', '--full', '--lines=0', '--', restart.unit],
    }),
    ...(names.length > 0 && { packages: queryCommand(names) }),
    // Only local disks: a share whose server is gone would hang.
    'free disk': ['df', '-h', '-l'],
  };
}

/** Of the service's own lines, and of those that systemd writes about the service. */
const idFields = ['_SYSTEMD_INVOCATION_ID', 'INVOCATION_ID'];

// g[impl report.service-log]
/**
 * What a service has logged since a change restarted it. The unit's journal also has the lines of the
 * replaced process, which serves customers until it has stopped. systemd marks each line with the id of the
 * start that it belongs to, so the change notes the id that it replaces. No line with that id is ever
 * printed, and without a note nothing is.
 *
 * That filter is a best effort, because journald gives a line the id that the unit has when journald reads
 * the line. On a busy machine, the last line of the replaced process gets the new id. So the lines of the
 * replaced main process are also dropped by its process id.
 */
function* printJournal(run: TaskRun, request: DiagnoseRequest): Steps<null> {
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
