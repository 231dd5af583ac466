/** Trials on nodes whose store or control was written for an earlier release. */
import { beforeEach, describe, expect, it } from 'vitest';
import { createNodeControl } from '../../../src/daemon/control/node-control.ts';
import { settingsOf } from '../../../src/operator/index.ts';
import {
  actor,
  bakeMs,
  formGrove,
  grove,
  install,
  leader,
  one,
  optionsOf,
  partsOf,
  release,
  replaceNode,
  status,
  testers,
  tryRelease,
} from './trial-grove.ts';

beforeEach(formGrove);

describe('ports that were written for 0.2.0', () => {
  it('let a member pass a trial with a store that has no newer method', async () => {
    await one.stop();
    replaceNode(
      one,
      grove.node(one.number, {
        ...optionsOf(one.number),
        wrapStore: ({
          notes,
          keepNotes,
          formerLabels,
          apps: { noteChecks, checkedParams, assignments, listing, dueRetries, ...apps },
          ...store
        }) => ({ ...store, apps }),
      }),
    );
    await install();
    await tryRelease('1.6');
    grove.advance(2 * bakeMs);
    expect([(await status()).state, one.param('release')]).toEqual(['promoted', '1.6']);
  });

  it('let a control without the newer methods publish and begin a trial, but not widen it', async () => {
    await install();
    const { firstWave, canWiden, nextWave, failedParams, failedValues, recheckTrialKey, ...control } =
      createNodeControl({ ...partsOf(leader), startedMs: 0, loopbackOnly: true });
    const { set, widenTrial } = settingsOf(control);
    expect(await set({ name: 'zone', value: 'north' }, actor)).toMatchObject({ ok: true });
    expect(await set({ ...release('1.6'), try_on: 1 }, actor)).toMatchObject({ ok: true });
    expect(await testers()).toHaveLength(1);
    expect(await widenTrial({ wave: 2 }, actor)).toMatchObject({
      reason: { message: expect.stringContaining('cannot widen') },
    });
  });
});
