/**
 * Tests a machine against its model: the paths through all its states, random walks, and mutants that the
 * oracle must reject.
 */
import { describe, expect, it } from 'vitest';
import type { AnyStateMachine } from 'xstate';
import { isLongRun } from '../long-run.ts';
import { type Exploration, explore, Fault, replay, Walker } from './explore.ts';
import { partsOf } from './marks.ts';
import type { Model } from './model.ts';
import { walkAtRandom } from './random-walks.ts';

/** Walks by chance; more of them for a long run: `MODEL_WALKS=100000 npx vitest run test/models`. */
const walks = Number(process.env.MODEL_WALKS ?? '') || 20;
const seed = Number(process.env.MODEL_SEED ?? '') || 20_260_507;
const walkTimeoutMs = 300_000 + walks * 500;

export function checkModel<Machine extends AnyStateMachine, Memory>(model: Model<Machine, Memory>): void {
  let explored: Exploration | null = null;
  const exploration = () => {
    explored ??= explore(model);
    return explored;
  };

  describe(`the model of ${model.machine.id}`, () => {
    it('agrees with the oracle on every step from every state within reach', () => {
      const { states, steps, paths, longest } = exploration();
      if (process.env.MODEL_REPORT === '1') {
        const parts = partsOf(model.machine).length;
        process.stderr.write(
          `${model.machine.id}: ${parts} states and transitions, ${states} situations, ${steps} steps, ${paths.length} paths up to ${longest} long, ${model.mutants.length} mutants\n`,
        );
      }
      expect(states).toBeGreaterThan(1);
      expect(steps).toBeGreaterThan(states);
    });

    it('takes every transition in every state, except those listed with a reason', () => {
      const { parts } = exploration();
      const missed = partsOf(model.machine).filter((part) => !parts.has(part));
      expect(missed.toSorted()).toEqual(Object.keys(model.unreachable).toSorted());
    });

    it('reaches the same state when its longest paths are replayed', () => {
      const walker = new Walker(model, { reach: 'graph' });
      const longest = exploration().paths.toSorted((left, right) => right.labels.length - left.labels.length);
      for (const path of longest.slice(0, replaysMax)) {
        expect(replay(model, walker, path).key).toBe(path.end);
      }
    });

    // Mutants test the oracle and not the machine, and each takes an exploration of its own.
    it.each(isLongRun ? model.mutants : model.mutants.slice(0, 1))(
      'notices that $mistake',
      ({ machine, complaint }) => {
        const fault = faultOf(() => explore(model, machine));
        expect(fault).toBeInstanceOf(Fault);
        expect(fault?.message).toMatch(complaint);
      },
    );

    it(
      `agrees with the oracle on ${walks} long walks by chance`,
      () => walkAtRandom(model, { seed, numRuns: walks }),
      walkTimeoutMs,
    );
  });
}

function faultOf(take: () => unknown): Error | null {
  try {
    take();
    return null;
  } catch (error) {
    if (error instanceof Error) return error;
    throw error;
  }
}

/** Number of replayed paths. Replaying them takes as long as exploring. */
const replaysMax = isLongRun ? 60 : 3;
