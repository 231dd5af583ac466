/**
 * What comes before an app's packages: `repositories` and `debconf`.
 *
 * One bad source stops apt for the whole machine. So all repositories of an app are one file, with their keys inside, and a new text stays
 * only if apt can use it. The app's note has the last such text, so an untested text is recognised after a power cut.
 */
import type { ActionOutcome, ChangeFailure, FoundFile, RenderResult } from '../../ports/index.ts';
import { sourceListText } from '../rules/index.ts';
import { type Attempt, act, ask, updateLists, whenUnlocked } from './apt-programs.ts';
import { amendNote, openChange, readNote } from './package-note.ts';
import { type Steps, type TaskRun, wait } from './task-run.ts';

type Ending = Steps<ChangeFailure | null>;
type Problem = { readonly message: string };

// i[impl app.repositories]
/** `isChange`: an undo may have to bring the earlier list back. */
export function* addRepositories(run: TaskRun, isChange: boolean): Ending {
  const text = yield* wantedList(run);
  if (typeof text === 'object') return failed('repositories', text);
  const accepted = readNote(run).sourceList;
  if (text === undefined && accepted === undefined) return null;
  const path = yield* listPath(run);
  if (typeof path === 'object') return failed('repositories', path);
  if (text === accepted) return failed('repositories', yield* putList(run, path, text));
  // An empty text makes a later task delete the file, should this one be cut short.
  const begun = { sourceList: accepted ?? '', ...(isChange && { change: openChange(run) }) };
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
  return failed('repositories', problem) ?? amendNote(run, { sourceList: text });
}

// i[impl app.debconf]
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

function* listPath(run: TaskRun): Steps<string | Problem> {
  const asked = yield* ask(run, ['apt-config', 'shell', 'parts', 'Dir::Etc::sourceparts/d']);
  if ('kind' in asked) return asked;
  const directory = /^parts='(.+\/)'$/m.exec(asked.output)?.[1];
  return directory === undefined
    ? { message: 'apt has no directory for sources (Dir::Etc::sourceparts)' }
    : `${directory}grove-app-${run.app}.sources`;
}

function* putList(run: TaskRun, target: string, text: string | undefined): Steps<Problem | null> {
  const content = text ? { bytes: new TextEncoder().encode(text), mode: 0o644 } : null;
  const found = yield* wait<ActionOutcome<FoundFile | null>>((resume) =>
    run.parts.actions.readFile(target, resume),
  );
  if (!found.ok) return found.failure;
  const known = found.result && { target, seal: found.result.seal, madeFrom: '' };
  const request = { app: run.app, target, content, known, madeFrom: '', secrets: [] };
  const put = yield* wait<ActionOutcome<RenderResult>>((resume) =>
    run.parts.actions.putFile({ ...request, makesDirectory: true }, resume),
  );
  return put.ok ? null : put.failure;
}

/** apt reads the list together with the machine's own, and fetches from it alone: another source that is down must not fail this one. */
function* tryList(run: TaskRun, path: string): Attempt {
  const read = yield* ask(run, ['apt-get', 'update', '--print-uris']);
  if ('kind' in read) {
    const twice = /Conflicting values set for option (\S+) regarding source (\S+)/.exec(read.message);
    if (twice === null) return read;
    const message = `the machine has ${twice[2]} already, with another ${twice[1]}: remove it from /etc/apt, or from repositories`;
    return { ...read, message };
  }
  const alone = [`Dir::Etc::sourcelist=${path}`, 'Dir::Etc::sourceparts=-', 'APT::Get::List-Cleanup=false'];
  return yield* whenUnlocked(run, () =>
    act(run, [...updateLists, ...alone.flatMap((option) => ['-o', option])]),
  );
}

function failed(field: string, problem: Problem | null): ChangeFailure | null {
  return problem && { step: 'prepare', message: `${field}: ${problem.message}` };
}
