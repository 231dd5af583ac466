/**
 * Counts the durations of publishes as they happen, so that every reader gets the same histogram. The
 * Prometheus library loads with the first scrape and could not take over earlier counts.
 */
import type { Execute } from '../node/operator/index.ts';
import type { Clock } from '../node/ports/index.ts';

/** Upper bounds of the buckets, in seconds. */
const boundsSeconds = [0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10];

export class PublishTimes {
  /** Publishes up to each bound, the shorter ones included. */
  readonly #counts = boundsSeconds.map(() => 0);
  #count = 0;
  #sumSeconds = 0;

  /** Notes how long each publish took, from the request to its answer: two readings of a clock each. */
  measuring(execute: Execute, clock: Clock): Execute {
    return async (command, actor) => {
      const before = clock.monotonicMs();
      const outcome = await execute(command, actor);
      if (command.type === 'change' && outcome.ok) this.#note((clock.monotonicMs() - before) / 1_000);
      return outcome;
    };
  }

  #note(seconds: number): void {
    this.#count += 1;
    this.#sumSeconds += seconds;
    for (const [index, bound] of boundsSeconds.entries())
      if (seconds <= bound) this.#counts[index] = (this.#counts[index] ?? 0) + 1;
  }

  /** The histogram in Prometheus' text format. */
  text(): string {
    const name = 'grove_publish_seconds';
    return [
      `# HELP ${name} From an operator's change to its answer: drafted, signed and on the disk.`,
      `# TYPE ${name} histogram`,
      ...boundsSeconds.map((bound, index) => `${name}_bucket{le="${bound}"} ${this.#counts[index]}`),
      `${name}_bucket{le="+Inf"} ${this.#count}`,
      `${name}_sum ${this.#sumSeconds}`,
      `${name}_count ${this.#count}`,
      '',
    ].join('\n');
  }
}
