/** The file of `apps create --from`: YAML or JSON, and for every mistake the line and the field it is in. */
import * as z from 'zod';
import type { Json } from '../protocol/types.ts';
import { didYouMean, nearestNames, showsValue } from '../text/index.ts';
import { type FileProblem, YamlFile, YamlValues } from '../text/yaml/index.ts';
import { appDefinitionSchema } from './definition-schema.ts';
import type { AppDefinition } from './rules/app-types.ts';
import { definitionFileBytesMax } from './rules/index.ts';

export type DefinitionFile =
  /** `warnings`: values that the author may have meant differently. */
  | { readonly ok: true; readonly definition: AppDefinition; readonly warnings: readonly FileProblem[] }
  | { readonly ok: false; readonly problems: readonly FileProblem[] };

// i[impl app.definition-file]
/** Reads a definition and returns every mistake in it. Never throws. */
export function parseDefinitionFile(source: string): DefinitionFile {
  const file = new YamlFile(source, definitionFileBytesMax);
  if (file.problems.length > 0) return { ok: false, problems: file.problems };
  const values = new YamlValues(file);
  if (file.problems.length > 0) return { ok: false, problems: file.problems };
  const checked = appDefinitionSchema.safeParse(values.value);
  if (checked.success) {
    warnOfValues(values);
    return { ok: true, definition: checked.data, warnings: file.warnings };
  }
  report(values, checked.error.issues);
  return { ok: false, problems: file.problems };
}

/**
 * A misspelt field is one mistake, so the field that was meant is not reported as missing too. If that field is `params`, neither is
 * each use of a param.
 */
function report(values: YamlValues, issues: readonly z.core.$ZodIssue[]): void {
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
    else if (!isConsequence(path)) values.report(path, message, showsValue(issue));
  }
}

/** The fields that the map at `path` may have. */
function fieldsAt(schema: unknown, path: readonly PropertyKey[]): readonly string[] {
  const [key, ...rest] = path;
  if (schema instanceof z.ZodObject)
    return key === undefined ? Object.keys(schema.shape) : fieldsAt(schema.shape[String(key)], rest);
  if (schema instanceof z.ZodArray) return fieldsAt(schema.element, rest);
  if (schema instanceof z.ZodPipe) return [schema.in, schema.out].flatMap((part) => fieldsAt(part, path));
  if (schema instanceof z.ZodUnion) return schema.options.flatMap((option) => fieldsAt(option, path));
  const isWrapper =
    schema instanceof z.ZodOptional || schema instanceof z.ZodNullable || schema instanceof z.ZodDefault;
  return isWrapper ? fieldsAt(schema.unwrap(), path) : [];
}

// i[impl app.definition-values]
/** `apps show` prints `value` beside `is_set`; both are ignored. A `value` without `is_set` was written to set the param. */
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
