/**
 * The status lines of a member's apps. A status line is the text that a passing health check prints after
 * `status: `.
 *
 * The lines are a command's output, so they are encrypted for the leader, like the reason for a failure. All
 * lines of a member are encrypted together, because each encryption adds about as many bytes as a typical
 * line has. The result is the attachment `status`, so a link carries it again only when a line has changed.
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
   * When a health check last printed the line, by the member's wall clock. Absent while the app is healthy,
   * because the line is then up to date.
   */
  readonly printedMs?: number;
}

const prefix = 'status: ';
const statusCharactersMax = 120;
/**
 * The limit for all status lines of a member together. After encryption and base64 encoding, this many bytes
 * still fit in one attachment.
 */
const linesBytesMax = 11_900;

// g[impl report.status]
/**
 * Finds the last line that begins with `status: `, and returns the rest of that line. The text is not
 * shortened here, so that the caller can still find and hide the secrets in it.
 */
export function statusIn(output: string): string | undefined {
  const rest = output
    .split('\n')
    .findLast((line) => line.startsWith(prefix))
    ?.slice(prefix.length);
  return rest?.trim() ? rest : undefined;
}

/**
 * Shortens a status line to the form in which it is sent and shown. The caller must hide secrets first,
 * because a secret that was cut in two would no longer be recognised.
 */
export function statusText(text: string): string {
  const shown = printable(text.trim().replaceAll('\t', ' '), statusCharactersMax);
  return [...shown].length > statusCharactersMax ? printable(shown, statusCharactersMax - 1) : shown;
}

/**
 * Encrypts the status lines for the leader, and drops those that do not fit in an attachment. Returns null if
 * the leader's key is unusable.
 */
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

/** Returns a report's sealed status lines, or null if it has none. */
export const sealedStatusOf = attachmentReader('status', ({ sealed }) =>
  typeof sealed === 'string' ? sealed : null,
);

/**
 * Decrypts a member's status lines, and skips malformed rows. Returns no lines if they were sealed for
 * another key.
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
