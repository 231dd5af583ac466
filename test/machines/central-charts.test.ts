/**
 * A short walk through each of the four central charts, judged by the oracles of `test/models`. That folder
 * visits every state, which takes too long for `npm test`.
 */
import { expect, it } from 'vitest';
import type { AnyStateMachine } from 'xstate';
import { applierModel } from '../models/applier/applier-model.ts';
import { dialModel } from '../models/dial/dial-model.ts';
import { Fault } from '../models/explore.ts';
import type { Model } from '../models/model.ts';
import { peerModel } from '../models/peer/peer-model.ts';
import { publisherModel } from '../models/publisher-model.ts';
import { walkAtRandom } from '../models/random-walks.ts';

/** The seed is fixed in a long run too, because other walks might miss a mutant. */
const runs = { seed: 1, numRuns: 200 };

function checkWalks<Machine extends AnyStateMachine, Memory>(model: Model<Machine, Memory>): void {
  const { id } = model.machine;

  it(`${id} agrees with its oracle on ${runs.numRuns} random walks`, () => walkAtRandom(model, runs));

  it.each(model.mutants.slice(0, 1))(`the same walks of ${id} notice that $mistake`, async ({ machine }) => {
    const walks = walkAtRandom({ ...model, machine }, { ...runs, endOnFailure: true });
    await expect(walks).rejects.toMatchObject({ cause: expect.any(Fault) });
  });
}

checkWalks(peerModel);
checkWalks(applierModel);
checkWalks(publisherModel);
checkWalks(dialModel);
