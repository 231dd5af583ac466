/** Stand-ins for the members that the parts of a node have gained since their release. */
import type { GroveSystem, NodeSystem } from '../../actors/system.ts';
import type { HealthListener } from '../../actors/trial/health-watch.ts';
import type { ControlSources, GivenSources } from '../daemon/control/control-sources.ts';
import { completed } from './completed.ts';

const nothing = () => {};

export function completeSystem(wrapper: GroveSystem, system: NodeSystem): NodeSystem {
  return completed(wrapper, system, { survey: completed(wrapper.survey, system.survey) });
}

export function completeHealthListener(listener: HealthListener) {
  return completed(listener, { wakeApp: nothing, wakeHealth: nothing, trialEnded: nothing });
}

/** A node whose links are simulated, or that serves no operators, has no such part that could fail or refuse. */
const absentParts = {
  invitedDials: { repeat: nothing },
  carrierOf: () => null,
  refusedMachines: () => [],
  partProblems: () => [],
};

export type OptionalPart = keyof typeof absentParts;

export function completeParts(given: GivenSources, replaced: Pick<ControlSources, 'system' | 'store'>) {
  return completed(given, absentParts, replaced);
}
