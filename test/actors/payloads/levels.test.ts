/** Groups and own values on whole nodes: what their stores hold, and when their apps run. */
import { afterEach, expect, it } from 'vitest';
import { readHistory } from '../../../src/node/operator/read-history.ts';
import { memberLabelName, signerOfSeed, signRecovery } from '../../../src/node/protocol/index.ts';
import { appOf, create, map, paramOf, runsOf } from '../../deploy/apps/actors/app-fixture.ts';
import { TestGrove, type TestNode, until } from '../test-grove.ts';

const grove = new TestGrove();
afterEach(() => grove.close());

const ntp = (value: string) => ({ name: 'ntp', kind: 'text', value }) as const;

async function follow(node: TestNode, name: string): Promise<void> {
  await create(node, appOf('web', { params: [paramOf('value')] }));
  await map(node, 'web', 'value', name);
}

// g[verify levels.own-label]
it('an app follows the label of its member through a rename, and no event calls the label a param', async () => {
  const [leader, member, other] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  await follow(member, memberLabelName);
  await leader.change({ kind: 'rename', fp: other.fingerprint, label: 'clinic-3' });
  await leader.change({ kind: 'rename', fp: member.fingerprint, label: 'clinic-2' });
  grove.advance(1_000);
  expect(runsOf(member)).toEqual([
    ['bound', { value: 'node-2' }],
    ['changed', { value: 'clinic-2' }],
  ]);
  expect([member.store.params(), member.store.apps.missingFollows()]).toEqual([[], []]);
  expect(JSON.stringify(member.eventsOfType('grove.payload-applied'))).not.toContain(memberLabelName);
});

// g[verify levels.after-upgrade]
it('a node whose store has the grove’s value, as a released program leaves it, gives its apps its own at the start', async () => {
  const directory = grove.directory();
  const [leader, member] = (await grove.formed(2, (number) => (number === 2 ? { directory } : {}))) as [
    TestNode,
    TestNode,
  ];
  await leader.set('ntp', 'grove');
  grove.advance(1_000);
  await leader.change({ kind: 'settings', set: [{ ...ntp('own'), on: member.fingerprint }] });
  grove.advance(1_000);
  member.store.projectParams({ params: [ntp('grove')] }, member.seq);
  await follow(member, 'ntp');
  await member.stop();

  const upgraded = grove.node(2, { directory });
  grove.advance(1_000);
  expect([runsOf(upgraded), upgraded.store.repaired]).toEqual([[['changed', { value: 'own' }]], null]);
});

// g[verify levels.carried] g[verify store.messages]
it('a recovery from a version with a trial keeps the groups, and does not revive the trial that was aborted', async () => {
  const [leader, member, other] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  const recovery = signerOfSeed('7e'.repeat(32));
  await leader.change({ kind: 'recovery-key', key: recovery.publicKey });
  const groups = [{ name: 'north', add: [member.fingerprint], remove: [] }];
  await leader.change({ kind: 'settings', groups, set: [{ ...ntp('north'), on: 'north' }] });
  const tryOn = { members: [member.fingerprint], bakeSeconds: 600, promotes: false };
  await leader.change({ kind: 'settings', set: [{ ...ntp('bad'), on: 'north' }], tryOn });
  const id = leader.seq;
  grove.advance(1_000);
  expect(member.param('ntp')).toBe('bad');
  await leader.change({ kind: 'trial', id, step: 'abort', message: 'the clock jumped' });
  grove.advance(1_000);
  const history = await until(grove, readHistory(leader, { limit: 2 }));
  expect(history.map(({ message }) => message)).toEqual(['the clock jumped', undefined]);

  const groveId = other.context.membership?.groveId ?? '';
  const grant = signRecovery({ groveId, recovery: 1, leaderFingerprint: other.fingerprint }, recovery);
  await other.change({ kind: 'take-over', from: id, recovery: { number: 1, grant } }, { force: true });
  grove.advance(1_000);
  expect([member.context.membership?.leaderFingerprint, member.param('ntp')]).toEqual([
    other.fingerprint,
    'north',
  ]);
});
