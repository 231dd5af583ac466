/**
 * The row of a stolen standby in docs/threat-model.md, on real nodes and with the product's own commands. One
 * member is off meanwhile.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  codesOf,
  expectToFollow,
  groveOf,
  type OperatedNode,
  openedBy,
  restarted,
} from '../daemon/secret-nodes.ts';

async function groveWithStandby() {
  const [office, thief, off] = (await groveOf('standby', 'off')) as [
    OperatedNode,
    OperatedNode,
    OperatedNode,
  ];
  await office.run('set', 'vpn-key', 'first', '--kind', 'password', '--on', 'office');
  const added = await office.run('grove', 'standby', 'add', 'standby');
  await expectToFollow(office, thief, off);
  await off.close();
  return { office, thief, off, added };
}

// g[verify terms.key-before-grant]
it('before its revocation a stolen standby leads, cannot make a recovery key, and loses the grove by a recovery', async () => {
  const { office, thief, off, added } = await groveWithStandby();
  expect(added).toMatch(/standby can now read vpn-key on office.*recovery-key create FILE/s);
  await thief.run('grove', 'take-over', '--accept=leader-heard', '--although-removed');
  expect((await thief.attempt('grove', 'recovery-key', 'create', join(thief.dataDir, 'own'))).exitCode).toBe(
    1,
  );
  await thief.run('grove', 'revoke', 'office');
  await expect.poll(() => codesOf(office)).toContain('revoked');

  expect(codesOf(office)).toContain('recovery-key-on-node');
  const key = join(off.dataDir, 'stick');
  await office.run('grove', 'recovery-key', 'create', key);
  expect(readdirSync(office.dataDir).join()).not.toContain('recovery');
  await office.run('grove', 'take-over', '--accept=leader-heard', '--recovery-key', key);
  expect(codesOf(office)).toContain('removed-key-leads');
  await office.run('grove', 'revoke', 'standby', '--recovery-key', key);
  await thief.attempt('grove', 'take-over', '--accept=leader-heard', '--although-removed');
  const back = await restarted(off);
  await expectToFollow(office, back);
  for (const node of [office, back]) expect(codesOf(node).join()).not.toMatch(/removed-key|recovery-key/);
});

it('after its revocation a stolen standby leads the member that was off only until that member meets the leader', async () => {
  const { office, thief, off } = await groveWithStandby();
  await thief.close();
  await office.run('grove', 'revoke', 'standby', '--accept=cut-off');
  await office.run('set', 'vpn-key', 'renewed', '--on', 'office');
  await office.close();

  const [stolen, back] = [await restarted(thief), await restarted(off)];
  await stolen.run('grove', 'peers', 'add', 'off', back.listening[0] ?? '');
  await stolen.run('grove', 'take-over', '--accept=leader-heard', '--although-removed');
  expect(
    (await stolen.attempt('grove', 'recovery-key', 'create', join(stolen.dataDir, 'own'))).exitCode,
  ).toBe(1);
  await stolen.run('grove', 'revoke', 'office');
  await expectToFollow(stolen, back);

  const leader = await restarted(office);
  await expectToFollow(leader, back);
  expect(leader.control.status()).toMatchObject({ role: 'leader', members_count: 2 });
  expect(openedBy(leader, back)).toEqual(['renewed']);
  expect(openedBy(stolen, back)).toEqual([]);
});
