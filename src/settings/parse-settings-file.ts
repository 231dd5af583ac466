/**
 * Reads the text that `grove apply` is given. Its content tells the form: a params file with levels, a .env
 * file, or a flat map.
 */

import { isMap } from 'yaml';
import { capacityBytesMax, capacityOf, paramNameOf, paramsMax } from '../node/protocol/index.ts';
import type { Payload, Result } from '../node/protocol/types.ts';
import type { Environment } from '../support/text/index.ts';
import {
  withLineFeeds,
  withoutByteOrderMark,
  withoutCodeFence,
  wrappingProblem,
} from '../support/text/index.ts';
import { type FileProblem, YamlFile } from '../support/text/yaml/index.ts';
import { holdsSecret } from './choose-secrets.ts';
import { inventoryProblem } from './inventories.ts';
import { isEnvFile, readEnvFile } from './read-env-file.ts';
import { flatSettings, readFlatMap } from './read-flat.ts';
import { hasLevels, readLevelsOfFile } from './read-levels.ts';
import { withTable } from './read-table.ts';
import type { ParsedSettings } from './types.ts';

interface ParseOptions {
  readonly flatten?: boolean | undefined;
  /** The version in force, whose lists of records `flatten` leaves whole. */
  readonly payload?: Payload | undefined;
  /**
   * The environment of the command that reads a .env file. Absent when the leader parses a text that was sent
   * to it.
   */
  readonly environment?: Environment;
  /** The text of the table that the file names, or why there is none. Absent: such a file is refused. */
  readonly readTable?: (path: string) => Result<string, string>;
}

/** Room for every param a grove can have, whole. */
const fileBytesMax = capacityBytesMax;
/**
 * Fields and items of lists. The most values that fit a payload of the default size need 15,000, and each
 * place in a group needs one.
 */
const entriesDefaultMax = 32_768;
/** A member's value takes 120 bytes or more of a payload, and three fields of a file. */
const bytesPerEntryMin = 40;
const limitText = `a grove has at most ${paramsMax} params`;

/** Returns the first 20 mistakes of the file, and never throws. */
export function parseSettingsFile(given: string, options: ParseOptions = {}): ParsedSettings {
  const text = withoutCodeFence(withLineFeeds(withoutByteOrderMark(given)));
  const parsed = parseText(text, options);
  if (parsed.problems.length === 0) return withNamedTable(parsed, options);
  // An encrypted file or an inventory has mistakes in most lines, and one cause.
  const problem = wrappingProblem(text) ?? inventoryProblem(text);
  return problem === null
    ? parsed
    : { file: parsed.file, problems: [{ line: 1, field: 'file', problem }], warnings: [] };
}

function withNamedTable(parsed: ParsedSettings, { readTable }: ParseOptions): ParsedSettings {
  const { table } = parsed.file;
  if (table === undefined) return parsed;
  const read = readTable?.(table.path) ?? {
    ok: false,
    reason: 'only the command line reads files: run `seedling-ctl apply`',
  };
  if (!read.ok)
    return {
      ...parsed,
      problems: [{ line: table.line, field: 'members', problem: `names a table, but ${read.reason}` }],
    };
  const whole = withTable(parsed.file, table.path, withoutCodeFence(read.value));
  return { ...whole, warnings: [...parsed.warnings, ...whole.warnings] };
}

function parseText(text: string, options: ParseOptions): ParsedSettings {
  if (isEnvFile(text)) return flatSettings(readEnvFile(text, options.environment));
  const yaml = new YamlFile(text, fileBytesMax, { entriesMax: entriesMaxOf(text, options), limitText });
  const { problems, warnings, ...read } = readYaml(yaml, options);
  const lines = text.split('\n');
  const discreet = (found: FileProblem) =>
    looksSecret(lines.slice(0, found.line)) ? withoutQuotedText(found) : found;
  return {
    ...read,
    problems: problems.map(discreet).sort((left, right) => left.line - right.line),
    warnings: warnings.map(discreet),
  };
}

// g[impl capacity.bounds]
/**
 * The limit on a params file's entries. With `members`, it grows with the grove's capacity, or the highest
 * capacity without a payload.
 */
function entriesMaxOf(text: string, { payload }: ParseOptions): number {
  if (!/\bmembers["']?\s*:/.test(text)) return entriesDefaultMax;
  const capacityBytes = payload ? capacityOf(payload) : capacityBytesMax;
  return Math.max(entriesDefaultMax, Math.floor(capacityBytes / bytesPerEntryMin));
}

function readYaml(yaml: YamlFile, { flatten, payload }: ParseOptions): ParsedSettings {
  const { root } = yaml;
  if (isMap(root) && !hasLevels(root)) return flatSettings(readFlatMap(yaml, root, flatten, payload));
  if (yaml.problems.length === 0 && !isMap(root))
    yaml.report(
      0,
      'file',
      `${root === null ? 'is empty' : 'has no names with values'}: write set: with params below it, or lines such as NAME=value or name: value`,
    );
  const file = isMap(root) ? readLevelsOfFile(yaml, root) : { set: [], unset: [] };
  return { file, problems: yaml.problems, warnings: yaml.warnings };
}

/** Judges the last of these lines. An item of a list has its name on a line above it. */
function looksSecret(lines: readonly string[]): boolean {
  const at = lines.findLastIndex((line) => !/^\s*(?:-\s|#|$)/.test(line));
  const entry = lines.slice(Math.max(0, at)).join('\n');
  const [, name = '', value = entry] = /^[\s"']{0,64}((?:[\w.-]|::){1,128})["']?\s?:(.*)$/s.exec(entry) ?? [];
  return holdsSecret(paramNameOf(name), value, /^\s*[-[#]/.test(value));
}

/**
 * The remarks on YAML's syntax, which have a column, quote the text. This one stands in for them on a line
 * with a secret.
 */
export function withoutQuotedText(found: FileProblem): FileProblem {
  if (found.column === undefined) return found;
  const problem =
    'has a line that YAML may not read as it is meant, and that is not shown because it may hold a secret: give each name once, and put its value in single quotes';
  return { ...found, problem };
}
