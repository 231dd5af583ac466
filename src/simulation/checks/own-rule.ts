/**
 * Shows a user's function each node's values, and notes what it throws. The world gives up after a number of violations, so this rule's violations are
 * stored separately: a user's rule that fails must not change the run.
 */
import { errorText } from '../../protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import { rounded } from '../world/spread.ts';
import type { Check, Violation, World } from '../world/world.ts';

type Watched = ReturnType<typeof holdingOf> & { readonly node: number; readonly at: number };

const violationsMax = 20;

export class OwnRule implements Check {
  readonly name = 'watch';
  readonly violations: Violation[] = [];
  readonly #watch: (watched: Watched) => void;
  /** The values that `watch` saw last, as text. */
  readonly #shown = new Map<SimulatedNode, string>();
  #planBeganAt: number | null = null;

  constructor(watch: (watched: Watched) => void) {
    this.#watch = watch;
  }

  beginPlan(world: World): void {
    this.#planBeganAt = world.time.now;
    for (const node of world.running) this.started(world, node);
  }

  started(world: World, node: SimulatedNode): void {
    this.#shown.delete(node);
    this.stored(world, node);
  }

  stored({ time, trace }: World, node: SimulatedNode): void {
    if (this.#planBeganAt === null) return;
    const holding = holdingOf(node);
    const values = JSON.stringify(holding.params);
    if (this.#shown.get(node) === values) return;
    this.#shown.set(node, values);
    try {
      this.#watch({ node: node.number, at: rounded(time.now - this.#planBeganAt), ...holding });
    } catch (error) {
      if (this.violations.length === violationsMax) return;
      const place = { node: node.name, at: time.now };
      const detail = errorText(error);
      this.violations.push({ check: this.name, ...place, step: time.steps, detail });
      trace.add({ ...place, event: 'violation', detail: `${this.name}: ${detail}` });
    }
  }
}

/** The version on the node's disk, and its own values in that version. */
export function holdingOf({ onDisk, store }: SimulatedNode) {
  return {
    seq: onDisk?.seq ?? null,
    params: Object.fromEntries(store.params().map(({ name, value }) => [name, value])),
  };
}
