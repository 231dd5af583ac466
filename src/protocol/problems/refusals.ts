/** Refusals whose `details` hold as data what their message says, so that no client has to read the message. */
import { type Refused, refuse } from '../payload/refusal.ts';
import type { ErrorCode, Refusal } from '../types.ts';
import type { Wording } from './wording.ts';

/** A refusal that names commands. The page makes its buttons from `details.actions`. */
export function refuseWithSteps(
  code: ErrorCode,
  { text, actions }: Wording,
  details?: Refusal['details'],
): Refused {
  return refuse(code, text, { ...details, actions });
}

/** A refusal of one field of a request. The command line prints `details.problem` after the name of its own option. */
export function refuseField(field: string, problem: string, details?: Refusal['details']): Refused {
  return refuse('invalid_request', `${field}: ${problem}`, { ...details, field, problem });
}
