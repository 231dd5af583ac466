/** Random walks through a model. They reach larger numbers than the exhaustive search, and cost far less. */
import * as fc from 'fast-check';
import type { AnyStateMachine } from 'xstate';
import { Fault, Walker } from './explore.ts';
import type { Model } from './model.ts';

const walkStepsMax = 80;
/** A walk ends the machine in one of this many steps. */
const endingEvery = 20;

/** Takes `numRuns` walks. If the oracle rejects a step, it rejects with the events that led there. */
export async function walkAtRandom<Machine extends AnyStateMachine, Memory>(
  model: Model<Machine, Memory>,
  runs: Pick<fc.Parameters, 'seed' | 'numRuns' | 'endOnFailure'>,
): Promise<void> {
  const walker = new Walker(model, { reach: 'walk' });
  await fc.assert(
    fc.property(
      fc.nat(model.starts.length - 1),
      fc.array(fc.nat(10_000), { minLength: walkStepsMax / 2, maxLength: walkStepsMax }),
      (start, turns) => walk(model, walker, start, turns),
    ),
    runs,
  );
}

function walk<Machine extends AnyStateMachine, Memory>(
  model: Model<Machine, Memory>,
  walker: Walker<Machine, Memory>,
  start: number,
  turns: readonly number[],
): void {
  const first = model.starts[start];
  if (first === undefined) throw new Error('there is no such start');
  const way: string[] = [];
  let situation = walker.begin(first);
  for (const turn of turns) {
    const choices = walker.choices(situation).filter(({ type }) => {
      return turn % endingEvery === 0 || !(model.endings?.test(type) ?? false);
    });
    const choice = choices[turn % choices.length];
    if (choice === undefined) return;
    way.push(choice.type);
    try {
      situation = walker.step(situation, choice);
    } catch (cause) {
      throw new Fault(`${String(cause)}\n  ${way.join('\n  ')}`, { cause });
    }
  }
}
