/** The verdict with which a draft refuses a change, and a method a request. */
import type { ErrorCode, JsonObject, Refusal } from '../types.ts';

export interface Refused {
  readonly ok: false;
  readonly reason: Refusal;
}

export function refuse(code: ErrorCode, message: string, details?: JsonObject): Refused {
  return { ok: false, reason: details === undefined ? { code, message } : { code, message, details } };
}
