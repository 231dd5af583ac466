/**
 * When a signed definition stops listing a file, the file may be left behind on the member. A report names
 * the first few such files as `APP:PATH`, and counts the others. The paths are no secret, because every
 * member can read every signed definition.
 */
import { utf8Length } from '../encoding/bytes.ts';
import { isCount } from '../encoding/strict-json.ts';
import { isName } from '../payload/names.ts';
import type { JsonObject } from '../types.ts';
import { shortPath } from './report-file-notices.ts';

export interface LeftFile {
  readonly app: string;
  readonly path: string;
}

export interface LeftFiles {
  readonly named: readonly LeftFile[];
  /** The number of further files, which the report had no room to name. */
  readonly cutCount: number;
}

/**
 * The most bytes that a report spends on files that were left behind. The limit keeps room for the fields
 * that the leader needs for its decisions.
 */
const leftBytesMax = 400;
const pathCharactersMax = 200;

// g[impl report.left-files]
export function leftFields(files: readonly LeftFile[], bytesMax: number): JsonObject {
  const fieldsOf = (left: readonly string[]) => ({
    left: [...left],
    ...(left.length < files.length && { left_cut: files.length - left.length }),
  });
  const fits = (left: readonly string[]) =>
    utf8Length(JSON.stringify(fieldsOf(left))) <= Math.min(bytesMax, leftBytesMax);
  if (files.length === 0 || !fits([])) return {};
  const left: string[] = [];
  for (const { app, path } of files) {
    const entry = `${app}:${shortPath(path, pathCharactersMax)}`;
    if (fits([...left, entry])) left.push(entry);
  }
  return fieldsOf(left);
}

/**
 * Reads the list of files that were left behind on a member after their definitions dropped them. Returns
 * null if the report has no such list. A malformed entry is counted like a file that did not fit.
 */
export function readLeftFiles({ left, left_cut: cut }: JsonObject): LeftFiles | null {
  if (!Array.isArray(left)) return null;
  const named = left.flatMap((entry): LeftFile[] => {
    const [, app = '', path = ''] = /^([^:]+):(\P{C}+)$/u.exec(typeof entry === 'string' ? entry : '') ?? [];
    return isName(app) ? [{ app, path }] : [];
  });
  return { named, cutCount: (isCount(cut) ? cut : 0) + left.length - named.length };
}
