/**
 * Helpers that catch an error of the store and turn it into a return value. Any other error is a bug, and is
 * thrown again.
 */
import type { Note, NotesAccess } from '../src/node/ports/index.ts';
import { isError } from '../src/node/protocol/index.ts';
import type { GroveLog } from './grove-ports.ts';

/** Whether the store threw this error: store errors have a code and a message for operators. */
function isStoreError(error: unknown): error is Error & { readonly code: string } {
  return isError(error) && error.name === 'StoreError';
}

export function whenStoreFails<Answer>(attempt: () => Answer, failed: (detail: string) => Answer): Answer {
  try {
    return attempt();
  } catch (error) {
    return failed(storeFailureDetail(error));
  }
}

/**
 * Runs `attempt`. If the store fails, it logs `warning` and returns `fallback`. Use it for work that the node
 * can do without.
 */
export function orWarning<Answer>(
  log: GroveLog,
  warning: string,
  fallback: NoInfer<Answer>,
  attempt: () => Answer,
): Answer {
  return whenStoreFails(attempt, (detail) => {
    log.warn(warning, { detail });
    return fallback;
  });
}

/** Runs `attempt`, and returns the text of the store's error, or null if there was none. */
export function storeFailureOf(attempt: () => void): string | null {
  try {
    attempt();
    return null;
  } catch (error) {
    return storeFailureDetail(error);
  }
}

/** The text of a store error for events and operators. */
export function storeFailureDetail(error: unknown): string {
  if (isStoreError(error)) return error.message;
  throw error;
}

/**
 * Reads a stored note, and returns the note's default value if the store fails. Use it in code that has to
 * keep working while the database is damaged. The command `status` reports the store's failure anyway.
 */
export function noteOf<Value>(store: Pick<NotesAccess, 'note'>, note: Note<Value>): Value {
  return whenStoreFails(
    () => store.note(note),
    () => note.absent,
  );
}
