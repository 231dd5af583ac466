/**
 * The ways by which a revoked machine could come back, on real nodes: its token, its label, and its key as a
 * former leader.
 */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import {
  codesOf,
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  payloadOf,
  restarted,
} from './secret-nodes.ts';

// g[verify removal.token] g[verify enrolment.labels]
it('a token reuses no label of a former member, and revoking a member withdraws its token unless the token is kept', async () => {
  const [office] = (await groveOf()) as [OperatedNode];
  const { token, id } = await office.json(
    'grove',
    'token',
    'create',
    '--uses',
    '9',
    '--label-prefix',
    'site-',
  );
  const enrol = async () => {
    const { fingerprint, control } = await operatedNode({ join: token });
    await expect.poll(() => control.status().is_member).toBe(true);
    return payloadOf(office).members.find(({ fp }) => fp === fingerprint)?.label;
  };
  expect(await enrol()).toBe('site-1');
  await office.run('grove', 'rename', 'site-1', 'Site-2');
  expect(await office.run('grove', 'revoke', 'Site-2', '--keep-token')).toContain(`${id} stays valid`);
  expect(await enrol()).toBe('site-3');
  expect(await office.run('grove', 'revoke', 'site-3')).toContain(
    `${id}, with which site-3 came, is withdrawn`,
  );
  expect(await office.json('grove', 'token', 'list')).toMatchObject([{ state: 'withdrawn' }]);
});

// g[verify removal.key-leads] g[verify removal.recovery-key-origin]
it('a revoked leader that takes the grove back is a problem on every node that held its removal, until a recovery', async () => {
  const [office, next, site] = (await groveOf('next', 'site')) as [OperatedNode, OperatedNode, OperatedNode];
  await office.run('grove', 'hand-over', 'next');
  await expect.poll(() => payloadOf(office).leader_fp).toBe(next.fingerprint);
  const key = join(site.dataDir, 'stick');
  await office.run('grove', 'recovery-key', 'create', key);
  expect(await next.run('grove', 'revoke', 'office')).toContain('recovery key was made while office led');
  await expectToFollow(next, site, office);
  const { seq } = payloadOf(next);

  await office.run('grove', 'take-over', '--accept=leader-heard', '--although-removed');
  await expectToFollow(office, next, site);
  const again = await restarted(site);
  for (const node of [next, again]) {
    expect(codesOf(node)).toContain('removed-key-leads');
    expect((await node.attempt('status')).stdout).not.toContain('Up to date');
    expect(rolloutOf(node.served).members.find(({ is_self }) => is_self)?.state).toBe('failing');
  }

  await next.run('grove', 'take-over', '--accept=leader-heard', '--recovery-key', key, '--from', String(seq));
  await expectToFollow(next, again);
  for (const node of [next, again]) expect(codesOf(node).join()).not.toContain('removed-key');
});

// g[verify removal.key-leads]
it('a recovery on a revoked member is a problem until a second one confirms it', async () => {
  const [office, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const key = join(office.dataDir, 'stick');
  await office.run('grove', 'recovery-key', 'create', key);
  await expectToFollow(office, site);
  await office.run('grove', 'revoke', 'site');
  await expectToFollow(office, site);
  for (const isProblem of [true, false]) {
    await site.run('grove', 'take-over', '--accept=leader-heard', '--recovery-key', key);
    await expectToFollow(site, office);
    for (const node of [office, site]) expect(codesOf(node).includes('removed-key-leads')).toBe(isProblem);
  }
});
