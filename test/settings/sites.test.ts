/** A params file whose sites differ from the members of the grove, on a real leader. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, openedBy, operatedNode, payloadOf } from '../daemon/secret-nodes.ts';
import { requestOf } from './support.ts';

const leavingOut = ['--prune', '--accept', 'not-joined'];
const ended = (exitCode: number, words: string) => ({ exitCode, stderr: expect.stringContaining(words) });

/** The members are only invited. The fingerprint of the first is 1111…, and so on. */
async function leaderOf(...labels: string[]) {
  const [leader] = (await groveOf()) as [OperatedNode];
  for (const [index, label] of labels.entries())
    await leader.run('invite', String(index + 1).repeat(64), label);
  const apply = (stdin: string, ...flags: string[]) =>
    ctl(['--data-dir', leader.dataDir, 'apply', '-', ...flags], { stdin, env: { KEY: 'hunter2' } });
  return { leader, apply };
}

const file = (north: string, entries: string, south = '') =>
  `groups: {north: {members: [${north}]}, south: {members: [${south}]}}\nmembers: {${entries.replaceAll(/\w+/g, '$&: {set: {town: $&}}')}}`;

it('leaves out sites that have not joined, unless their label may be meant for a member', async () => {
  const { leader, apply } = await leaderOf('nelson', 'picton');
  const all = 'nelson, picton, napier';
  expect(await apply(file(all, all))).toMatchObject(ended(1, '--accept not-joined'));
  expect(await apply(file(all, all), ...leavingOut)).toMatchObject(
    ended(0, '1 site has not joined yet, and is left out: napier.'),
  );
  const request = await requestOf(leader);
  expect(await request('/grove/apply-file', { text: file(all, all), accept: ['not-joined'] })).toMatchObject({
    not_joined: ['napier'],
  });

  const misspelt = all.replace('picton', 'pitcon');
  for (const text of [
    file(misspelt, misspelt),
    file(all, misspelt),
    file(misspelt, all),
    file(misspelt, all, 'picton'),
    file('nelson', all, 'pitcon'),
  ])
    expect(await apply(text, ...leavingOut, '--accept=holding')).toMatchObject(
      ended(1, 'would take values or groups from picton'),
    );
  for (const meant of [file('nelson, napier', all), file('nelson, gore', all, 'picton')])
    expect(await apply(meant, ...leavingOut, '--dry-run')).toMatchObject({ exitCode: 0 });
  await leader.run('rename', 'picton', 'waitohi');
  expect(await apply(file(all, all), ...leavingOut)).toMatchObject(ended(1, 'groups from waitohi'));
});

it('does not take the number of a site for the beginning of a fingerprint', async () => {
  const { leader, apply } = await leaderOf('1041', '1042');
  const text = 'members: {"2222": {set: {town: Gore}}, "11111": {set: {town: Nelson}}}';
  expect(await apply(text, ...leavingOut)).toMatchObject(ended(0, 'left out: 2222'));
  expect(payloadOf(leader).values).toMatchObject([{ on: '1'.repeat(64), value: 'Nelson' }]);
});

it('publishes the values and groups of a table, and no column of a secret', async () => {
  const { leader, apply } = await leaderOf('nelson', 'picton');
  const path = join(leader.dataDir, 'sites.csv');
  const applyTable = (table: string, ...flags: string[]) => {
    writeFileSync(path, table);
    return apply(`members: ${path}`, ...flags);
  };
  const groups = () =>
    payloadOf(leader).groups?.map(({ name, members }) => `${name} ${members.map((fp) => fp[0])}`);
  await applyTable('label,groups,till\nnelson,north,007\npicton,north,8');
  const emptied = 'label,groups,till\nnelson,north,007\npicton,,';
  expect((await applyTable(emptied)).stdout).toContain('nothing differs');
  expect(groups()).toEqual(['north 1,2']);
  // The fingerprint of picton begins like this label.
  expect(await applyTable(`${emptied}\n2222,north,9`, ...leavingOut)).toMatchObject(
    ended(0, 'left out: 2222'),
  );
  expect(groups()).toEqual(['north 1']);
  expect(payloadOf(leader).values).toMatchObject([{ name: 'till', value: '007' }]);

  const secret = 'label,wifi-password\nnelson,hunter2';
  const warned = await applyTable(secret, '--dry-run');
  expect(warned).toMatchObject(ended(1, 'wifi-password looks like a secret'));
  expect(JSON.stringify(warned)).not.toContain('hunter2');
  expect(await ctl(['check', '-'], { stdin: `members: ${path}` })).toMatchObject(
    ended(1, 'looks like a secret'),
  );
  await leader.run('set', 'wifi-password', 'other', '--kind', 'password', '--for-all');
  expect(await applyTable(secret)).toMatchObject(ended(1, 'sites.csv:2: wifi-password is a secret'));
});

// g[verify secret.own-label]
it("gives a site its own secret only under a label that an admin chose for that site's key", async () => {
  const { leader, apply } = await leaderOf('nelson', 'picton');
  const give = (label: string) => apply(`members: {${label}: {set: {key: {kind: password, env: KEY}}}}`);
  const confirm = async (label: string, cause: string) => {
    const refused = await give(label);
    expect(refused).toMatchObject(ended(1, cause));
    await leader.run(...(/`(rename .*?)`/.exec(refused.stderr)?.[1] ?? '').split(' '));
    expect(await give(label)).toMatchObject({ exitCode: 0 });
  };
  await give('nelson');
  expect(await give('picton')).toMatchObject({ exitCode: 0 });
  await leader.run('revoke', 'picton');
  await leader.run('invite', '2'.repeat(64), 'picton');
  expect(await give('picton')).toMatchObject({ exitCode: 0 });
  await leader.run('revoke', 'picton');
  await leader.run('invite', '3'.repeat(64), 'picton');
  await confirm('picton', 'Another machine had the label picton');

  const machine = await operatedNode();
  await machine.run('join', (await leader.json('token', 'create', '--label-prefix', 'shop-')).token);
  await confirm('shop-1', 'No admin chose the label shop-1');
  await expect.poll(() => openedBy(machine)).toEqual(['hunter2']);
});
