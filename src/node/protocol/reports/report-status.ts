/**
 * The status lines of a member's apps: what their passing health checks print after `status: `. They are a
 * command's output, so they are sealed for the leader like the reason of a failure. All lines of a member
 * share one seal, because a seal is as long as a typical line. The seal is the attachment `status`, so a link
 * carries it again only when a line has changed.
 */
import { openSealed, type Recipient, type Sealing, sealFor } from '../crypto/hpke.ts';
import { utf8Bytes, utf8Length } from '../encoding/bytes.ts';
import { printable } from '../encoding/printable.ts';
import { isCount, parseStrictJson } from '../encoding/strict-json.ts';
import { isName } from '../payload/names.ts';
import type { Json } from '../types.ts';
import { attachmentReader } from './report-attachments.ts';

export interface StatusLine {
  readonly app: string;
  readonly text: string;
  /**
   * When the line was last printed, by its machine's wall clock. Absent while passing checks keep the line
   * current.
   */
  readonly printedMs?: number;
}

const prefix = 'status: ';
const statusCharactersMax = 120;
/** With their seal, and in base64, so many bytes fit an attachment. */
const linesBytesMax = 11_900;

// g[impl report.status]
/** The rest of the last line that begins with `status: `, uncut, so that secrets can still be found in it. */
export function statusIn(output: string): string | undefined {
  const rest = output
    .split('\n')
    .findLast((line) => line.startsWith(prefix))
    ?.slice(prefix.length);
  return rest?.trim() ? rest : undefined;
}

/** A line as it is sent and shown. Secrets must be hidden before, because the cut may split one. */
export function statusText(text: string): string {
  const shown = printable(text.trim().replaceAll('\t', ' '), statusCharactersMax);
  return [...shown].length > statusCharactersMax ? printable(shown, statusCharactersMax - 1) : shown;
}

/** Seals as many of the lines as fit. Null for an unusable key. */
export function sealStatus(
  lines: readonly StatusLine[],
  author: string,
  leaderKey: string,
  sealing: Sealing | Uint8Array,
): string | null {
  let bytes = '[]'.length;
  const rows = lines
    .map(({ app, text, printedMs }) =>
      JSON.stringify(printedMs === undefined ? [app, text] : [app, text, Math.floor(printedMs / 1_000)]),
    )
    .filter((row) => {
      bytes += utf8Length(row) + ','.length;
      return bytes <= linesBytesMax;
    });
  return sealFor(leaderKey, utf8Bytes(`[${rows.join()}]`), contextOf(author), sealing);
}

/** Null for a report without status lines. */
export const sealedStatusOf = attachmentReader('status', ({ sealed }) =>
  typeof sealed === 'string' ? sealed : null,
);

/**
 * Empty for lines that were sealed for another key. They come from a member, so a row of another form is left
 * out.
 */
export function openStatus(sealed: string, author: string, own: Recipient): readonly StatusLine[] {
  const plain = openSealed(sealed, contextOf(author), own);
  const parsed = plain && parseStrictJson(plain);
  return parsed?.ok && Array.isArray(parsed.value) ? parsed.value.flatMap(readRow) : [];
}

function readRow(row: Json): readonly StatusLine[] {
  const [app, text, seconds] = Array.isArray(row) ? row : [];
  if (!isName(app) || typeof text !== 'string') return [];
  return [{ app, text: statusText(text), ...(isCount(seconds) && { printedMs: seconds * 1_000 }) }];
}

function contextOf(author: string) {
  return { info: utf8Bytes(`grove status 1 ${author}`) };
}
