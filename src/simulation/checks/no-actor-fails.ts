/** No actor of a node throws. The supervisor would replace it, and the request it was working on would be lost. */
import type { Check } from '../world/world.ts';

export function noActorFails(): Check {
  /** Failed actors in the count of each supervisor, by node. A supervisor forgives a failure after a while. */
  const known = new Map<number, number>();
  return {
    name: 'no-actor-fails',
    afterChange: (_world, { number, context }) => {
      const failures = (context?.restarts ?? 0) + (context?.linkFailures.length ?? 0);
      const before = known.get(number) ?? 0;
      if (failures === before) return null;
      known.set(number, failures);
      return failures > before ? 'replaced an actor that failed' : null;
    },
  };
}
