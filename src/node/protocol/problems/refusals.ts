/**
 * The verdict with which a draft refuses a change, and a method a request. Some refusals have `details` that
 * hold as data what their message says, so that no client has to read the message.
 */
import type { ErrorCode, JsonObject, Refusal } from '../types.ts';
import type { Wording } from './wording.ts';

export interface Refused {
  readonly ok: false;
  readonly reason: Refusal;
}

export function refuse(code: ErrorCode, message: string, details?: JsonObject): Refused {
  return { ok: false, reason: details === undefined ? { code, message } : { code, message, details } };
}

/** A refusal that names commands. The page makes its buttons from `details.actions`. */
export function refuseWithSteps(
  code: ErrorCode,
  { text, actions }: Wording,
  details?: Refusal['details'],
): Refused {
  return refuse(code, text, { ...details, actions });
}

/**
 * A refusal of one field of a request. The command line prints `details.problem` after the name of its own
 * option.
 */
export function refuseField(field: string, problem: string, details?: Refusal['details']): Refused {
  return refuse('invalid_request', `${field}: ${problem}`, { ...details, field, problem });
}
