/** The token file in a data directory. Users who can read it can open the page. */
import { randomBytes } from 'node:crypto';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isCode, readBytesUpTo } from '../support/files/index.ts';
import { decodeText } from '../support/text/index.ts';
import { InspectorError } from './inspector-error.ts';

export const tokenFileName = 'inspector.token';

const tokenPattern = /^[A-Za-z0-9_-]{43}$/;
const tokenFileBytesMax = 4_096;

/** Made at first use. Throws `InspectorError` when the file is not the node's own secret. */
export function loadToken(dataDirectory: string): string {
  const path = join(dataDirectory, tokenFileName);
  try {
    return ensureToken(path);
  } catch (cause) {
    if (cause instanceof InspectorError) throw cause;
    throw new InspectorError(`${path} cannot be used: ${(cause as Error).message}`, { cause });
  }
}

function ensureToken(path: string): string {
  try {
    writeFileSync(path, `${randomBytes(32).toString('base64url')}\n`, { mode: 0o600, flag: 'wx' });
  } catch (cause) {
    if (!isCode(cause, 'EEXIST')) throw cause;
  }
  const { mode } = statSync(path);
  if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
    throw new InspectorError(`${path} is open to other users: delete it, and start the node again`);
  }
  const decoded = decodeText(readBytesUpTo(path, tokenFileBytesMax));
  const token = decoded.ok ? decoded.text.trim() : '';
  if (tokenPattern.test(token)) return token;
  // A damaged file is made anew.
  // g[impl healing.made-again]
  rmSync(path);
  return ensureToken(path);
}
