/**
 * Reads and writes an app's `PackageNote`. The note is separate from the journal, which starts only when a
 * change writes its first file.
 */
import type { ChangeFailure, PackageChange, PackageNote } from '../../ports.ts';
import { failureOfStep, type TaskRun } from './task-run.ts';

export function readNote(run: TaskRun, app = run.app): PackageNote {
  if (run.definition.user === undefined) return {};
  const note = run.parts.packageNotes?.read(app);
  if (note?.ok === false) run.remarks.push(note.failure.message);
  return note?.ok ? note.result : {};
}

export function amendNote(run: TaskRun, fields: PackageNote, app = run.app): ChangeFailure | null {
  const written = run.parts.packageNotes?.write(app, { ...readNote(run, app), ...fields });
  return written === undefined ? null : failureOfStep('prepare', written);
}

/** Returns the note's unconfirmed change, or a new empty change. */
export function openChange(run: TaskRun): PackageChange {
  const { change, sourceList } = readNote(run);
  return change ?? { earlier: [], earlierSourceList: sourceList };
}
