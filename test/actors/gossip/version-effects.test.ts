/** The search for the version that changed a value of one member. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { effectReader } from '../../../src/deploy/operate/fleet/version-effects.ts';
import { changedNames, payloadView } from '../../../src/node/protocol/index.ts';
import { ctl } from '../../cli/ctl.ts';
import { appOf, create } from '../../deploy/apps/actors/app-fixture.ts';
import { startNode } from '../../node/operator/fixture.ts';
import { rollout, TestGrove, type TestNode } from '../test-grove.ts';

// g[verify store.scopes]
it('a restarted leader finds a cause behind 40 later versions, and reads two payloads for it', async () => {
  const grove = new TestGrove();
  onTestFinished(() => grove.close());
  const directory = grove.directory();
  const [first, site] = (await grove.formed(2, (number) => (number === 1 ? { directory } : {}))) as [
    TestNode,
    TestNode,
  ];
  await first.set('release', '1');
  await create(site, appOf('shop', { follow: { greeting: 'release' } }));
  grove.advance(10_000);
  site.hooks.manner = () => ({ exitCode: 3 });
  await first.set('release', '2');
  const cause = first.seq;
  for (let count = 0; count < 20; count += 1) {
    await first.set('motto', String(count));
    const set = [{ name: 'release', kind: 'text', value: String(count), on: first.fingerprint }] as const;
    await first.change({ kind: 'settings', set });
  }
  expect(first.seq).toBe(cause + 40);
  await first.stop();
  const leader = grove.node(1, { directory });
  grove.advance(120_000);
  const payloadAt = vi.spyOn(leader.store, 'payloadAt');
  expect(rollout(leader).members.find(({ is_self }) => !is_self)?.cause_seq).toBe(cause);
  expect(payloadAt.mock.calls).toEqual([[cause], [cause - 1]]);
});

it('every kind of change has the effect that a comparison of whole payloads gives', async () => {
  const node = await startNode();
  onTestFinished(() => node.stop());
  await node.own.found();
  const members = [node.own, await node.addMember('nelson'), await node.addMember('westport')];
  for (const words of [
    'set release 1',
    'group add north nelson',
    'set release 2 --on north',
    'group add north westport',
    'set release 3 --on westport',
    'set token first-long-secret --kind password --for nelson',
    'group remove north nelson',
    'set key other-long-secret --kind password --on nelson',
    'set release 4 --try-on nelson',
    'trial abort',
    'unset release --on westport',
  ]) {
    node.grove.advance(3_000);
    const { exitCode, stderr } = await ctl(['--data-dir', node.directory, ...words.split(' ')]);
    expect(exitCode, `${words}: ${stderr}`).toBe(0);
  }
  const { store } = node.own;
  const payloadAt = (seq: number) => payloadView(store.payloadAt(seq)?.signed.payload ?? {});
  for (const effectOf of [effectReader(store), effectReader({ ...store, scopeAt: () => null })])
    for (let seq = node.own.seq; seq > 3; seq -= 1)
      for (const { fingerprint } of members) {
        const changed = changedNames(payloadAt(seq - 1), payloadAt(seq), fingerprint);
        expect(effectOf(seq)?.changedFor(fingerprint)).toEqual(changed);
        for (const name of changed) expect(effectOf(seq)?.changedFor(fingerprint, [name])).toEqual([name]);
      }
});
