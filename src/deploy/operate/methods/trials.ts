/** The methods of trials. A change with `try_on` begins one. */

import * as z from 'zod';
import { result } from '../../../node/operator/method.ts';
import { seqSchema } from '../../../node/operator/schemas.ts';
import { method } from '../../method.ts';
import { readTrial, takeStep } from '../changes/trial-steps.ts';
import { resumeParams, stepParams, widenParams } from '../contract/params.ts';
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
  '/grove/trial/promote': method({
    role: 'publish',
    params: stepParams,
    result: result<Published>(),
    run: (call, request) => takeStep(call, 'promote', request),
  }),
  /** Takes the tried values back. */
  '/grove/trial/abort': method({
    role: 'publish',
    params: stepParams,
    result: result<Published>(),
    run: (call, request) => takeStep(call, 'abort', request),
  }),
  /** Adds `wave` to the members of the trial, or else its next planned wave. */
  '/grove/trial/widen': method({
    role: 'publish',
    params: widenParams,
    result: result<Published>(),
    run: (call, request) => takeStep(call, 'widen', request),
  }),
  /** Lets a paused trial go on. */
  '/grove/trial/resume': method({
    role: 'publish',
    params: resumeParams,
    result: result<Published>(),
    run: (call, request) => takeStep(call, 'resume', request),
  }),
};
