/** The column ADDRESS of `peers`, on real nodes. */
import { expect, it } from 'vitest';
import { groveOf, type OperatedNode, operatedNode } from '../daemon/secret-nodes.ts';

it('peers shows a host name that was given, also after its address was reached', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const site = await operatedNode();
  const name = leader.listening[0]?.replace('127.0.0.1', 'localhost') ?? '';
  await leader.run('invite', site.fingerprint, 'site');
  await site.run('join', name, leader.fingerprint, leader.fingerprint);
  await expect.poll(() => site.json('peers')).toMatchObject([{ reached_at: leader.listening[0] }]);
  expect(await site.run('peers')).toContain(name);
});
