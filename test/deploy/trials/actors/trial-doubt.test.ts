/** A trial is paused when its members or its leader can no longer vouch for it. */
import { beforeEach, describe, expect, it } from 'vitest';
import { reviveStore } from '../../../../src/backup/revival.ts';
import { openDeployStore } from '../../../../src/deploy/store/index.ts';
import { disownTrial, trialName } from '../../../../src/deploy/trials/actors/trial-state.ts';
import { problemsOf, rollout } from '../../../actors/test-grove.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import {
  bakeMs,
  formGrove,
  grove,
  install,
  leader,
  one,
  optionsOf,
  other,
  ranWith,
  reported,
  seen,
  startAgain,
  status,
  step,
  tryRelease,
  two,
} from './trial-grove.ts';

beforeEach(formGrove);

describe('a trial in doubt', () => {
  beforeEach(() => install());

  // g[verify trial.paused]
  it('is paused when a member is off for a quarter of an hour, and stays so when the member is back', async () => {
    const id = await tryRelease('1.6');
    grove.advance(10_000);
    await two.crash();
    grove.advance(14 * 60_000);
    expect(await status()).toMatchObject({
      state: 'baking',
      text: expect.stringContaining('clock waits for node-3'),
    });
    grove.advance(2 * 60_000);
    expect(await status()).toMatchObject({ state: 'paused', reason: 'node-3 is off' });
    expect(problemsOf(leader)).toMatchObject([{ code: 'trial-paused' }]);
    startAgain(two);
    grove.advance(5 * bakeMs);
    expect(await status()).toMatchObject({
      state: 'paused',
      members: [{ state: 'confirmed' }, { state: 'confirmed' }],
    });
    await step('resume', id);
    grove.advance(bakeMs - 1_000);
    expect(other.param('release')).toBe('1.5');
    grove.advance(10_000);
    expect(reported()).toEqual(['started', 'paused', 'resumed', 'passed', 'promoted']);
  });

  it('waits for a member that is cut off unnoticed, and says after the abort that it has the tried values', async () => {
    const id = await tryRelease('1.6');
    grove.advance(bakeMs);
    for (const link of two.transport.links) link.send = () => true;
    grove.advance(20_000);
    expect([(await status()).state, (await seen(two))?.text]).toEqual(['asking', 'does not answer']);
    await step('abort', id);
    grove.advance(10_000);
    expect(await status()).toMatchObject({
      ...{ state: 'aborted', verdict: null },
      text: expect.stringContaining('node-3 has the tried values until it is back'),
    });
    expect((await seen(one))?.has_tried_values).toBeUndefined();
  });

  it('is paused when a member is revoked, or an operator holds its app', async () => {
    await one.askApp('shop', { what: 'hold', lastGood: false, forMs: null });
    const id = await tryRelease('1.6');
    grove.advance(20_000);
    expect(await status()).toMatchObject({
      state: 'paused',
      reason: expect.stringContaining('shop is held'),
    });
    await one.askApp('shop', { what: 'resume' });
    await step('resume', id);
    grove.advance(15_000);
    expect(await status()).toMatchObject({ state: 'baking' });
    await leader.change({ kind: 'revoke', fp: two.fingerprint });
    grove.advance(2 * bakeMs);
    expect(await status()).toMatchObject({ state: 'paused', reason: 'a member of the trial was revoked' });

    // A trial without members cannot be resumed.
    await leader.change({ kind: 'revoke', fp: one.fingerprint });
    const advice = [
      (await status()).next,
      problemsOf(leader).find(({ code }) => code === 'trial-paused')?.message,
    ];
    expect(advice).toEqual(Array(2).fill(expect.stringMatching(/^(?!.*resume).*trial abort/)));
  });

  it('goes on when its machine fails and is replaced', async () => {
    await tryRelease('1.6');
    leader.system.supervisor.system.get(trialName).send({ type: 'trial.judged', judgement: null });
    grove.advance(2 * bakeMs);
    expect([leader.context.restarts, leader.failures, reported()]).toEqual([
      0,
      [],
      ['started', 'passed', 'promoted'],
    ]);
  });

  // g[verify trial.paused-after-start]
  it('stays paused after a restart of the leader, and is still aborted by a failure', async () => {
    await tryRelease('1.6');
    disownTrial(leader.system.supervisor.system, 'a doubt');
    await leader.crash();
    startAgain(leader);
    grove.advance(2 * bakeMs);
    expect(await status()).toMatchObject({ state: 'paused', reason: 'a doubt' });
    one.hooks.manner = () => ({ exitCode: 1 });
    grove.advance(10_000);
    expect(await status()).toMatchObject({ state: 'aborted', verdict: 'failed' });
  });

  it('is paused after a restore of the leader, also from a backup of the newest version', async () => {
    await tryRelease('1.6');
    await leader.stop();
    const store = openDeployStore({ directory: optionsOf(leader.number).directory });
    reviveStore(store, [], new Date(leader.clock.now()));
    store.close();
    startAgain(leader);
    grove.advance(2 * bakeMs);
    expect(await status()).toMatchObject({ state: 'paused', reason: expect.stringContaining('restored') });
  });

  // g[verify trial.waves]
  it('says that its plan is lost after a takeover, and advises the next wave and not the promotion', async () => {
    await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
    await leader.change({ kind: 'standby', add: true, fp: other.fingerprint });
    const id = await tryRelease('1.6', false);
    grove.advance(5_000);
    expect((await status()).plan_lost).toBeUndefined();
    await leader.crash();
    await other.change({ kind: 'take-over' });
    grove.advance(5 * bakeMs);
    await step('resume', id, other);
    grove.advance(bakeMs + 10_000);
    expect(await status(other)).toMatchObject({
      state: 'passed',
      text: expect.stringContaining('further waves are lost'),
      actions: [{ command: 'grove trial widen' }, { command: 'grove trial abort' }],
    });
  });

  it.each(['take-over', 'hand-over'] as const)(
    'is paused after a %s, until the new leader resumes it',
    async (kind) => {
      await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
      await leader.change({ kind: 'standby', add: true, fp: other.fingerprint });
      const id = await tryRelease('1.6');
      grove.advance(bakeMs - 5_000);
      if (kind === 'take-over') await leader.crash();
      const moved =
        kind === 'take-over' ? other.change({ kind }) : leader.change({ kind, fp: other.fingerprint });
      expect(await moved).toMatchObject({ ok: true });
      grove.advance(5 * bakeMs);
      expect(await status(other)).toMatchObject({
        id,
        state: 'paused',
        reason: expect.stringContaining('replaced'),
      });
      expect(ranWith(other)).toEqual(['1.5']);
      await step('resume', id, other);
      grove.advance(bakeMs + 10_000);
      expect(reported(other)).toEqual(['paused', 'resumed', 'passed', 'promoted']);
    },
  );
});

// g[verify report.lost-after]
it('a leader that was replaced is not lost after a version of its successor, however late its links end', async () => {
  await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
  await leader.change({ kind: 'standby', add: true, fp: other.fingerprint });
  grove.advance(5_000);
  for (const link of leader.transport.links) link.send = () => true;
  expect(await other.change({ kind: 'take-over' })).toMatchObject({ ok: true });
  grove.advance(10_000);
  await other.set('release', '1.6');
  grove.advance(1_000);
  await leader.crash();
  grove.advance(60_000);
  const { members, is_through } = rollout(other);
  const former = members.find(({ fingerprint }) => fingerprint === leader.fingerprint);
  expect([former?.state, former?.lost_after, is_through]).toEqual(['off', null, true]);
});
