/**
 * When the content that a site has put in place of a copy stays, and what the leader is told about such
 * content.
 */

import type { FileNotice } from '../../../node/protocol/index.ts';
import type { AppContent, CopyContent, FoundCopy, FoundFile } from '../../ports.ts';
import { hasSameBytes } from './contents.ts';
import { isAsListed } from './dropped-files.ts';
import type { TaskRun } from './task-run.ts';

// g[impl copies.edited]
/**
 * For a file that differs from `wanted`: whether the app only reports edits, and has placed this very copy
 * before.
 */
export function staysEdited(run: TaskRun, target: string, wanted: CopyContent): boolean {
  const placed = run.ledger.entryOf(target)?.copy;
  if (run.definition.on_drift !== 'report' || placed?.seal === undefined) return false;
  // Grove 0.6.0 did not list the rights.
  const { mode = wanted.mode, uid, gid } = placed.mode === undefined ? wanted : placed;
  const hasRights = mode === wanted.mode && uid === (wanted.uid ?? uid) && gid === (wanted.gid ?? gid);
  const stays = hasRights && isAsListed(run, target, wanted);
  if (stays) run.staying.set(target, 'edited');
  return stays;
}

// g[impl copies.set-aside]
/**
 * Returns a predicate: whether a file stays because it is too large to set aside. Each file that fits reduces
 * the room for later files. A change stores the content twice, because it also needs the blocks for its undo.
 */
export function sizeLimit(run: TaskRun, times: 1 | 2) {
  let promised = 0;
  return (target: string, found: FoundCopy | FoundFile | null, wanted: AppContent | null): boolean => {
    const content = found?.content;
    if (content === undefined || 'bytes' in content) return false;
    if (isAsListed(run, target, content) || (wanted !== null && hasSameBytes(content, wanted))) return false;
    const stays = !run.copies.canSetAside(content.size, promised + (times - 1) * content.size);
    if (stays) run.staying.set(target, 'too-large');
    else promised += times * content.size;
    return stays;
  };
}

// g[impl report.file-notices]
/** `lacksJournal`: an undo could not read the journal, and no change has followed. */
export function fileNoticesOf(run: TaskRun, lacksJournal = false): readonly FileNotice[] {
  const { app } = run;
  const about = (kind: FileNotice['kind'], paths: readonly string[] = []): FileNotice[] =>
    paths.slice(0, 1).map((path) => ({ app, kind, path, count: paths.length }));
  const staying = (kind: FileNotice['kind']) =>
    [...run.staying].flatMap(([target, why]) => (why === kind ? target : []));
  return [
    ...(lacksJournal ? [{ app, kind: 'no-journal', path: '', count: 0 } as const] : []),
    ...about('too-large', staying('too-large')),
    ...about('edited', staying('edited')),
    ...about('set-aside', run.mayCarry ? run.withNotes(() => run.copies.tidySetAside()) : []),
  ];
}
