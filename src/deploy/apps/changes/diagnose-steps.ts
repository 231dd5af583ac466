/** An app's `diagnose`: its own command, or the facts that `diagnose: true` stands for. */

import { diagnoseTimeoutMsMax } from '../../../protocol/index.ts';
import type { DiagnoseRequest } from '../../ports.ts';
import { isCarriedPackage, readPackage } from '../rules/index.ts';
import { queryCommand } from './apt-programs.ts';
import { printJournal } from './service-journal.ts';
import { recordOf } from './source-store.ts';
import { type Ending, plainNews, type TaskRun } from './task-run.ts';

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
  const carried = packages.some(isCarriedPackage) ? (recordOf(run)?.packages ?? []) : [];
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
