/** How a trial stands, the steps that an operator takes, and what other changes say of it. Changes with `try_on` begin one. */

import { underTrial } from '../../protocol/index.ts';
import type { Payload, Place, Refusal, TrialChange, Verdict } from '../../protocol/types.ts';
import { type Caller, namingTheLeader } from '../change.ts';
import type { ResumeRequest } from '../contract/params.ts';
import { type Refused, refuse } from '../errors.ts';
import type { TrialStatus } from '../trial-control.ts';
import { publishChange } from './publish.ts';
import type { Published } from './types.ts';

export async function readTrial(
  call: Pick<Caller, 'control'>,
): Promise<Verdict<{ readonly trial: TrialStatus | null }, Refusal>> {
  const status = await call.control.trial();
  return status.ok
    ? { ok: true, value: { trial: status.value } }
    : { ok: false, reason: namingTheLeader(call, status.reason) };
}

const outcomes = { promote: 'promoted', abort: 'aborted', resume: null } as const;

// g[impl trial.methods]
export async function takeStep(
  call: Caller,
  step: Exclude<TrialChange['step'], 'ask'>,
  request: ResumeRequest,
): Promise<Verdict<Published, Refusal>> {
  const status = await readTrial(call);
  if (!status.ok) return status;
  const { trial } = status.value;
  if (trial === null) return refuse('not_found', 'no trial is running: `--try-on` begins one');
  const { id, state, ended_seq } = trial;
  const { id: wanted = id, bake_secs: bakeSeconds, ...options } = request;
  if (wanted !== id)
    return refuse('not_found', `trial ${wanted} is not running: the newest is trial ${id}`, { trial: id });
  if (ended_seq !== null) {
    // A job that repeats its command after a time-out gets the same answer.
    if (state === outcomes[step]) return { ok: true, value: { seq: ended_seq, changes: [], trial: id } };
    return refuse('not_found', `no trial is running: trial ${id} was ${state} in version ${ended_seq}`, {
      trial: id,
    });
  }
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
  if (!published.ok) return published;
  const ended = step === 'abort' ? await readTrial(call) : null;
  const note = ended?.ok === true && ended.value.trial?.id === id ? ended.value.trial.note : undefined;
  const notes = note === undefined ? {} : { notes: [...(published.value.notes ?? []), note] };
  return { ok: true, value: { ...published.value, ...notes, trial: id } };
}

// i[impl settings.during-trial]
/**
 * Refuses a command about a tried place even if it changes nothing. Whoever sets the earlier value again means to take the
 * tried one back, and would see a success while the trial goes on to its promotion.
 */
export function refuseTried({ trial }: Payload, isMeant: (place: Place) => boolean): Refused | null {
  const place = trial && [...trial.set, ...trial.unset].find(isMeant);
  return trial === undefined || place === undefined ? null : underTrial(place.name, trial);
}

/** Params that the note names. */
const namedMax = 5;

// i[impl settings.during-trial]
/** For a change that describes a whole state. Files and earlier versions leave the trial out, so they do not end it. */
export function trialNotes({ trial }: Payload): readonly string[] {
  if (trial === undefined) return [];
  const names = [...new Set([...trial.set, ...trial.unset].map(({ name }) => name))].sort();
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  const promotion = trial.promotes ? ', and is promoted by itself when it passes' : '';
  return [
    `The trial of ${names.slice(0, namedMax).join(', ')}${more} goes on${promotion}. Its members keep the tried values until \`grove trial abort\`.`,
  ];
}
