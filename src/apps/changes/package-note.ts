/** Reads and writes an app's `PackageNote`. It stands beside the journal, whose entries begin only with the first file of a change. */
import type { ChangeFailure, PackageChange, PackageNote } from '../../ports/index.ts';
import { failureOf, type TaskRun } from './task-run.ts';

export function readNote(run: TaskRun): PackageNote {
  if (run.definition.user === undefined) return {};
  const note = run.parts.packageNotes?.read(run.app);
  if (note?.ok === false) run.remarks.push(note.failure.message);
  return note?.ok ? note.result : {};
}

export function amendNote(run: TaskRun, fields: PackageNote): ChangeFailure | null {
  const written = run.parts.packageNotes?.write(run.app, { ...readNote(run), ...fields });
  return written === undefined ? null : failureOf('prepare', written);
}

/** The unconfirmed change, or else one that begins now. */
export function openChange(run: TaskRun): PackageChange {
  const { change, sourceList } = readNote(run);
  return change ?? { earlier: [], earlierSourceList: sourceList };
}
