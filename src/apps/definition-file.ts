/** The file of `apps create --from`: YAML or JSON, and for every mistake the line and the field it is in. */
import type * as z from 'zod';
import type { Json } from '../protocol/types.ts';
import { showsValue } from '../text/index.ts';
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
  for (const issue of checked.error.issues) report(values, issue);
  return { ok: false, problems: file.problems };
}

function report(values: YamlValues, issue: z.core.$ZodIssue): void {
  if (issue.code !== 'unrecognized_keys') values.report(issue.path, issue.message, showsValue(issue));
  else for (const unknown of issue.keys) values.report([...issue.path, unknown], issue.message);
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
