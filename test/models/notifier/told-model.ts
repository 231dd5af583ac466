/**
 * A model of the alarms and all-clears that one finding must cause. It follows the specification, and uses no
 * code of the notifier.
 *
 * The leader learns of a change with some delay, so the model does not know the notifier's clock exactly. It
 * keeps the highest and the lowest time that this clock can show. A message before the highest has reached
 * the grace time is false, and silence after the lowest has passed two grace times is a missed message.
 */

/** `unknown`: the leader cannot know, and its clock stands still. */
export type Sight = 'broken' | 'well' | 'unknown';

export const graceMs = 300_000;
export const stepMs = 5_000;
/** The longest total delay of the health checks, the report to the leader, and the notifier's next look. */
const delayMsMax = 130_000;
/** The tolerance: two intervals between the notifier's looks, and one step of the test. */
const slackMs = 55_000;

export class ToldModel {
  #isTold = false;
  #highestMs = 0;
  #lowestMs = 0;
  /** When each sight was last possible. */
  readonly #possibleMs = new Map<Sight, number>();

  /** Counts one step. `sights`: what a leader without any delay could see now. */
  pass(sights: readonly Sight[], nowMs: number): void {
    for (const sight of sights) this.#possibleMs.set(sight, nowMs);
    const maySee = (sight: Sight) => nowMs - (this.#possibleMs.get(sight) ?? -delayMsMax) < delayMsMax;
    const [news, known] = this.#isTold ? (['well', 'broken'] as const) : (['broken', 'well'] as const);
    // A recovery winds the clock of an alarm back, and a relapse resets that of an all-clear.
    const back = (ms: number) => (this.#isTold ? 0 : Math.max(0, ms - stepMs));
    if (maySee(news)) this.#highestMs += stepMs;
    else if (!maySee('unknown')) this.#highestMs = back(this.#highestMs);
    if (maySee(known)) this.#lowestMs = back(Math.min(this.#lowestMs, 2 * graceMs));
    else if (!maySee('unknown')) this.#lowestMs += stepMs;
  }

  /** The grace time begins again with the leader. */
  restart(): void {
    this.#highestMs = 0;
    this.#lowestMs = 0;
  }

  /** Returns the mistake, if the message is one. */
  hear(sight: 'broken' | 'well'): string | null {
    const what = sight === 'broken' ? 'alarm' : 'all-clear';
    if (this.#isTold === (sight === 'broken')) return `repeated ${what}`;
    // A message arrives within a step, which has not been counted yet.
    const isEarly = this.#highestMs + stepMs < graceMs;
    this.#isTold = !this.#isTold;
    this.restart();
    return isEarly ? `false ${what}` : null;
  }

  /** The message that is overdue, while the leader sees the thing and its receiver answers. */
  missed(nowMs: number): string | null {
    const isSeen = nowMs - (this.#possibleMs.get('unknown') ?? -delayMsMax) >= delayMsMax;
    if (!isSeen || this.#lowestMs <= 2 * graceMs + slackMs) return null;
    return this.#isTold ? 'missed all-clear' : 'missed alarm';
  }
}
