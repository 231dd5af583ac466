/**
 * Pure functions that decide from the stored data whether an enrolment token is valid, and for which
 * machines.
 */
import type { StoredEnrolment, StoredToken } from '../../ports/enrolment-store.ts';
import { parseTimestamp } from '../../protocol/index.ts';
import type { Refusal } from '../../protocol/types.ts';
import { enrolmentLimits } from './limits.ts';

export type TokenState = 'valid' | 'used-up' | 'expired' | 'withdrawn';

export interface TokenUse {
  readonly token: StoredToken;
  readonly enrolments: readonly StoredEnrolment[];
}

// g[impl enrolment.end]
export function stateOfToken({ token, enrolments }: TokenUse, now: number): TokenState {
  if (token.withdrawnAt !== null) return 'withdrawn';
  if ((token.leftMs ?? (parseTimestamp(token.expiresAt) ?? 0) - now) <= 0) return 'expired';
  return enrolments.length >= token.usesMax ? 'used-up' : 'valid';
}

// g[impl enrolment.gate]
/**
 * Whether the leader should accept connections from unknown keys because of this token. True for a valid
 * token, so that machines can enrol. Also true for a token that recently expired or was used up, so that
 * machines can be told why they cannot enrol.
 */
export function opensGate(use: TokenUse, now: number): boolean {
  const state = stateOfToken(use, now);
  if (state === 'valid' || state === 'withdrawn') return state === 'valid';
  const { token, enrolments } = use;
  const endedAt = enrolments.length >= token.usesMax ? enrolments.at(-1)?.at : token.expiresAt;
  // Unknown keys may connect for `explainMs` after the token has ended. If the clock was set back, the
  // token's end can appear to lie far in the future, and unknown keys could connect until then. Taking the
  // absolute difference between now and that end prevents this.
  return Math.abs(now - (parseTimestamp(endedAt ?? '') ?? 0)) < enrolmentLimits.explainMs;
}

// g[impl enrolment.end] g[impl enrolment.once]
/**
 * Returns the reason for refusing this machine, or null if it may enrol. An earlier attempt may have counted
 * as one of the token's uses without making the machine a member. Such a machine may try again even if the
 * token is now used up.
 */
export function refusalOfToken(use: TokenUse, fingerprint: string, now: number): Refusal | null {
  const earlier = use.enrolments.find((enrolment) => enrolment.fingerprint === fingerprint);
  // This machine once became a member with this token. Current members never get as far as this check, so the
  // machine must have been revoked since.
  if (earlier !== undefined && earlier.label !== null) return refuseRevoked;
  const state = stateOfToken(use, now);
  if (state === 'valid' || (state === 'used-up' && earlier !== undefined)) return null;
  const { usesMax, expiresAt, withdrawnAt, withdrawnBecause } = use.token;
  const withdrawals = {
    operator: `was withdrawn at ${withdrawnAt}`,
    restored: 'ended when the leader was restored from a backup',
    'not-leading': 'ended when the node that made it stopped leading',
  };
  const reasons = {
    'used-up': `is used up: it was made for ${usesMax === 1 ? 'one machine' : `${usesMax} machines`}`,
    expired: `expired at ${expiresAt}`,
    withdrawn: withdrawals[withdrawnBecause ?? 'operator'],
  };
  return refuseToken(`the enrolment token ${reasons[state]}`);
}

const advice =
  'run `seedling-ctl token create` on the leader for another one, or invite this machine there: `seedling-ctl token refused` lists it';

/**
 * Builds the refusal for a machine whose token is not accepted. The code `unauthorized` tells the machine
 * that it stays refused until an operator acts.
 */
export function refuseToken(why: string): Refusal {
  return { code: 'unauthorized', message: `${why}; ${advice}` };
}

// g[impl enrolment.revoked]
export const refuseRevoked: Refusal = {
  code: 'unauthorized',
  message:
    'this machine was a member and was revoked, and no token brings it back: run `seedling-ctl invite FINGERPRINT LABEL` on the leader',
};

/**
 * Builds the refusal for a clone, which is a machine with the same key as another machine. `label` is the
 * other machine's label, if that machine is already a member.
 */
export function refuseCopy(label: string | undefined): Refusal {
  const other = label === undefined ? 'another machine that enrols' : `the member ${label}`;
  return {
    code: 'unauthorized',
    message: `this machine has the same key as ${other}: its data directory is a copy, as from a disk image. Run \`seedlingd --new-identity\` here with the node stopped, then start it again. If it is that very machine and lost its database, run \`seedling-ctl join\` with an invite instead`,
  };
}
