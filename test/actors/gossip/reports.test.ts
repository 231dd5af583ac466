/** Reports of members on their way to the leader, between whole nodes. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { DeployStore } from '../../../src/deploy/ports.ts';
import { StoreError } from '../../../src/node/store/store-error.ts';
import { appOf, create, map } from '../../deploy/apps/actors/app-fixture.ts';
import { lookAtCommits, rollout, TestGrove, type TestNode } from '../test-grove.ts';

let grove: TestGrove;
let isFull = false;
beforeEach(() => {
  grove = new TestGrove();
  isFull = false;
});
afterEach(() => grove.close());

function wrapStore(store: DeployStore): DeployStore {
  return lookAtCommits(store, () => {
    if (isFull) throw new StoreError('disk_full', 'the disk is full: make room');
  });
}

/** How each member that is not up to date stands, by label. */
function status(node: TestNode): { readonly [label: string]: string } {
  const others = rollout(node).members.filter(({ state }) => state !== 'up-to-date');
  return Object.fromEntries(others.map(({ label, state }) => [label, state]));
}

/** From the eighth member on nobody has a link with the leader. */
async function twoHops(count: number): Promise<TestNode[]> {
  const nodes = await grove.formed(count, (number) => (number === 9 ? { wrapStore } : {}));
  const [leader, ...members] = nodes as [TestNode, ...TestNode[]];
  for (const member of members.slice(6)) grove.network.cut(leader.transport, member.transport);
  grove.advance(70_000);
  return nodes;
}

// g[verify report.relay] g[verify report.when] g[verify report.apps] g[verify report.lost-links]
it('the leader names every member rightly within five seconds of a publish, over two hops', async () => {
  const nodes = await twoHops(15);
  const node = (number: number) => nodes[number - 1] as TestNode;
  const leader = node(1);
  expect(status(leader)).toEqual({});

  await leader.set('greeting', 'hello');
  grove.advance(1_000);
  await create(node(10), appOf('printer'));
  await map(node(10), 'printer', 'greeting', 'greeting');
  await node(11).stop();
  await leader.change({ kind: 'revoke', fp: node(12).fingerprint });
  await leader.change({ kind: 'invite', member: grove.node(16).member });
  node(10).hooks.manner = () => ({ exitCode: 1 });
  isFull = true;
  await leader.set('greeting', 'kia ora');
  grove.advance(5_000);
  const wrong = { 'node-9': 'behind', 'node-10': 'failing', 'node-11': 'off' };
  expect(status(leader)).toEqual({ ...wrong, 'node-12': 'revoked', 'node-16': 'invited' });
  const [headline, ...others] = rollout(leader).sentences;
  expect(headline?.text).toBe('11 of 15 members are up to date.');
  expect(others.find(({ text }) => text.startsWith('node-9'))).toMatchObject({
    text: expect.stringContaining('its disk is full'),
    next: expect.stringContaining('free space'),
  });

  isFull = false;
  node(10).hooks.manner = () => ({});
  await leader.set('greeting', 'tena koe');
  grove.advance(5_000);
  expect(status(leader)).toEqual({ 'node-11': 'off', 'node-12': 'revoked', 'node-16': 'invited' });
});

// g[verify report.lost-links]
it('a member that vanished has not answered until its links time out, and is off from then on', async () => {
  const [leader, , lost] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  lost.transport.onSend = () => {};
  await lost.crash();
  grove.advance(2_000);
  expect(status(leader)).toEqual({ 'node-3': 'off' });
  expect(rollout(leader).is_through).toBe(true);
});

// g[verify report.resend]
it('what was handed on over a link that broke is sent again over another one', async () => {
  const nodes = await twoHops(12);
  const leader = nodes[0] as TestNode;
  const far = nodes[9] as TestNode;
  await leader.set('greeting', 'kia ora');
  grove.advance(3_000);
  expect(rollout(leader).members.find(({ label }) => label === 'node-10')).toMatchObject({ seq: far.seq });
  expect(status(leader)).toEqual({});
});

// g[verify store.reports] g[verify report.leader]
it('a restarted leader reads the members’ last reports from its store', async () => {
  const directory = grove.directory();
  const [leader, member] = (await grove.formed(2, (number) => (number === 1 ? { directory } : {}))) as [
    TestNode,
    TestNode,
  ];
  await member.stop();
  grove.advance(10_000);
  await leader.stop();
  const again = grove.node(1, { directory });
  grove.advance(10_000);
  expect(status(again)).toEqual({ 'node-2': 'off' });
});
