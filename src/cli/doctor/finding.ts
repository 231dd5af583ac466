/** One line of `seedling-ctl doctor`. */
import { accessSync } from 'node:fs';
import type { Action } from '../../node/protocol/index.ts';
import { errorCode } from '../../support/files/index.ts';
export interface DoctorFinding {
  /** What was looked at: one word, stable for programs. */
  readonly check: string;
  /**
   * `bad`: somebody has to act. `advice`: no fault, but an action is worthwhile, or the state will soon pass.
   */
  readonly state: 'good' | 'advice' | 'bad';
  readonly message: string;
  /** What to do; null without a next step, or when the message contains the next step. */
  readonly next: string | null;
  /** The commands of `message` and `next`, where the node gave them. */
  readonly actions?: readonly Action[];
  /** What `next` asks to do with the node's process. */
  readonly node?: 'stop' | 'restart';
}

export function good(check: string, message: string): DoctorFinding {
  return { check, state: 'good', message, next: null };
}

export function advice(
  check: string,
  message: string,
  next?: string,
  node?: DoctorFinding['node'],
): DoctorFinding {
  return { ...bad(check, message, next, node), state: 'advice' };
}

export function bad(
  check: string,
  message: string,
  next?: string,
  node?: DoctorFinding['node'],
): DoctorFinding {
  return { check, state: 'bad', message, next: next ?? null, ...(node && { node }) };
}

/** The code of the error that keeps this user from the path; null if there is none. */
export function accessFailure(path: string, mode: number): string | null {
  try {
    accessSync(path, mode);
    return null;
  } catch (error) {
    return errorCode(error);
  }
}
