/** The token file in a data directory. Users who can read it can open the page. */
import { randomBytes } from 'node:crypto';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isCode, readBytesUpTo } from '../files/index.ts';
import { decodeText } from '../text/index.ts';
import { InspectorError } from './inspector-error.ts';

export const tokenFileName = 'inspector.token';

const tokenPattern = /^[A-Za-z0-9_-]{43}$/;
const tokenFileBytesMax = 4_096;

/** Made at first use. Throws `InspectorError` when the file is not the node's own secret. */
export function loadToken(dataDirectory: string): string {
  const path = join(dataDirectory, tokenFileName);
  try {
    writeFileSync(path, `${randomBytes(32).toString('base64url')}\n`, { mode: 0o600, flag: 'wx' });
  } catch (cause) {
    if (!isCode(cause, 'EEXIST')) throw unusable(path, cause);
  }
  const token = readToken(path);
  if (token !== null) return token;
  // g[impl healing.made-again]
  try {
    rmSync(path);
  } catch (cause) {
    throw unusable(path, cause);
  }
  return loadToken(dataDirectory);
}

/** Null for a damaged file. */
function readToken(path: string): string | null {
  let text: string;
  try {
    const { mode } = statSync(path);
    if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
      throw new InspectorError(`${path} is open to other users: delete it, and start the node again`);
    }
    const decoded = decodeText(readBytesUpTo(path, tokenFileBytesMax));
    text = decoded.ok ? decoded.text.trim() : '';
  } catch (cause) {
    throw cause instanceof InspectorError ? cause : unusable(path, cause);
  }
  return tokenPattern.test(text) ? text : null;
}

function unusable(path: string, cause: unknown): InspectorError {
  return new InspectorError(`${path} cannot be used: ${(cause as Error).message}`, { cause });
}
