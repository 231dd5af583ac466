/** Removes fields without a value from user input. */

/**
 * Removes object fields that hold null, at every depth. Lists keep null entries, because indexes matter
 * there.
 */
export function withoutEmptyFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutEmptyFields);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, field]) =>
      field === null || field === undefined ? [] : [[name, withoutEmptyFields(field)]],
    ),
  );
}
