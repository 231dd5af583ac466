/**
 * Records which steps of a plan the grove refused. A refused step changes nothing and so breaks no check:
 * without this list, a plan that does nothing would pass. A request counts as refused until its node says
 * that it is done.
 */
import type { SettledRequest } from '../../../actors/index.ts';

export interface RefusedStep {
  /** In the plan as it was written, whatever the order of its times. */
  readonly index: number;
  readonly reason: string;
}

export class RefusalBook {
  readonly #open = new Set<RefusedStep>();
  #index: number | null = null;

  /** In the order of the plan. A step with several refused requests is listed once. */
  get all(): readonly RefusedStep[] {
    const byIndex = new Map([...this.#open].map((step) => [step.index, step]));
    return [...byIndex.values()].sort((left, right) => left.index - right.index);
  }

  /** The requests that `carryOut` makes belong to the step with this index. */
  during(index: number, carryOut: () => void): void {
    this.#index = index;
    carryOut();
    this.#index = null;
  }

  /**
   * Notes a request, and returns the function that takes its answer. Without an answer, as for a step that
   * has nothing to act on, `reason` stays.
   */
  asked(reason: string): (answer: SettledRequest) => void {
    if (this.#index === null) return () => {};
    const step = { index: this.#index, reason };
    this.#open.add(step);
    return (answer) => {
      if (answer.ok) this.#open.delete(step);
      else step.reason = answer.reason.message;
    };
  }
}
