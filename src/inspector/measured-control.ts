/** Notes how long publishes take: two readings of a clock each. */
import type { Execute } from '../operator/index.ts';
import type { Clock } from '../ports/index.ts';

/** Reports how long each publish took, from the request to its answer. */
export function measurePublishes(execute: Execute, clock: Clock, took: (seconds: number) => void): Execute {
  return async (command, actor) => {
    const before = clock.monotonicMs();
    const outcome = await execute(command, actor);
    if (command.type === 'change' && outcome.ok) took((clock.monotonicMs() - before) / 1_000);
    return outcome;
  };
}
