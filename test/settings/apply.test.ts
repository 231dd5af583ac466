/** `grove apply` and `grove export` against a real leader. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode } from '../daemon/secret-nodes.ts';
import { requestOf } from './support.ts';

async function startLeader(...labels: readonly string[]) {
  const [leader] = (await groveOf()) as [OperatedNode];
  for (const label of labels)
    await leader.run('grove', 'invite', createEphemeralIdentity().fingerprint, label);
  const folder = join(leader.dataDir, 'git');
  mkdirSync(folder);
  const write = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const apply = (text: string, ...flags: readonly string[]) =>
    ctl(['--data-dir', leader.dataDir, 'grove', 'apply', write('settings', text), ...flags], {
      env: { TOKEN: 'hunter2', BLANK: '' },
    });
  const seq = async (): Promise<number> => (await leader.json('grove', 'status')).current_seq;
  return { ...leader, write, apply, seq };
}

const withLevels = `set:
  motto: warm
  site-key: {kind: password, file: site.key}
groups:
  north:
    members: [clinic-10, clinic-2]
    set: {motto: cold}
  vault:
    members: [office]
    set: {token: {kind: password, env: TOKEN}}
members:
  clinic-2: {set: {motto: own}}
`;

it('groups, all levels and secrets are one version, and applying them again publishes nothing', async () => {
  const leader = await startLeader('clinic-2', 'clinic-10');
  leader.write('site.key', 'hunter2\nhunter3\n');
  const first = await leader.apply(withLevels, '--message', 'Open the north');
  expect(first).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('as version 4\n') });
  expect(first.stdout).toContain('+ motto (for the group north) = cold\n');
  expect(first.stdout + first.stderr).not.toContain('hunter');
  expect(await leader.run('grove', 'history')).toContain('Open the north');
  expect((await leader.apply(withLevels, '--prune')).stdout).toBe('nothing differs: nothing published\n');
  const exported = await leader.run('grove', 'export');
  expect(exported).toBe(`set:
  motto:
    kind: text
    value: "warm"
groups:
  north:
    members:
      - clinic-2
      - clinic-10
    set:
      motto:
        kind: text
        value: "cold"
  vault:
    members:
      - office
members:
  clinic-2:
    set:
      motto:
        kind: text
        value: "own"
`);
  leader.write('site.key', 'renewed');
  expect((await leader.apply(withLevels)).stdout).toMatch(/^~ site-key: a secret.*\npublished 1 change/);
  await leader.apply('groups: {north: {set: {motto: colder}}}');
  expect(await leader.run('grove', 'export')).toBe(exported.replace('cold', 'colder'));
  expect(await leader.run('grove', 'export', '--seq', '4')).toBe(exported);
});

it('--prune keeps secrets and their groups, a flat file prunes the grove’s level only, and an empty file nothing', async () => {
  const leader = await startLeader('clinic-2', 'clinic-10');
  leader.write('site.key', 'hunter2');
  await leader.apply(withLevels);
  for (const empty of ['', '# nothing\n', '{}', 'set:\ngroups:\n', 'members: {office: {}}'])
    expect(await leader.apply(empty, '--prune')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('is empty'),
    });
  expect((await leader.apply('PORT=80', '--prune')).stdout).toBe(
    'PORT becomes port\n+ port = 80\n- motto (was warm)\npublished 2 changes as version 5\n',
  );
  await leader.apply('set: {port: "80"}', '--prune');
  expect(await leader.json('grove', 'export')).toEqual({
    set: { port: { kind: 'text', value: '80' } },
    groups: { vault: { members: ['office'], set: {} } },
  });
  const params: { name: string }[] = await leader.json('grove', 'params');
  expect(params.map(({ name }) => name)).toEqual(['port', 'site-key', 'token']);
});

it('--dry-run --exit-code ends with 5 for a difference, with 0 without one, and with 1 for another version', async () => {
  const leader = await startLeader();
  await leader.apply('motto: warm');
  const codeOf = async (text: string, ...flags: readonly string[]) =>
    (await leader.apply(text, '--dry-run', '--exit-code', ...flags)).exitCode;
  expect(await codeOf('motto: warm', '--expect-seq', '2')).toBe(0);
  expect(await codeOf('motto: cold')).toBe(5);
  expect(await codeOf('groups: {north: {}}')).toBe(5);
  expect(await codeOf('motto: warm', '--expect-seq', '1')).toBe(1);
  expect((await leader.apply('motto: cold', '--exit-code')).exitCode).toBe(2);
  expect((await leader.apply('motto: cold', '--expect-seq', '1')).exitCode).toBe(1);
  expect((await leader.apply('motto: warm', '--expect-seq', '1')).exitCode).toBe(0);
  expect((await leader.apply('motto: cold', '--try-on', 'office', '--dry-run')).stdout).toBe(
    '~ motto (on trial): warm → cold\nwould be tried on office\n',
  );
  expect(await leader.seq()).toBe(2);
  await leader.apply('key: a secret of the grove', '--secret', 'key');
  expect(await leader.apply('motto: warm', '--prune', '--dry-run', '--exit-code')).toMatchObject({
    exitCode: 0,
    stderr: 'note: Only the grove has the secret key.\n',
  });
  expect(await codeOf('{motto: warm, key: a secret of the grove}', '--prune')).toBe(0);
});

it('a member previews a file too', async () => {
  const [, member] = (await groveOf('clinic-1')) as [OperatedNode, OperatedNode];
  const apply = (stdin: string, ...flags: readonly string[]) =>
    ctl(['--data-dir', member.dataDir, 'grove', 'apply', '-', ...flags], { stdin });
  expect(await apply('set: {motto: warm}', '--dry-run')).toMatchObject({ stdout: '+ motto = warm\n' });
  expect(await apply('set: {}')).toMatchObject({ exitCode: 0 });
  expect((await apply('set: {motto: warm}')).stderr).toContain('not the leader');
});

it('a secret of the grove stays one in a .env file, and no password is repeated', async () => {
  const leader = await startLeader();
  await leader.run('grove', 'param', 'set', 'Door-Code', 'old', '--kind', 'password');
  const text = 'DOOR_CODE=hunter2\nSMTP_PASSWORD=hunter3\nEMPTY=\n';
  for (const flags of [['--dry-run', '--json'], ['--dry-run'], []]) {
    const { exitCode, stdout, stderr } = await leader.apply(text, '--plain', 'SMTP_PASSWORD', ...flags);
    expect(exitCode).toBe(0);
    expect(stdout + stderr).not.toContain('hunter');
  }
  expect(await leader.json('grove', 'params')).toMatchObject([
    { name: 'Door-Code', kind: 'password', value: '', version_seq: 3 },
    { name: 'empty', value: '' },
    { name: 'smtp-password', kind: 'text', value: 'hunter3' },
  ]);
  expect((await leader.apply('EMPTY=', '--prune')).stdout).toContain('- smtp-password (not shown');
});

it('a file that does not fit the grove or the machine is refused with its line', async () => {
  const leader = await startLeader('clinic-2');
  await leader.run('grove', 'param', 'set', 'door-code', 'old', '--kind', 'password');
  for (const [text, exitCode, message] of [
    [
      'set:\n  door-code: hunter2',
      1,
      ':2: set.door-code is a secret, whose value must not stand in this file',
    ],
    ['\nDOOR_CODE=', 1, ':2: DOOR_CODE is a secret, and its value is empty'],
    ['set:\n  key: {kind: password, env: BLANK}', 1, ':2: set.key is a secret, and its value is empty'],
    ['set:\n  key: {kind: password, env: MISSING}', 2, ':2: set.key needs the variable MISSING'],
    ['set:\n  key: {kind: password, file: gone.key}', 2, 'git/gone.key cannot be read'],
    ['groups:\n  north:\n    members: [clinic-3]', 1, ':3: groups.north.members names no member'],
    ['members:\n  clinic-2: {}\n  CLINIC-2: {}', 1, ':3: members.CLINIC-2 is in line 2 too'],
  ] as const)
    expect(await leader.apply(text)).toEqual({
      exitCode,
      stdout: '',
      stderr: expect.stringContaining(message),
    });
  expect(await leader.seq()).toBe(3);
});

it('the node exports and applies a file for the page, and reads no file or variable of its machine', async () => {
  const leader = await startLeader();
  const request = await requestOf(leader);
  expect(await request('/grove/apply-file', { text: 'DB_HOST=a\r\nAPI_TOKEN=hunter2' })).toMatchObject({
    seq: 2,
    renamed: [{ from: 'DB_HOST', to: 'db-host' }, { to: 'api-token' }],
    changes: expect.arrayContaining([
      expect.objectContaining({ name: 'api-token', kind: 'password', new_value: null }),
    ]),
    sealed: ['api-token'],
  });
  expect(await request('/grove/export', {})).toEqual({ seq: 2, text: await leader.run('grove', 'export') });
  const text = `set: {key: {kind: text, file: ${leader.write('local.txt', 'local')}}}`;
  await expect(request('/grove/apply-file', { text })).rejects.toThrow(/^line 1: set.key names a file/);
  await expect(request('/grove/apply-file', { text: '{}', prune: true })).rejects.toThrow('is empty');
});
