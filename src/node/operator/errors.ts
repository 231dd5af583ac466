/**
 * The table of the error codes with which the operator interface refuses a request. A test checks that
 * `docs/reference/errors.md` matches it.
 */
import type { ErrorCode } from '../protocol/types.ts';

// i[impl errors.codes]
/** The meaning of each error code, worded for operators. */
export const errorTable: { readonly [Code in ErrorCode]: string } = {
  not_found: 'What the request names does not exist here.',
  already_installed: 'What the request would create is there already.',
  not_installed: 'What the request works on is not installed.',
  operation_in_progress: 'Another operation has to finish first.',
  requirements_invalid: 'The request is well formed, but the state of the node or a rule forbids it.',
  unauthorized: 'The key of the client is not authorised.',
  server_busy: 'Too many requests are in flight.',
  invalid_request: 'The request is malformed.',
  unknown_method: 'The node knows no such method.',
  internal: 'The node failed; its log says how.',
};

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(errorTable, text);
}
