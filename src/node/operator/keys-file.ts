/**
 * Reads `authorized_keys`, and removes keys from it. Each line of the file is `<fingerprint> <label>`, or a
 * comment that begins with `#`.
 */
import { closeSync, fstatSync, openSync, readFileSync, statSync } from 'node:fs';
import { fileReason, replaceFileDurably } from '../../support/files/index.ts';
import { decodeText, editLines, linesOf, plainFingerprint, plainLabel } from '../../support/text/index.ts';
import { isFingerprint, labelProblem } from '../protocol/index.ts';
import { keysFileBytesMax, operatorKeysMax } from './limits.ts';

export interface KeyLine {
  readonly fingerprint: string;
  readonly label: string;
}

export interface LineProblem {
  /** The number of the line, counted from 1. */
  readonly line: number;
  readonly problem: string;
}

// i[impl keys.bad-line]
/**
 * Parses a keys file. Bad lines are skipped and reported. The keys on the other lines are still accepted,
 * even if the file has the wrong encoding.
 */
export function parseKeysFile(bytes: Uint8Array): {
  readonly keys: readonly KeyLine[];
  readonly problems: readonly LineProblem[];
} {
  const keys = new Map<string, KeyLine>();
  const problems: LineProblem[] = [];
  const decoded = decodeText(bytes);
  for (const [index, { text }] of linesOf(bytes).entries()) {
    const line = index + 1;
    const content = text.trim();
    if (content === '' || content.startsWith('#')) continue;
    // A wrong encoding of the file can garble the label, but not the fingerprint, which is ASCII. So report
    // the problem, but still accept the key.
    if (!decoded.ok && content.includes('\ufffd'))
      problems.push({
        line,
        problem: `the key counts, but its label cannot be read: the file ${decoded.problem}`,
      });
    const parsed = parseLine(content);
    if (typeof parsed === 'string')
      problems.push({
        line,
        problem: !decoded.ok && content.includes('\0') ? `the file ${decoded.problem}` : parsed,
      });
    else if (keys.has(parsed.fingerprint))
      problems.push({ line, problem: 'this fingerprint is on an earlier line' });
    else if (keys.size >= operatorKeysMax)
      problems.push({ line, problem: `more than ${operatorKeysMax} keys` });
    else keys.set(parsed.fingerprint, parsed);
  }
  return { keys: [...keys.values()], problems };
}

/**
 * Matches a fingerprint and an optional label. The fingerprint may have any form that `plainFingerprint`
 * accepts, including blanks between its digits. The pattern takes exactly 64 hex digits, so that a label that
 * begins with digits is not read as part of the fingerprint.
 */
const linePattern = /^([0-9a-f](?:[\s:.-]?[0-9a-f]){63})(?:\s+(.*))?$/i;

function parseLine(content: string): KeyLine | string {
  const [, written = '', rest = ''] = linePattern.exec(content) ?? [];
  const fingerprint = plainFingerprint(written);
  if (!isFingerprint(fingerprint)) return 'a line is a fingerprint (64 hex digits), a space and a label';
  const label = plainLabel(rest) || fingerprint.slice(0, 12);
  const problem = labelProblem(label);
  return problem === null ? { fingerprint, label } : `the label ${problem}`;
}

/**
 * Returns the file's content without the lines for `fingerprint`. Everything else, including comments, stays
 * the same byte for byte.
 */
export function withoutKey(bytes: Uint8Array, fingerprint: string): Uint8Array {
  return editLines(bytes, (line) => {
    const [, written = ''] = linePattern.exec(line.trim()) ?? [];
    return plainFingerprint(written) === fingerprint;
  });
}

/**
 * Reads the file's bytes, or returns null if there is no file. Throws if the file is unreadable or
 * world-writable.
 */
export function readKeysFile(path: string): Uint8Array | null {
  let descriptor: number;
  try {
    descriptor = openSync(path, 'r');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw new Error(`${path} cannot be read (${fileReason(error)})`, { cause: error });
  }
  using opened = new DisposableStack();
  opened.adopt(descriptor, closeSync);
  const stat = fstatSync(descriptor);
  if (!stat.isFile()) throw new Error(`${path} is not a file`);
  if ((stat.mode & 0o002) !== 0) {
    throw new Error(`${path} can be written by everybody, so it is not read: run chmod 600 on it`);
  }
  if (stat.size > keysFileBytesMax) throw new Error(`${path} is larger than ${keysFileBytesMax} bytes`);
  return readFileSync(descriptor);
}

/** Replaces the file atomically, and keeps its permissions. */
export function replaceKeysFile(path: string, bytes: Uint8Array): void {
  replaceFileDurably(path, bytes, statSync(path).mode & 0o777);
}
