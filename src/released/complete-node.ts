/** Stand-ins for the members that the parts of a node have gained since their release. */
import { completed } from './completed.ts';

type Surveyed = { readonly survey: object };

const nothing = () => {};

export function completeSystem<System extends Surveyed>(wrapper: Surveyed, system: System): System {
  return completed(wrapper, system, { survey: completed(wrapper.survey, system.survey) });
}

/** A node whose links are simulated, or that serves no operators, has no such part that could fail or refuse. */
const absentParts = {
  invitedDials: { repeat: nothing },
  carrierOf: () => null,
  refusedMachines: () => [],
  partProblems: () => [],
};

export type OptionalPart = keyof typeof absentParts;

export function completeParts<Given extends object, Replaced extends object>(
  given: Given,
  replaced: Replaced,
) {
  return completed(given, absentParts, replaced);
}
