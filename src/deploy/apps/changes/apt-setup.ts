/**
 * What comes before an app's packages: `repositories` and `debconf`.
 *
 * One bad source stops apt for the whole machine. So all repositories of an app are one file, with their keys inside, and a new text stays
 * only if apt can use it. The app's note has the last such text, so an untested text is recognised after a power cut.
 */
import type { ChangeFailure } from '../../ports.ts';
import { sourceListText } from '../rules/index.ts';
import { act, ask, updateLists, whenUnlocked } from './apt-programs.ts';
import { amendNote, openChange, readNote } from './package-note.ts';
import { keepAptWorking, listPath, type Problem, putList, resolveConflicts } from './source-lists.ts';
import type { Ending, Steps, TaskRun } from './task-run.ts';

/** `isChange`: an undo may have to bring the earlier list back. */
export function* addRepositories(run: TaskRun, isChange: boolean): Ending {
  const text = yield* wantedList(run);
  if (typeof text === 'object') return failed('repositories', text);
  const accepted = readNote(run).sourceList;
  if (text === accepted) return yield* restoreSourceList(run, text);
  const path = yield* listPath(run);
  if (typeof path === 'object') return failed('repositories', path);
  // An empty text makes a later task delete the file, should this one be cut short.
  const begun = {
    sourceList: accepted ?? '',
    isRemoved: false,
    ...(isChange && { change: openChange(run) }),
  };
  const problem =
    amendNote(run, begun) ??
    (yield* putList(run, path, text)) ??
    (text === undefined ? null : yield* tryList(run, path));
  if (problem === null) return amendNote(run, { sourceList: text });
  const stuck = yield* putList(run, path, accepted);
  const end = stuck === null ? 'The new source was taken back' : stuck.message;
  return failed('repositories', { message: `${problem.message.replace(/\.$/, '')}. ${end}` });
}

/** Brings back a text that apt has accepted before. Undefined deletes the list. */
export function* restoreSourceList(run: TaskRun, text: string | undefined): Ending {
  if (text === undefined && readNote(run).sourceList === undefined) return null;
  const path = yield* listPath(run);
  const problem = typeof path === 'object' ? path : yield* putList(run, path, text);
  const { sourceList, isRemoved } = readNote(run);
  const isNoted = sourceList === text && isRemoved !== true;
  const failure =
    failed('repositories', problem) ??
    (isNoted ? null : amendNote(run, { sourceList: text, isRemoved: false }));
  yield* keepAptWorking(run);
  return failure;
}

export function* answerDebconf(run: TaskRun): Ending {
  const { debconf } = run.definition;
  if (debconf === undefined) return null;
  const input = `${debconf.join('\n')}\n`;
  return failed('debconf', yield* whenUnlocked(run, () => act(run, ['debconf-set-selections', '-'], input)));
}

function* wantedList(run: TaskRun): Steps<string | undefined | Problem> {
  const { repositories } = run.definition;
  if (repositories === undefined) return undefined;
  const asked = yield* ask(run, ['/bin/sh', '-c', '. /etc/os-release; printf %s "$VERSION_CODENAME"']);
  if ('kind' in asked) return asked;
  return asked.output === '' && repositories.some(({ suite }) => suite === undefined)
    ? { message: '/etc/os-release has no VERSION_CODENAME: write `suite`' }
    : sourceListText(run.app, repositories, asked.output);
}

/** apt reads the list together with the machine's own, and fetches from it alone: another source that is down must not fail this one. */
function* tryList(run: TaskRun, path: string): Steps<Problem | null> {
  const unread = yield* resolveConflicts(run);
  if (unread !== null) return unread;
  const alone = [`Dir::Etc::sourcelist=${path}`, 'Dir::Etc::sourceparts=-', 'APT::Get::List-Cleanup=false'];
  return yield* whenUnlocked(run, () =>
    act(run, [...updateLists, ...alone.flatMap((option) => ['-o', option])]),
  );
}

function failed(field: string, problem: Problem | null): ChangeFailure | null {
  return problem && { step: 'prepare', message: `${field}: ${problem.message}` };
}
