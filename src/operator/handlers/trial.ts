/** `/grove/trial`: how a trial stands, and the steps that an operator takes. Changes with `try_on` begin one. */
import * as z from 'zod';
import { bakeSecondsMax } from '../../protocol/index.ts';
import type { Json, TrialChange } from '../../protocol/types.ts';
import { type ChangeOptions, changeOptions, namingTheLeader } from '../change.ts';
import { refuse } from '../errors.ts';
import { defineMethod, type Method, type MethodCall, type MethodOutcome } from '../method.ts';
import { countSchema, noParams, seqSchema } from '../schemas.ts';
import { publishChange } from '../settings/publish.ts';

type OperatorStep = Exclude<TrialChange['step'], 'ask'>;

interface StepParams extends ChangeOptions {
  readonly id?: number | undefined;
  readonly bake_secs?: number | undefined;
}

const stepOptions = () => ({ id: seqSchema.optional(), ...changeOptions });

// g[impl trial.methods]
export const trialMethods: readonly Method[] = [
  defineMethod('/grove/trial', noParams, async (call) => {
    const status = await call.control.trial();
    if (!status.ok) return { ok: false, reason: namingTheLeader(call, status.reason) };
    return { ok: true, value: { trial: status.value as unknown as Json } };
  }),
  ...(['promote', 'abort'] as const).map((step) =>
    defineMethod(
      `/grove/trial/${step}`,
      () => z.strictObject(stepOptions()),
      (call, params) => takeStep(call, step, params),
    ),
  ),
  defineMethod(
    '/grove/trial/resume',
    () => z.strictObject({ ...stepOptions(), bake_secs: countSchema(0, bakeSecondsMax).optional() }),
    (call, params) => takeStep(call, 'resume', params),
  ),
];

const outcomes = { promote: 'promoted', abort: 'aborted', resume: null } as const;

async function takeStep(call: MethodCall, step: OperatorStep, params: StepParams): Promise<MethodOutcome> {
  const status = await call.control.trial();
  if (!status.ok) return { ok: false, reason: namingTheLeader(call, status.reason) };
  const trial = status.value;
  if (trial === null) return refuse('not_found', 'no trial is running: `--try-on` begins one');
  const { id, state, ended_seq } = trial;
  const { id: wanted = id, bake_secs: bakeSeconds, ...options } = params;
  if (wanted !== id)
    return refuse('not_found', `trial ${wanted} is not running: the newest is trial ${id}`, { trial: id });
  // A job that repeats its command after a time-out gets the same answer.
  if (state === outcomes[step]) return { ok: true, value: { seq: ended_seq, changes: [], trial: id } };
  if (ended_seq !== null)
    return refuse('not_found', `no trial is running: trial ${id} was ${state} in version ${ended_seq}`, {
      trial: id,
    });
  if (step === 'resume' && state !== 'paused' && bakeSeconds === undefined) {
    const held = call.control.version();
    return held.ok ? { ok: true, value: { seq: held.value.seq, changes: [], trial: id } } : held;
  }
  const change: TrialChange = {
    kind: 'trial',
    id,
    step,
    ...(bakeSeconds === undefined ? {} : { bakeSeconds }),
  };
  const published = await publishChange(call, change, options);
  return published.ok ? { ok: true, value: { ...published.value, trial: id } as unknown as Json } : published;
}
