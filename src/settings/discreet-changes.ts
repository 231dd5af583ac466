/**
 * Plain values that look like passwords: a file is often applied by a CI job, whose log more people read than
 * the grove.
 */

import { secretIn } from '../support/text/index.ts';

interface ValueChange {
  readonly change: string;
  readonly name?: string | undefined;
  readonly old_value?: string | null | undefined;
  readonly new_value?: string | null | undefined;
}

export type ShownChange<Change> = Change & { readonly hidden?: true };

/**
 * Empties both values of such a change, and marks it as `hidden`. So also the plain value that a secret
 * replaces.
 */
export function withoutSecretLooks<Change extends ValueChange>(
  changes: readonly Change[],
  secrets: readonly string[],
): readonly ShownChange<Change>[] {
  const emptied = (value: string | null | undefined) => (typeof value === 'string' ? '' : null);
  return changes.map((change) => {
    const { name = '', old_value, new_value } = change;
    const isHidden = [old_value, new_value].some(
      (value) => typeof value === 'string' && (secrets.includes(name) || secretIn(name, value) !== null),
    );
    return isHidden
      ? { ...change, old_value: emptied(old_value), new_value: emptied(new_value), hidden: true }
      : change;
  });
}
