/** Checks that a node answers every operator request, unless its process dies first. */
import type { Check } from '../world/world.ts';

export function requestsAreAnswered(): Check {
  return {
    name: 'requests-are-answered',
    atEnd: (world) =>
      world.findings(({ process, unanswered }) =>
        process === null || unanswered.size === 0
          ? null
          : `has not answered ${[...unanswered.values()].slice(0, 4).join(', ')}`,
      ),
  };
}
