/** The choice of a trial's members as version 0.2.0 exports it: exactly so many in all. */
import { type NodeSystem, verdictsOf } from '../../actors/index.ts';
import type { Clock } from '../ports/index.ts';
import { changedNames, likenessIn, refuseWithSteps, run, say, step } from '../protocol/index.ts';
import type { Payload, Refusal, Result } from '../protocol/types.ts';
import { chooseMembers } from './choose-members.ts';

/** @deprecated Use `firstWave` of the node's control, which finds members for each level of a param. */
export function chooseTrialMembers(
  { system, clock }: { readonly system: NodeSystem; readonly clock: Clock },
  before: Payload,
  after: Payload,
  count: number,
): Result<readonly string[], Refusal> {
  const [likenessBefore, likenessAfter] = [likenessIn(before), likenessIn(after)];
  const changes = new Map<string, readonly string[]>();
  const changedFor = (fp: string) => {
    const likeness = `${likenessBefore(fp)} ${likenessAfter(fp)}`;
    const names = changes.get(likeness) ?? changedNames(before, after, fp);
    changes.set(likeness, names);
    return names;
  };
  const members = verdictsOf(system, clock)?.members ?? [];
  const chosen = chooseMembers({ members, payload: before, changedFor }, count);
  if (chosen.length === count) return { ok: true, value: chosen };
  const found = chosen.length;
  const who =
    found === 0
      ? 'no reachable member has'
      : found === 1
        ? 'only 1 reachable member has'
        : `only ${found} reachable members have`;
  const remedy = found === 0 ? run(step('grove rollout'), 'see') : `use --try-on ${found}`;
  const wording = say`${who} an app that follows a changed param: ${remedy}, or name the members`;
  return refuseWithSteps('requirements_invalid', wording, { field: 'try_on', found });
}
