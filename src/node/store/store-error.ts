/**
 * The error that the store throws when the disk or the database fails, and its conversion from SQLite's
 * errors.
 */
import type { StoreErrorCode } from '../ports/store.ts';
import { isError } from '../protocol/index.ts';
import type { JsonObject } from '../protocol/types.ts';
import { readAttemptsMax } from './limits.ts';

interface StoreErrorOptions {
  readonly cause?: unknown;
  readonly details?: JsonObject;
}

/**
 * Thrown when the disk or the database fails. The failed call changed nothing. `message` tells the operator
 * what to do, and `details` has the numbers.
 */
export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly code: StoreErrorCode;
  readonly details: JsonObject;

  constructor(code: StoreErrorCode, message: string, options: StoreErrorOptions = {}) {
    super(message, 'cause' in options ? { cause: options.cause } : undefined);
    this.code = code;
    this.details = options.details ?? {};
  }
}

// g[impl store.errors] g[impl store.disk-full]
/**
 * Runs `body`, and converts errors of SQLite or the file system to `StoreError`. Programming errors are
 * thrown unchanged.
 */
export function wrapErrors<Result>(path: string, body: () => Result): Result {
  try {
    return body();
  } catch (error) {
    throw toStoreError(error, path);
  }
}

/** Converts SQLite and file errors. Any other error is a programming error and is returned unchanged. */
export function toStoreError(error: unknown, path: string): unknown {
  if (error instanceof StoreError || !isError(error)) return error;
  const foreign = error as Error & { readonly code?: unknown; readonly syscall?: unknown };
  const sqlite = isSqliteError(error);
  if (typeof foreign.code !== 'string' || (!sqlite && foreign.syscall === undefined)) return error;
  const code = classify(foreign.code);
  if (code === null) return error;
  return new StoreError(code, advice(code, path, foreign.code), {
    cause: error,
    details: { path, reason: foreign.code },
  });
}

/**
 * Recognises SQLite's errors by their name, because `instanceof` is unreliable here. A process can have
 * several JavaScript contexts, such as the sandboxes of tests, each with its own error class. The native
 * binary is loaded only once, and always throws the class of the context that loaded it.
 */
export function isSqliteError(error: unknown): error is Error & { readonly code: string } {
  return isError(error) && error.name === 'SqliteError';
}

/**
 * Whether the error is an I/O error of a read, which does not prove damage. SQLite reports any EIO of a read
 * as `CORRUPTFS`.
 */
export function isReadError({ details }: StoreError): boolean {
  return /^(EIO|SQLITE_IOERR_(READ|CORRUPTFS))$/.test(String(details.reason));
}

/**
 * Whether the error reports a damaged database or a failed read from the disk. While a statement runs, SQLite
 * reports a failed read as damage, so the caller has to read again to tell the two apart.
 */
export function mayBeDamage(error: unknown): error is StoreError {
  return error instanceof StoreError && (error.code === 'corrupt' || isReadError(error));
}

// g[impl healing.read-errors]
/**
 * Runs a step, and tries it a few more times if it fails with damage or with a read error. If every attempt
 * fails and at least one had a read error, this throws the read error, because the database may be sound.
 */
export function withRereads<Result>(step: () => Result): Result {
  let readError: StoreError | null = null;
  for (let attempt = 1; ; attempt += 1) {
    try {
      return step();
    } catch (error) {
      if (!mayBeDamage(error)) throw error;
      if (isReadError(error)) readError = error;
      if (attempt === readAttemptsMax) throw readError ?? error;
    }
  }
}

/** Runs a step, and returns null if it throws a `StoreError` or another error that `isDamage` accepts. */
export function unlessFailing<Result>(
  step: () => Result,
  isDamage?: (error: unknown) => boolean,
): Result | null {
  try {
    return step();
  } catch (error) {
    if (error instanceof StoreError || isDamage?.(error)) return null;
    throw error;
  }
}

/**
 * Converts a message from SQLite's `integrity_check` to an error. That check reports a failed read from the
 * disk as if it were damage. Such a message contains "failed to get page" or the error code 266 or 8458, and
 * becomes an `io` error. Every other message becomes `corrupt`.
 */
export function checkError(path: string, finding: string): StoreError {
  if (/failed to get page|error code=(266|8458)\b/.test(finding))
    return new StoreError('io', advice('io', path, 'EIO'), { details: { path, reason: 'EIO' } });
  return new StoreError('corrupt', `${path} is damaged: ${finding}`, { details: { path, reason: finding } });
}

/**
 * Maps an error code to the store's own. SQLite's extended result codes start with the name of their family.
 * Returns null for a programming error, such as a broken constraint or a bad statement.
 */
function classify(code: string): StoreErrorCode | null {
  // `SHMSIZE` means that the log's shared index cannot grow, which is the first thing to fail on a full disk.
  if (/^(SQLITE_FULL|SQLITE_IOERR_SHMSIZE|ENOSPC|EDQUOT)/.test(code)) return 'disk_full';
  if (/^SQLITE_(BUSY|LOCKED)/.test(code)) return 'busy';
  if (/^SQLITE_(CORRUPT|NOTADB|FORMAT)/.test(code)) return 'corrupt';
  if (/^SQLITE_(IOERR|CANTOPEN|READONLY|PERM|AUTH|NOLFS|PROTOCOL)/.test(code)) return 'io';
  return code.startsWith('SQLITE_') ? null : 'io';
}

function advice(code: StoreErrorCode, path: string, reason: string): string {
  if (code === 'disk_full') {
    return `no room left to write ${path}: free some space on its disk; what was stored before is untouched`;
  }
  if (code === 'busy') {
    return `another program is writing to ${path}: close the shell or backup that has it open`;
  }
  if (code === 'corrupt') {
    return `${path} is damaged or not a Grove database: stop the node and restore the file from a backup, or move it aside and join the grove again`;
  }
  return `could not read or write ${path} (${reason}): check its disk, and that the node's user owns it and may write there`;
}
