/** A params file that is applied during a trial, or after a failed one. */
import { beforeEach, describe, expect, it } from 'vitest';
import { trialStatusOf } from '../../../../src/deploy/operate/fleet/trial-view.ts';
import { until } from '../../../actors/test-grove.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { paramOf } from '../../apps/actors/app-fixture.ts';
import {
  apply,
  bakeMs,
  byValue,
  formGrove,
  grove,
  install,
  job,
  leader,
  needsForce,
  one,
  other,
  partsOf,
  ranWith,
  release,
  replaceNode,
  reported,
  shop,
  startAgain,
  status,
} from './trial-grove.ts';

beforeEach(formGrove);

describe('a file that is applied during a trial', () => {
  const key = (value: string) => ({ name: 'key', value, secret: true });
  const motto = { name: 'motto', value: 'new' };
  const tried = [release('1.6'), motto, key('the key that is tried')];
  let id: number;

  beforeEach(async () => {
    await install();
    await apply({ set: tried, ...job });
    id = leader.seq;
  });

  it('waits for the trial if it has the tried values, and changes the values of other members meanwhile', async () => {
    expect(await apply({ set: tried, prune: true, ...job })).toMatchObject({
      value: { changes: [], trial: id },
    });
    expect(await apply({ set: [...tried, release('1.4', 'node-4')] })).toMatchObject({
      value: { seq: id + 1, trial: id },
    });
    const ofCanary = { set: [...tried, release('1.4', 'node-2')] };
    expect(await apply(ofCanary)).toMatchObject({ reason: { code: 'operation_in_progress' } });
    expect(await apply({ ...ofCanary, dry_run: true })).toMatchObject({
      value: { changes: [{ new_value: '1.4' }] },
    });
  });

  it('aborts the trial if it has the earlier value or another one, or prunes a tried one', async () => {
    for (const request of [
      { set: [release('1.5')] },
      { set: [key('another key')] },
      { set: [release('1.6')], prune: true },
    ])
      expect(await apply({ ...request, dry_run: true })).toMatchObject({
        value: { changes: expect.arrayContaining([expect.objectContaining({ change: 'trial-aborted' })]) },
      });
    expect(await apply({ set: [release('1.7')], ...job })).toMatchObject({ value: { trial: id + 1 } });
    expect(await until(grove, trialStatusOf(partsOf(leader), id))).toMatchObject({
      value: { state: 'aborted', reason: 'a newer change replaced it' },
    });
    grove.advance(bakeMs + 20_000);
    expect([reported(), ranWith(other)]).toEqual([
      ['started', 'aborted', 'started', 'passed', 'promoted'],
      ['1.5', '1.7'],
    ]);
  });
});

// g[verify trial.remembered]
it.each([false, true])(
  'a failed value (secret: %s) needs force on every level, until it has passed a trial',
  async (secret) => {
    const key = (value: string, on?: string) => ({ ...release(value, on), name: 'key', secret });
    await apply({ set: [key('the earlier one')] });
    await install(shop({ params: [paramOf('key', { secret })], follow: { key: 'key' } }));
    one.hooks.manner = ({ stdin }) => ({
      exitCode: Number(new TextDecoder().decode(stdin).includes('the bad one')),
    });
    await apply({ set: [key('the bad one', 'node-2'), key('the good one', 'node-3')], ...job });
    const id = leader.seq;
    grove.advance(20_000);
    await leader.stop();
    startAgain(leader);
    grove.advance(35_000);
    // The promotion of a value that reaches nobody proves nothing.
    await apply({ groups: [{ name: 'empty', members: [] }] });
    await apply({ set: [key('the bad one', 'empty')], ...job });
    grove.advance(10_000);
    expect((await status()).state).toBe('promoted');
    const bad = { set: [key('the bad one')] };
    expect(await apply(bad)).toMatchObject(needsForce(`failed in trial ${id}: node-2`));
    expect(await apply({ set: [key('the good one')] })).toMatchObject({ ok: true });
    byValue(one.hooks);
    await apply({ set: [key('the bad one', 'node-4')], ...job });
    grove.advance(bakeMs + 20_000);
    expect(await apply(bad)).toMatchObject({ ok: true });
  },
);

describe('a release that failed on trial', () => {
  const bad = release('breaks confirm');
  const failed = needsForce('--accept failed-value');

  beforeEach(async () => {
    await install();
    await leader.change({ kind: 'recovery-key', key: createPureSigner('a4'.repeat(32)).publicKey });
    await leader.change({ kind: 'standby', add: true, fp: other.fingerprint });
    await apply({ set: [bad], ...job });
    grove.advance(30_000);
  });

  async function replaceLeader(): Promise<void> {
    grove.advance(5_000);
    await leader.crash();
    expect(await other.change({ kind: 'take-over' })).toMatchObject({ ok: true });
    replaceNode(leader, other);
    grove.advance(40_000);
  }

  // g[verify trial.forgotten]
  it.each([false, true])('is forgotten once it has been in force (new leader: %s)', async (isReplaced) => {
    expect(await apply({ set: [bad] })).toMatchObject(failed);
    await apply({ set: [bad], accept: ['failed-value'] });
    await apply({ set: [release('1.7')] });
    if (isReplaced) await replaceLeader();
    expect(await apply({ set: [bad] })).toMatchObject({ ok: true });
  });

  // g[verify trial.inherited]
  it('is known to a new leader, unlike one that was promoted', async () => {
    await apply({ set: [release('1.6')], ...job });
    grove.advance(bakeMs + 20_000);
    await apply({ set: [release('1.7')] });
    await replaceLeader();
    expect(await apply({ set: [bad] })).toMatchObject(failed);
    expect(await apply({ set: [release('1.6')] })).toMatchObject({ ok: true });
  });

  // g[verify trial.unreached]
  describe('and has then passed a trial on an empty group', () => {
    const joining = { groups: [{ name: 'empty', members: ['node-4'] }] };
    const tryOnEmpty = async (options: object) => {
      await apply({ groups: [{ name: 'empty', members: [] }] });
      expect(await apply({ set: [{ ...bad, on: 'empty' }], ...options })).toMatchObject({ ok: true });
      grove.advance(10_000);
    };

    it("stops the group's first member, until a person accepts that", async () => {
      await tryOnEmpty(job);
      expect(await apply(joining)).toMatchObject(needsForce('Unset release on empty'));
      expect(await apply({ ...joining, accept: ['failed-value'] })).toMatchObject({
        value: { notes: expect.arrayContaining([expect.stringContaining('failed in trial')]) },
      });
      expect(await apply({ set: [bad] })).toMatchObject({ ok: true });
    });

    it('stops a member that joins the group before the promotion', async () => {
      await tryOnEmpty({ ...job, promote: false });
      expect(await apply(joining)).toMatchObject(failed);
    });
  });

  // g[verify trial.unreached]
  it('does not stop a member of a group that has had it since before the failure', async () => {
    await apply({
      groups: [{ name: 'north', members: ['node-1'] }],
      set: [release('fails confirm', 'north')],
    });
    await apply({ set: [release('fails confirm')], ...job });
    grove.advance(60_000);
    expect(await apply({ set: [release('fails confirm')] })).toMatchObject(failed);
    expect(await apply({ groups: [{ name: 'north', members: ['node-1', 'node-4'] }] })).toMatchObject({
      ok: true,
    });
  });

  // g[verify trial.own-value]
  it('does not go out untried as the own value of a member that is off', async () => {
    await other.stop();
    grove.advance(5_000);
    expect(await apply({ set: [{ ...bad, on: 'node-4' }], ...job })).toMatchObject(failed);
  });
});
