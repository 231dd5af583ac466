/** Describes a refused definition file for the node's report. The file may not even be YAML, so it is searched as plain text. */
import { parse } from 'node:path';
import type { RefusedFile } from '../../actors/index.ts';
import { definitionFileBytesMax } from '../apps/rules/index.ts';
import { readTextFile } from '../files/index.ts';
import { isName } from '../protocol/index.ts';

/** A file with more words counts as following every param. */
const wordsMax = 500;

// g[impl report.refused-file]
/** `unquoted`: `why` without any text of the file, which the leader gets only with `tell_leader`. */
export function refusedFile(path: string, why: string, unquoted = why): RefusedFile {
  const text = (textOf(path) ?? '').replaceAll(/^[ \t]*#.*$/gm, '');
  const words = [...new Set(text.match(/[a-z0-9-]+/gi))].filter(isName);
  const tellsLeader = /^(true|yes|on)$/i.test(fieldOf(text, 'tell_leader'));
  return {
    app: [fieldOf(text, 'app'), parse(path).name.replaceAll(/[_.]/g, '-')].find(isName) ?? 'unnamed-app',
    words: words.length === 0 || words.length > wordsMax ? null : words,
    reason: tellsLeader ? why : unquoted,
    tellsLeader,
  };
}

/** Empty without the field. A field at the start of a line wins, because an indented one may be a line of a template. */
function fieldOf(text: string, field: string): string {
  const after = (start: string) => new RegExp(`${start}"?${field}"? ?: *["']?([\\w-]+)`, 'm').exec(text)?.[1];
  return after('^') ?? after('(?:^[ \\t]+|[{,] ?)') ?? '';
}

/** Null when the file cannot be read, which its refusal has said already. */
function textOf(path: string): string | null {
  try {
    return readTextFile(path, definitionFileBytesMax);
  } catch {
    return null;
  }
}
