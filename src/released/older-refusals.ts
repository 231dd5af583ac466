/**
 * The one place that draws conclusions from the message of a refusal. Nodes up to 0.2.0 send neither `details.problem` nor
 * `details.is_unknown`. Their wording is released and cannot change, so both are recovered from it.
 */

import { CtlError } from '../cli/exit.ts';
import type { Refusal } from '../protocol/types.ts';

type Details = NonNullable<Refusal['details']>;

/** The details of a refusal, completed with what an older node says of a field only in its message. */
export function completedDetails(message: string, details: Details = {}): Details {
  const { field } = details;
  if ('problem' in details || typeof field !== 'string' || !message.startsWith(`${field}: `)) return details;
  const problem = message.slice(`${field}: `.length);
  return { ...details, problem, is_unknown: problem.startsWith('no such field in ') };
}

/** Whether a node refused a request because its release lacks this field. */
export function isUnknownField(error: unknown, name: string): boolean {
  if (!(error instanceof CtlError)) return false;
  const { field, is_unknown } = completedDetails(error.message, error.details);
  return is_unknown === true && field === name;
}
