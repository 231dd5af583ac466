/** Real SSH keys for tests of signed apps. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface SigningKey {
  /** The private key. */
  readonly file: string;
  /** The line of its `.pub` file. */
  readonly publicKey: string;
  /** The text followed by its signature: a value of the kind `app`. */
  sign(text: string, namespace?: string): string;
}

export function makeSigningKey(directory: string, name = 'key', type = 'ed25519'): SigningKey {
  const file = join(directory, name);
  execFileSync('ssh-keygen', ['-q', '-t', type, '-N', '', '-C', name, '-f', file]);
  const sign = (input: string, namespace = 'grove-app') =>
    input +
    execFileSync('ssh-keygen', ['-Y', 'sign', '-q', '-n', namespace, '-f', file], { input, stdio: 'pipe' });
  return { file, publicKey: readFileSync(`${file}.pub`, 'utf8').trim(), sign };
}
