/**
 * When an app is about to place a file, the site may already have its own content at that path. A notice in
 * the report tells the leader what happened, for example that the content was backed up (set aside) or left
 * alone. The paths are no secret, because they come from signed sources.
 */
import { utf8Length } from '../encoding/bytes.ts';
import { isCount } from '../encoding/strict-json.ts';
import { isName } from '../payload/names.ts';
import type { Json } from '../types.ts';

/** The text that an operator sees for each kind of notice. The most important kind comes first. */
const noticeWords = {
  'no-journal': () => 'the undo could not read its journal, so files of the undone change may remain',
  'too-large': (files: string) =>
    `not replaced, because the site's content is too large to set aside: ${files}`,
  edited: (files: string) => `edited on the site, and left alone: ${files}`,
  'set-aside': (files: string) => `the site's content was overwritten, and is set aside: ${files}`,
};
const kinds = Object.keys(noticeWords) as readonly FileNotice['kind'][];

export interface FileNotice {
  readonly app: string;
  readonly kind: keyof typeof noticeWords;
  /**
   * The notice is about `count` files, and this is the path of one of them. Empty if the notice names no
   * file.
   */
  readonly path: string;
  readonly count: number;
}

const noticesBytesMax = 400;
const pathCharactersMax = 100;

export function noticeText({ kind, path, count }: FileNotice): string {
  return noticeWords[kind](count > 1 ? `${path} and ${count - 1} more` : path);
}

/** Describes the files that were not replaced, and still have the site's own content. */
export function stayingText(notices: readonly FileNotice[]): string {
  const staying = notices.filter(({ kind }) => kind === 'edited' || kind === 'too-large');
  return staying.toSorted(byImportance).map(noticeText).join('; ');
}

function byImportance(one: FileNotice, other: FileNotice): number {
  return kinds.indexOf(one.kind) - kinds.indexOf(other.kind);
}

// g[impl report.file-notices]
/** Encodes as many notices as fit into `bytesMax`, with the most important first. */
export function noticesField(notices: readonly FileNotice[], bytesMax: number): Json | undefined {
  const rows: Json[] = [];
  for (const { app, kind, path, count } of notices.toSorted(byImportance)) {
    const row = [app, kind, shortPath(path), count];
    if (utf8Length(JSON.stringify({ notices: [...rows, row] })) <= Math.min(bytesMax, noticesBytesMax))
      rows.push(row);
  }
  return rows.length === 0 ? undefined : rows;
}

/** Reads a report's notices, and skips malformed rows. */
export function readNotices(field: Json | undefined): readonly FileNotice[] {
  return (Array.isArray(field) ? field : []).flatMap((row) => {
    const [app, word, path, count] = Array.isArray(row) ? row : [];
    const kind = kinds.find((known) => known === word);
    const isValid = isName(app) && typeof path === 'string' && isCount(count);
    return isValid && kind !== undefined ? [{ app, kind, path: shownText(path), count }] : [];
  });
}

export function shortPath(path: string, charactersMax = pathCharactersMax): string {
  const end = [...path].slice(-charactersMax).join('');
  return end === path ? path : `…${end}`;
}

/** Replaces the control characters in a text from a member, so that it is safe to show. */
export function shownText(text: string): string {
  return text.replace(/\p{C}/gu, '?');
}
