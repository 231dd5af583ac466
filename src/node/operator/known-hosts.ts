/**
 * Remembers the fingerprints of the nodes that a user has connected to, as SSH does. Each line of
 * `$XDG_STATE_HOME/seedling/known_hosts` is `<address> <fingerprint>`.
 */
import { dirname } from 'node:path';
import { fileReason, makeDirectory, readBytes, replaceFileDurably } from '../../support/files/index.ts';
import { editLines, linesOf, plainFingerprint } from '../../support/text/index.ts';
import { isFingerprint, normalisePeerAddress } from '../protocol/index.ts';
import { OperatorError } from './operator-error.ts';

export const knownHostsFileName = 'known_hosts';
/** The size limit of the file, which is enough for about ten thousand nodes. */
const knownHostsBytesMax = 1_048_576;

// i[impl hosts.file]
/**
 * Opens a file of known hosts. Lines that do not consist of an address and a fingerprint are preserved byte
 * for byte.
 */
export function openKnownHosts(path: string) {
  return {
    /** The fingerprint remembered for an address, or null. */
    find(address: string): string | null {
      for (const { text } of linesOf(read(path))) {
        const { host, fingerprint } = partsOf(text);
        if (host === address && isFingerprint(fingerprint)) return fingerprint;
      }
      return null;
    },
    /**
     * Durably stores the fingerprint for an address, replacing any earlier one. Throws `OperatorError`, as
     * `find` does.
     */
    remember(address: string, fingerprint: string): void {
      const isOld = (line: string) => partsOf(line).host === address;
      write(path, editLines(read(path), isOld, [`${address} ${fingerprint}`]));
    },
  };
}

function partsOf(line: string): { readonly host: string | null; readonly fingerprint: string } {
  const [host = '', ...rest] = line.trim().split(/\s+/);
  return { host: normalisePeerAddress(host), fingerprint: plainFingerprint(rest.join(' ')) };
}

function read(path: string): Uint8Array {
  try {
    return readBytes(path, knownHostsBytesMax);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return new Uint8Array();
    throw unusable(path, 'read', cause);
  }
}

function write(path: string, bytes: Uint8Array): void {
  try {
    makeDirectory(dirname(path), 0o700);
    replaceFileDurably(path, bytes, 0o600);
  } catch (cause) {
    throw unusable(path, 'written', cause);
  }
}

function unusable(path: string, how: string, cause: unknown): OperatorError {
  const message = `${path} cannot be ${how} (${fileReason(cause)}): check its owner and permissions, or set XDG_STATE_HOME to a directory of yours`;
  return new OperatorError('local_files', message, { cause });
}
