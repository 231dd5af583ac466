/** The lines of a follow socket, for both of its ends. */
import type { Socket } from 'node:net';

export type Line = { readonly [field: string]: unknown };
/** By name. A name without a value is absent. */
export type Texts = { readonly [name: string]: string | undefined };

/**
 * `take` gets null for a line that is no JSON object, or is longer than `charactersMax`. An error closes the
 * socket, and nothing more.
 */
export function readLines(socket: Socket, charactersMax: number, take: (line: Line | null) => void): void {
  let rest = '';
  socket.on('error', () => {});
  socket.setEncoding('utf8').on('data', (text: string) => {
    // Only the new text is searched, so a line that comes in many pieces costs no more than a whole one.
    const lines = text.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    if (rest.length > charactersMax) lines.push(rest);
    for (const line of lines)
      if (!socket.destroyed && line.trim() !== '') take(line.length > charactersMax ? null : parse(line));
  });
}

export function sendLine(socket: Socket, line: Line): void {
  socket.write(`${JSON.stringify(line)}\n`);
}

/** Trimming also removes the byte order mark that some languages write first. */
function parse(text: string): Line | null {
  try {
    const line = JSON.parse(text.trimStart());
    return typeof line === 'object' && !Array.isArray(line) ? line : null;
  } catch {
    return null;
  }
}

/** `wanted` is a name, or the beginning of names and a star. */
export function matches(wanted: string, name: string): boolean {
  return wanted.endsWith('*') ? name.startsWith(wanted.slice(0, -1)) : name === wanted;
}
