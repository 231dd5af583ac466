/** The methods of trials. A change with `try_on` begins one. */

import * as z from 'zod';
import { result } from '../../../node/operator/method.ts';
import { seqSchema } from '../../../node/operator/schemas.ts';
import { type DeployCaller, method } from '../../method.ts';
import { readTrial, takeStep } from '../changes/trial-steps.ts';
import { resumeParams, stepParams, type WidenRequest, widenParams } from '../contract/params.ts';
import type { Published } from '../contract/publish-results.ts';
import type { TrialStatus } from '../contract/trial-results.ts';

export const trialsMethods = {
  /** The running trial, or else the last one that ended. With `id`: that trial. */
  '/grove/trial': method({
    role: 'read',
    params: () => z.strictObject({ id: seqSchema.optional() }),
    result: result<{ readonly trial: TrialStatus | null }>(),
    run: readTrial,
  }),
  /** Gives the tried values to all members. */
  '/grove/trial/promote': method({ ...taking('promote'), params: stepParams, result: result<Published>() }),
  /** Takes the tried values back. */
  '/grove/trial/abort': method({ ...taking('abort'), params: stepParams, result: result<Published>() }),
  /** Adds `wave` to the members of the trial, or else its next planned wave. */
  '/grove/trial/widen': method({ ...taking('widen'), params: widenParams, result: result<Published>() }),
  /** Lets a paused trial go on. */
  '/grove/trial/resume': method({ ...taking('resume'), params: resumeParams, result: result<Published>() }),
};

/** The common part of the methods that take one step of a trial. */
function taking(step: Parameters<typeof takeStep>[1]) {
  const run = (call: DeployCaller, request: WidenRequest) => takeStep(call, step, request);
  return { role: 'publish', run } as const;
}
