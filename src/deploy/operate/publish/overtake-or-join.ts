/** Plans a trial beside one that no member has begun: the newer values go first, or both are tried together. */

import { bakeSecondsDefault } from '../../../operator/limits.ts';
import { anotherTrial } from '../../../protocol/index.ts';
import type { DeployCaller } from '../../method.ts';
import { changedPlaces } from '../../rules.ts';
import { rolloutOf } from '../fleet/rollout.ts';
import { chooseFirstWave, mayOvertake } from '../fleet/trial-members.ts';
import {
  type Previewed,
  planTrial,
  type Settled,
  sizeNotes,
  type TryOptions,
  type WantedMembers,
} from './plan-trial.ts';
import type { PlannedEdit } from './planned-edit.ts';

// g[impl trial.overtaken] g[impl trial.joined]
/** `previewed` has the newer values alone. Without a waiting trial, this is `planTrial`. */
export async function planBesideWaiting(
  call: DeployCaller,
  previewed: Previewed,
  { waiting, secretValues }: PlannedEdit,
  wanted: WantedMembers,
  options: TryOptions,
): Promise<Settled> {
  const { node } = call;
  const { current, after } = previewed;
  const alone = planTrial(call, previewed, wanted, options);
  if (waiting === undefined || !alone.ok || changedPlaces(current, after).all.length === 0) return alone;
  const { trial, plan, isWanted } = waiting;
  // Any member may be in a later wave.
  const canaries = wanted.waves.length > 0 ? null : (alone.value.change.tryOn?.members ?? []);
  if (mayOvertake(node, current, after, trial, canaries))
    return withNotes(
      alone,
      `This change overtakes trial ${trial.id}, which waits for windows. The leader takes that trial up again afterwards.`,
    );

  // One promotion serves both changes. It must neither skip a person's decision, nor make a finished job depend on one.
  if (options.promote === true ? !plan.promotes && !isWanted : plan.promotes)
    return anotherTrial(current.trial ?? trial);
  const change = { ...previewed.change, waiting: { id: trial.id, is: 'joined' } } as const;
  await node.system.prepare(change, secretValues);
  const both = node.system.preview(change, secretValues);
  if (!both.ok) return both;
  const joined = { change, current, after: both.value ?? after };
  // A member that is away could not answer the new trial, and would pause it.
  const away = new Set(
    rolloutOf(node).members.flatMap(({ fingerprint, state }) =>
      state === 'off' || state === 'silent' ? [fingerprint] : [],
    ),
  );
  const earlier = trial.members.filter((fp) => !away.has(fp));
  const wave = chooseFirstWave(node, current, joined.after, wanted.first, earlier);
  const first = [...new Set([...earlier, ...wave.members])];
  const waves = wanted.waves.length > 0 ? wanted.waves : plan.ahead;
  const bake_secs = Math.max(trial.bake_secs, options.bake_secs ?? bakeSecondsDefault);
  return withNotes(
    planTrial(call, joined, { first, waves }, { ...options, bake_secs }),
    `This change joins trial ${trial.id}, which waits for windows. Both go on as one new trial.`,
    ...sizeNotes(joined.after, { ...wave, members: first }, wanted.first),
  );
}

function withNotes(settled: Settled, ...notes: readonly string[]): Settled {
  return settled.ok
    ? { ok: true, value: { ...settled.value, notes: [...notes, ...settled.value.notes] } }
    : settled;
}
