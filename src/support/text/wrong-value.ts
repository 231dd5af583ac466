/** Decides which mistakes in a file or an option are printed together with the value that was given. */

/** The fields of a zod issue that tell its kind. */
interface SchemaIssue {
  readonly code: string;
  readonly expected?: string;
  readonly origin?: string;
  readonly params?: { readonly showsValue?: unknown } | undefined;
}

/** The options of a `refine` that says what a value must be. Its message is followed by the value. */
export function showingValue(message: string): { message: string; params: { showsValue: true } } {
  return { message, params: { showsValue: true } };
}

/**
 * True when a value has the wrong type, range or form. A wrong length or a missing map is clear without the
 * value.
 */
export function showsValue(issue: SchemaIssue): boolean {
  switch (issue.code) {
    case 'invalid_type':
      return issue.expected !== 'object' && issue.expected !== 'record';
    case 'too_big':
    case 'too_small':
      return issue.origin !== 'string' && issue.origin !== 'array';
    case 'invalid_value':
    case 'invalid_union':
      return true;
    case 'custom':
      return issue.params?.showsValue === true;
    default:
      return false;
  }
}
