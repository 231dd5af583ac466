/**
 * Shows a user's function each node's values, and notes what it throws. The world gives up after a number of
 * violations, so this rule's violations are stored separately: a user's rule that fails must not change the
 * run.
 */
import { errorText } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import { rounded } from '../world/spread.ts';
import { versionInTrace } from '../world/trace.ts';
import type { Check, Violation, World } from '../world/world.ts';

type Watched = ReturnType<typeof storedValuesOf> & Readonly<Record<'node' | 'at' | 'run', number>>;

const violationsMax = 20;
/** Counts for the whole process, because one rule may serve `simulate`, `shrink` and a loop over seeds. */
let runsCount = 0;

export class OwnRule implements Check {
  readonly name = 'watch';
  readonly violations: Violation[] = [];
  readonly #watch: (watched: Watched) => void;
  /** The values that `watch` saw last, as text. */
  readonly #shown = new Map<SimulatedNode, string>();
  readonly #run = ++runsCount;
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
    const holding = storedValuesOf(node);
    const values = JSON.stringify(holding.params);
    if (this.#shown.get(node) === values) return;
    this.#shown.set(node, values);
    const planAt = rounded(time.now - this.#planBeganAt);
    try {
      this.#watch({ node: node.number, at: planAt, run: this.#run, ...holding });
    } catch (error) {
      if (this.violations.length === violationsMax) return;
      const place = { node: node.name, at: time.now };
      const detail = errorText(error);
      this.violations.push({ check: this.name, ...place, step: time.steps, detail });
      const cause = { plan_at: planAt, ...(node.onDisk && { version: versionInTrace(node.onDisk) }) };
      trace.add({ ...place, event: 'violation', detail: `${this.name}: ${detail}`, ...cause });
    }
  }
}

/** The version on the node's disk, and its own values in that version. */
export function storedValuesOf({ onDisk, store }: SimulatedNode) {
  return {
    seq: onDisk?.seq ?? null,
    params: Object.fromEntries(store.params().map(({ name, value }) => [name, value])),
  };
}
