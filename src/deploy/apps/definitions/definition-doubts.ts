/**
 * Finds the parts of a valid definition that will probably not work as their author meant. Every command
 * warns of the same ones.
 */
import { nameInFile } from '../../../node/protocol/index.ts';
import { withHint } from '../../../support/text/index.ts';
import { shownPath } from '../../../support/text/yaml/index.ts';
import type { AppCommand, AppDefinition } from '../rules/app-types.ts';
import {
  candidateMark,
  commandsOf,
  literalPathsOf,
  type FieldPath as Path,
  paramVariable,
  variablesOfParam,
} from '../rules/index.ts';
import { jinjaBlock, templateDoubts } from './template-doubts.ts';
import { readTemplate, shownInProblem } from './template-syntax.ts';
import { unreadWords, variablesIn } from './unread-variables.ts';

export interface Doubt {
  /** The field of the definition. The params count in their order by name. */
  readonly path: Path;
  readonly message: string;
  /** The doubtful text, by which its line is found inside a long field. */
  readonly text?: string;
  /** For a template: the line in it, from 1. */
  readonly line?: number;
}

const tagPattern = /\{\{\{?\s{0,9}[#^]?([A-Za-z_][\w.-]{0,99})\??\s{0,9}(?:\|[^{}]{0,99})?\}\}\}?/g;
/** Words of Go's templates, which `docker inspect --format` and `kubectl` read. */
const goWords: ReadonlySet<string> = new Set(['end', 'else', 'break', 'continue', 'println', 'nil']);

/** Programs in whose arguments `%s` is a format. */
const formatter = /\b(?:printf|date|stat|git|python3?)\b/;

export function definitionDoubts(definition: AppDefinition): readonly Doubt[] {
  const { params, render } = definition;
  const names = params.map(({ name }) => name);
  return [
    ...commandsOf(definition).flatMap(([path, command]) => commandDoubts(definition, path, command)),
    ...checkDoubts(definition),
    ...pathsOf(definition).flatMap(([path, text]) =>
      unfilled(
        path,
        [...tagsIn(text), ...paramVariablesIn(text)],
        () => 'write the path out, because no value can choose it',
      ),
    ),
    ...params.flatMap(({ default_value }, index) =>
      unfilled(
        ['params', index, 'default_value'],
        tagsIn(default_value ?? ''),
        () => 'write the default out, or put the tag into the template',
      ),
    ),
    ...render.flatMap(({ template }, index) => {
      const read = template === null ? null : readTemplate(template, names);
      const doubts = read?.ok ? templateDoubts(read.value, params) : [];
      return doubts.map((doubt) => ({ path: ['render', index, 'template'], ...doubt }));
    }),
  ];
}

/** A definition that came as JSON has no lines. */
export function unplacedDoubts(definition: AppDefinition): readonly string[] {
  return definitionDoubts(definition).map(({ path, message }) => `${shownPath(path)}: ${message}`);
}

function pathsOf(definition: AppDefinition): readonly (readonly [Path, string])[] {
  return [
    ...literalPathsOf(definition),
    ...commandsOf(definition).map(([path, command]) => [path, command.working_directory ?? ''] as const),
  ];
}

function commandDoubts(definition: AppDefinition, path: Path, { command }: AppCommand): readonly Doubt[] {
  const isPrepare = path[0] === 'prepare';
  const noValues = 'prepare gets no values, so move this step to on_change';
  const script = command.join('\n');
  const tags = tagsIn(script).filter((tag) => tag !== candidateMark || path[0] !== 'render');
  const remedy = (tag: string) => {
    const [, written] = [...tag.matchAll(tagPattern)][0] ?? [];
    if (written === undefined) return 'let a shell decide, as in sh -c \'if [ "$PARAM_NAME" ]; then …; fi\'';
    const form = `write "$${paramVariable(nameInFile(written))}" in a script for sh -c`;
    return isPrepare ? `${noValues}, and ${form}` : form;
  };
  const known = definition.params.flatMap(({ name }) => variablesOfParam(name)).map((name) => `$${name}`);
  const empty = paramVariablesIn(script).flatMap((variable) => {
    const name = variable.slice(1);
    if (script.includes(`${name}=`) || (!isPrepare && known.includes(variable))) return [];
    const cause = isPrepare ? noValues : withHint('the app has no such param', variable, known);
    return [{ path, text: name, message: `${variable} is empty: ${cause}` }];
  });
  const unread = empty.length > 0 ? null : unreadWords(definition, command);
  return [...unfilled(path, tags, remedy), ...empty, ...(unread === null ? [] : [{ path, message: unread }])];
}

/**
 * A file's check runs before the file is replaced. Without the candidate's path it cannot keep a broken file
 * off the disk.
 */
function checkDoubts({ render, check }: AppDefinition): readonly Doubt[] {
  const ofFiles = render.flatMap(({ target, check }, index) => {
    if (check == null) return [];
    const [path, script] = [['render', index, 'check'], check.command.join('\n')];
    if (hasPlaceholder(check)) return [placeholderDoubt(path, candidateMark)];
    const testsOnlyValues = paramVariablesIn(script).length > 0 && !script.includes(target);
    if (script.includes(candidateMark) || testsOnlyValues) return [];
    const message = `does not name ${candidateMark}, so it tests the old file, and the new one only once that is in place: give it "${candidateMark}", or move it out of render`;
    return [{ path, message }];
  });
  const remedy = `the path, or move the check to its file in render and write ${candidateMark}`;
  return check != null && hasPlaceholder(check) ? [...ofFiles, placeholderDoubt(['check'], remedy)] : ofFiles;
}

/** The `%s` of Ansible's `validate`. */
function hasPlaceholder({ command }: AppCommand): boolean {
  const script = command.join('\n');
  return /[\s="'<]%s(?:$|[\s"';])/.test(script) && !formatter.test(script);
}

function placeholderDoubt(path: Path, remedy: string): Doubt {
  return { path, text: '%s', message: `%s stays as it is written: write ${remedy}` };
}

function unfilled(path: Path, tags: readonly string[], remedy: (tag: string) => string): readonly Doubt[] {
  return tags.map((text) => ({
    path,
    text,
    message: `${shownInProblem(text)} stays as it is written, because only templates are filled in: ${remedy(text)}`,
  }));
}

function tagsIn(text: string): readonly string[] {
  const tags = [...text.matchAll(tagPattern)].filter(([, name = '']) => !goWords.has(name));
  return [...new Set([...tags, ...[...text.matchAll(jinjaBlock)].slice(0, 1)].map(([tag]) => tag))];
}

function paramVariablesIn(text: string): readonly string[] {
  return [
    ...new Set(variablesIn(text).flatMap((name) => (/^(?:OLD_)?PARAM_./.test(name) ? [`$${name}`] : []))),
  ];
}
