/**
 * The one reader of a definition's text: YAML or JSON, with the line and the field of every mistake and of
 * every doubt.
 */
import * as z from 'zod';
import { isObject, type Json, memberLabelName, nameInFile } from '../../../node/protocol/index.ts';
import { didYouMean, nearestNames, showsValue } from '../../../support/text/index.ts';
import {
  type FileProblem,
  problemsMax,
  shownPath,
  YamlFile,
  YamlValues,
} from '../../../support/text/yaml/index.ts';
import { type AppDefinition, commandsOf, definitionFileBytesMax } from '../rules/index.ts';
import { type Doubt, definitionDoubts } from './definition-doubts.ts';
import {
  appDefinitionSchema,
  commandField,
  type DefinitionForm,
  definitionSchemas,
  diagnoseField,
} from './definition-schema.ts';

export type DefinitionFile =
  | {
      readonly ok: true;
      readonly definition: AppDefinition;
      /** What the author may have meant differently. */
      readonly warnings: readonly FileProblem[];
    }
  | { readonly ok: false; readonly problems: readonly FileProblem[] };

type Fields = { readonly [field: string]: Json };

/** Reads a definition and returns every mistake in it. Never throws. */
export function parseDefinitionFile(
  source: string,
  form: DefinitionForm = 'local',
  { quotesValues = true } = {},
): DefinitionFile {
  const file = new YamlFile(source, definitionFileBytesMax);
  if (file.problems.length > 0) return { ok: false, problems: file.problems };
  const values = new YamlValues(file);
  if (file.problems.length > 0) return { ok: false, problems: file.problems };
  // A text that earlier releases take must mean the same here, because it may be signed and running.
  const strict = definitionSchemas[form].safeParse(values.value);
  const given = strict.success ? values.value : withNames(values.asTyped());
  const checked = strict.success ? strict : definitionSchemas[form].safeParse(given);
  if (!checked.success) {
    report(values, checked.error.issues, quotesValues);
    return { ok: false, problems: file.problems };
  }
  const definition = checked.data;
  warnOfValues(values);
  const doubts = definitionDoubts(definition).map((doubt) =>
    locate({ ...doubt, path: pathInFile(doubt.path, definition, given) }, file, values),
  );
  return {
    ok: true,
    definition,
    warnings: [...file.warnings, ...doubts].slice(0, problemsMax),
  };
}

/**
 * Whether a text that is given as a params file can only be meant as an app. A flat map may have params
 * called `app` and `user`.
 */
export function isWholeDefinition(text: string): boolean {
  const file = parseDefinitionFile(text, 'unsigned');
  return file.ok && file.definition.render.length + commandsOf(file.definition).length > 0;
}

/**
 * Turns `ntp_server` into `ntp-server` in the names of the app, of its params, and of the params that they
 * follow.
 */
function withNames(given: Json): Json {
  if (!isObject(given)) return given;
  const named = (name: Json = null) => (typeof name === 'string' ? nameInFile(name) : name);
  const { app = null, params = null, follow = null } = given;
  const followed = Object.entries(isObject(follow) ? follow : {});
  // A misspelt `member.label` and a second spelling of one param stay as they are, and are refused.
  const isLabel = (name: Json) => String(name).startsWith(memberLabelName.replace(/\w+$/, ''));
  const isTwice = (name: string) =>
    followed.some(([other]) => other !== name && nameInFile(other) === nameInFile(name));
  const follows = followed.map(([name, to]) => [
    isTwice(name) ? name : named(name),
    isLabel(to) ? to : named(to),
  ]);
  return {
    ...given,
    // The prefix that lengthens a short name is meant for variables.
    app: String(app).length < 3 ? app : named(app),
    params: Array.isArray(params)
      ? params.map((param) => (isObject(param) ? { ...param, name: named(param.name) } : param))
      : params,
    follow: isObject(follow) ? Object.fromEntries(follows) : follow,
    // Hours in place of a name stay as they are, and are refused.
    ...(/^\w+$/.test(String(given.window ?? '')) && { window: named(given.window) }),
  };
}

/** A definition has its params sorted by name, and a file has them in any order. */
function pathInFile(path: Doubt['path'], { params }: AppDefinition, given: Json): Doubt['path'] {
  const [field, index, ...rest] = path;
  if (field !== 'params') return path;
  const written = (given as { readonly params: readonly Fields[] }).params;
  return [field, written.findIndex(({ name }) => name === params[Number(index)]?.name), ...rest];
}

function locate({ path, message, text = '', line }: Doubt, file: YamlFile, values: YamlValues): FileProblem {
  const from = values.offsetOf(path);
  const inBlock = line === undefined ? null : file.lineInBlock(from, line);
  return { line: inBlock ?? file.lineOf(text, from), field: `${shownPath(path)}:`, problem: message };
}

/**
 * A misspelt field is one mistake, so the field that was meant is not reported as missing too. If that field
 * is `params`, neither is each use of a param.
 */
function report(values: YamlValues, issues: readonly z.core.$ZodIssue[], quotesValues: boolean): void {
  const absentAt = (path: readonly PropertyKey[]) => {
    const map = path.reduce<unknown>((value, key) => Reflect.get(Object(value), key), values.value);
    return fieldsAt(appDefinitionSchema, path).filter((field) => !Object.hasOwn(Object(map), field));
  };
  const meant = new Set(
    issues
      .filter((issue) => issue.code === 'unrecognized_keys')
      .flatMap(({ keys, path }) =>
        keys.flatMap((key) => nearestNames(key, absentAt(path))).map((field) => [...path, field].join('.')),
      ),
  );
  const isConsequence = (path: readonly PropertyKey[]) =>
    meant.has(path.join('.')) ||
    (meant.has('params') && (path[0] === 'follow' || path.at(-1) === 'template'));
  for (const issue of issues) {
    const { path, message } = issue;
    if (issue.code === 'unrecognized_keys')
      for (const key of issue.keys) {
        const hint = didYouMean(key, absentAt(path));
        values.report([...path, key], hint === null ? message : `no such field: ${hint}`);
      }
    else if (!isConsequence(path)) values.report(path, message, quotesValues && showsValue(issue));
  }
}

/** The fields that the map at `path` may have. */
function fieldsAt(schema: unknown, path: readonly PropertyKey[]): readonly string[] {
  const [key, ...rest] = path;
  if (schema === diagnoseField) return fieldsAt(commandField, path);
  if (schema instanceof z.ZodObject)
    return key === undefined ? Object.keys(schema.shape) : fieldsAt(schema.shape[String(key)], rest);
  if (schema instanceof z.ZodArray) return fieldsAt(schema.element, rest);
  if (schema instanceof z.ZodPipe) return [schema.in, schema.out].flatMap((part) => fieldsAt(part, path));
  if (schema instanceof z.ZodUnion) return schema.options.flatMap((option) => fieldsAt(option, path));
  const isWrapper =
    schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodDefault;
  return isWrapper ? fieldsAt(schema.unwrap(), path) : [];
}

/**
 * `apps show` prints `value` beside `is_set`; both are ignored. A `value` without `is_set` was written to set
 * the param.
 */
function warnOfValues(values: YamlValues): void {
  const { params } = values.value as { readonly params?: Json };
  for (const [index, param] of Array.isArray(params) ? params.entries() : []) {
    if (typeof param !== 'object' || param === null || Array.isArray(param)) continue;
    const { value = null, is_set } = param as { readonly [field: string]: Json };
    if (value !== null && is_set === undefined)
      values.warn(
        ['params', index, 'value'],
        'is not read: a file sets default_value, and `apps param set` the value on this node',
      );
  }
}
