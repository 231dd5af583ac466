/** The methods of rollouts: how a version stands on the members, and the requests to try again. */

import * as z from 'zod';
import { changeOptions, pauseAfter, result } from '../../../node/operator/index.ts';
import { nameSchema, paramNameSchema, timeZoneSchema } from '../../../node/operator/schemas.ts';
import { method } from '../../method.ts';
import { type ChangeProgress, failedParamsMax } from '../../rules.ts';
import { restartApp, resumeApp, retryApps } from '../changes/retry.ts';
import { progressParams } from '../contract/params.ts';
import type { Restarted, Resumed, Retried } from '../contract/publish-results.ts';
import type { Rollout } from '../contract/rollout-results.ts';
import { rolloutOf } from '../fleet/rollout.ts';
import { readProgress } from '../fleet/version-progress.ts';

export const rolloutsMethods = {
  /**
   * Which members have the newest version, and why the others do not. Failures with one of `failed_params`
   * come first.
   */
  '/grove/rollout': method({
    role: 'read',
    paged: 'members',
    params: () =>
      z.strictObject({
        time_zone: timeZoneSchema.optional(),
        failed_params: z.array(paramNameSchema).max(failedParamsMax).optional(),
      }),
    result: result<Rollout>(),
    run: async (call, { time_zone, failed_params }) => {
      const rollout = rolloutOf(call.node, time_zone, failed_params);
      await pauseAfter(rollout.members);
      return { ok: true, value: rollout };
    },
  }),
  /**
   * On the leader: whether the members that a version concerns have confirmed it. With `values`: the last
   * change of those.
   */
  '/grove/rollout/change': method({
    role: 'read',
    params: progressParams,
    result: result<ChangeProgress>(),
    run: ({ node }, request) => readProgress(node, request),
  }),
  /** Asks members to try again what they undid or failed. Default: all apps on all members. */
  '/grove/retry': method({
    role: 'publish',
    params: () =>
      z.strictObject({ app: paramNameSchema.optional(), on: nameSchema.optional(), ...changeOptions }),
    result: result<Retried>(),
    run: retryApps,
  }),
  /** Asks a member or a group to run the steps and the probation of a working app again. */
  '/grove/restart': method({
    role: 'publish',
    params: () => z.strictObject({ app: paramNameSchema, on: nameSchema, ...changeOptions }),
    result: result<Restarted>(),
    run: restartApp,
  }),
  /** Asks a member or a group to end a hold of an app that began before this request. */
  '/grove/resume': method({
    role: 'admin',
    params: () => z.strictObject({ app: paramNameSchema, on: nameSchema, ...changeOptions }),
    result: result<Resumed>(),
    run: resumeApp,
  }),
};
