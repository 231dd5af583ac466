/** Real nodes, one of which accepts fewer inbound links than its grove has members. */
import { expect, it } from 'vitest';
import { readConfiguration } from '../../src/daemon/program/configuration.ts';
import { inboundLinksMaxFor } from '../../src/node/protocol/index.ts';
import { type OperatedNode, operatedNode } from './secret-nodes.ts';

// g[verify dial.hub-bound]
it('the bound on inbound links follows the members, and a setting lowers it for all but the leader', () => {
  const grove = { members: Array.from({ length: 2_000 }, String), leaderFingerprint: 'leader' };
  expect(inboundLinksMaxFor('member', grove)).toBeGreaterThan(2_000);
  expect(inboundLinksMaxFor('member', grove, 10)).toBe(10);
  expect(inboundLinksMaxFor('leader', grove, 10)).toBeGreaterThan(2_000);
});

it('`metered` and the bound are read from flags and variables', () => {
  const read = (words: string[], environment = {}) =>
    readConfiguration(['--data-dir', '/nowhere', ...words], environment, 1);
  const wanted = { metered: true, inboundLinksMax: 9 };
  expect(read(['--metered', '--inbound-links-max', '9'])).toMatchObject(wanted);
  expect(read([], { SEEDLING_METERED: 'true', SEEDLING_INBOUND_LINKS_MAX: '9' })).toMatchObject(wanted);
  expect(() => read(['--inbound-links-max', '0'])).toThrow(
    '--inbound-links-max must be a whole number from 1',
  );
});

// g[verify dial.hub-full] g[verify dial.hub-bound]
it('a full hub says so, here and on the leader', async () => {
  const leader = await operatedNode();
  await leader.run('grove', 'init', '--label', 'office');
  const invite = async (member: OperatedNode, label: string) =>
    (await leader.json('grove', 'invite', member.fingerprint, label)).invite;
  // Of two links that cross, the one dialled by the smaller fingerprint stays: the site's, which is inbound
  // at the hub.
  const nodes = [await operatedNode({ inboundLinksMax: 1 }), await operatedNode({ inboundLinksMax: 1 })];
  const [site, hub] = nodes.sort((left, right) => (left.fingerprint < right.fingerprint ? -1 : 1));
  if (site === undefined || hub === undefined) throw new Error('there are two nodes');
  await hub.run('grove', 'join', await invite(hub, 'hub'));
  await invite(await operatedNode(), 'absent');
  await site.run('grove', 'join', await invite(site, 'site'));
  const full = ({ control }: OperatedNode) =>
    control
      .status()
      .problems.flatMap(({ code, message }) => (code === 'hub-full' ? [message] : []))
      .join();
  await expect.poll(() => full(leader)).toMatch(/hub has as many inbound links/);
  expect(full(hub)).toMatch(/^this node has as many inbound links/);
});
