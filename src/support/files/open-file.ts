/** A file descriptor that lives as long as one synchronous step. */
import { closeSync, type OpenMode, openSync } from 'node:fs';

/** Throws the errors of the file system. */
export function withOpenFile<Result>(path: string, flags: OpenMode, use: (file: number) => Result): Result {
  const file = openSync(path, flags);
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}
