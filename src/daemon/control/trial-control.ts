/** Answers the operator interface about trials, from the members' reports and the leader's notes. */
import { disownTrial, verdictsOf } from '../../../actors/index.ts';
import { followedBy } from '../../apps/index.ts';
import type { TrialControl } from '../../operator/index.ts';
import { changedPlaces, firstWave, nextWave, planOf, triedPlaces } from '../../protocol/index.ts';
import { chooseTrialMembers } from '../released.ts';
import type { ControlSources } from './control-sources.ts';
import { currentPayload } from './grove-view.ts';
import { outputsOfTrial, trialStatusOf } from './trial-view.ts';

export function createTrialControl(parts: ControlSources): Required<TrialControl> {
  const { system, store, clock } = parts;
  const members = () => verdictsOf(system, clock)?.members ?? [];
  /** The trial that its key's revocation has paused. Once an operator resumes it, changes of other keys leave it alone. */
  let disowned: number | null = null;
  return {
    trial: (id) => trialStatusOf(parts, id),
    trialOutputs: (trial) => outputsOfTrial(parts, trial),
    firstWave: (before, after, wanted) =>
      firstWave(
        { members: members(), payload: before, changed: { ...changedPlaces(before, after), followedBy } },
        wanted,
      ),
    canWiden: true,
    nextWave: (wave) => {
      const payload = currentPayload(parts);
      if (payload?.trial === undefined) return null;
      const { trial } = payload;
      const choosing = {
        members: members(),
        payload,
        changed: { ...triedPlaces(payload, trial), followedBy },
      };
      if (wave === undefined)
        return nextWave(choosing, trial.members, planOf(store.notes().trials, trial).ahead);
      const unplanned = nextWave(choosing, trial.members, [wave]);
      return unplanned === null ? null : { ...unplanned, plannedCount: 0 };
    },
    failedParams: () => system.failures().map(({ name }) => name),
    noteLeftOut: (before, after, places) => system.noteLeftOut(before, after, places),
    failedValues: (before, after) => system.failedValues(before, after),
    recheckTrialKey: (mayPublish) => {
      const trial = currentPayload(parts)?.trial;
      if (trial === undefined || trial.id === disowned) return;
      const { begunBy } = planOf(store.notes().trials, trial);
      if (begunBy === null || mayPublish(begunBy)) return;
      disowned = trial.id;
      disownTrial(system.supervisor.system, 'the key that began it was revoked, or may no longer publish');
    },
    chooseTrialMembers: (before, after, count) => chooseTrialMembers(parts, before, after, count),
  };
}
