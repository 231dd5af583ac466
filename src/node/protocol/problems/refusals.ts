/**
 * Builds refusals. A refusal is the failed result of a request to a method, or of an attempt to draft a new
 * version. Some refusals repeat the facts of their message as data in `details`, so that no client has to
 * parse the message.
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

/**
 * Builds a refusal whose message suggests commands. The inspector page turns them into buttons, using
 * `details.actions`.
 */
export function refuseWithSteps(
  code: ErrorCode,
  { text, actions }: Wording,
  details?: Refusal['details'],
): Refused {
  return refuse(code, text, { ...details, actions });
}

/**
 * Builds the refusal for one invalid field of a request. The command line prints `details.problem` after the
 * name of the option that corresponds to the field.
 */
export function refuseField(field: string, problem: string, details?: Refusal['details']): Refused {
  return refuse('invalid_request', `${field}: ${problem}`, { ...details, field, problem });
}
