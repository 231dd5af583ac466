/** Errors of the file system: their codes, and their plain words. */

/**
 * Why a file cannot be read or written, to end a sentence that names it. The system's own text for a rare
 * error.
 */
export function fileReason(error: unknown): string {
  return reasons[errorCode(error)] ?? String(Object(lastFailure(error)).message ?? error);
}

/** Why a file cannot be written. A new file is missing when its directory is. */
export function writeReason(error: unknown): string {
  return errorCode(error) === 'ENOENT' ? 'there is no such directory' : fileReason(error);
}

/**
 * The system's code for an error, or an empty text. It tests no class: in a sandbox such as Jest's, Node's
 * errors have another `Error`.
 */
export function errorCode(error: unknown): string {
  return String(Object(lastFailure(error)).code ?? '');
}

/**
 * When closing fails after something else has, `using` throws both in a `SuppressedError`, which has no code.
 * This is the later one.
 */
export function lastFailure(error: unknown): unknown {
  return Object(error).name === 'SuppressedError' ? Object(error).error : error;
}

/** True when the system gave one of these codes for an error. */
export function isCode(error: unknown, ...codes: readonly string[]): boolean {
  return codes.includes(errorCode(error));
}

/** The result of `work`, or `fallback` if it throws. With `codes`, any other error is thrown on. */
export function orElse<Value, Fallback = Value>(
  work: () => Value,
  fallback: Fallback,
  ...codes: readonly string[]
): Value | Fallback {
  try {
    return work();
  } catch (error) {
    if (codes.length === 0 || isCode(error, ...codes)) return fallback;
    throw error;
  }
}

const reasons: { readonly [code: string]: string | undefined } = {
  ENOENT: 'there is no such file',
  EISDIR: 'it is a directory',
  ENOTDIR: 'a part of its path is no directory',
  EEXIST: 'something of that name is there already',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  EROFS: 'the file system is read-only',
  ELOOP: 'its links lead in a circle',
  ENAMETOOLONG: 'its name is too long',
};
