/** Passwords that nobody marked, and text that only stands in for one, against a real leader. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, openedBy, payloadOf } from '../daemon/secret-nodes.ts';

async function startLeader() {
  const [leader] = (await groveOf()) as [OperatedNode];
  const apply = (stdin: string, ...flags: readonly string[]) =>
    ctl(['--data-dir', leader.dataDir, 'grove', 'apply', '-', ...flags], { stdin });
  return { leader, apply, plainNames: () => payloadOf(leader).params.map(({ name }) => name) };
}

it('a flat file seals and names what looks like a password, unless --secret and --plain decide otherwise', async () => {
  const { leader, apply, plainNames } = await startLeader();
  const file = 'PGPASSWORD=hunter1\nDOOR_CODE=hunter2\nMAP_KEY=for-browsers\nSMTP_PASS=\nDB_HOST=db\n';
  expect((await apply(file, '--secret', 'DOR_CODE')).exitCode).toBe(2);
  const { stdout, stderr } = await apply(file, '--secret', 'DOOR_CODE', '--plain', 'map-key');
  expect(stdout).toMatch(/pgpassword becomes a secret.*\ndoor-code becomes a secret/);
  expect(stdout + stderr).not.toMatch(/hunter|warning/);
  expect(plainNames()).toEqual(['db-host', 'map-key', 'smtp-pass']);
  expect(openedBy(leader)).toEqual(['hunter2', 'hunter1']);
  expect((await apply(file)).stdout).toContain('nothing differs');
  expect((await apply(file, '--plain', 'PGPASSWORD')).exitCode).toBe(1);
  const changed = await apply('SMTP_PASS: hunter3');
  expect(changed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('add --secret smtp-pass') });
  expect(changed.stdout + changed.stderr).not.toContain('hunter');
  await apply('SMTP_PASS: hunter3', '--plain', 'SMTP_PASS');
  expect(payloadOf(leader).params).toContainEqual({ name: 'smtp-pass', kind: 'text', value: 'hunter3' });
  await apply('SMTP_PASS: hunter4', '--secret', 'SMTP_PASS');
  expect(plainNames()).toEqual(['db-host', 'map-key']);
});

it('ciphertext, a placeholder and a pointer replace no password, and the refusal says what to run', async () => {
  const { leader, apply } = await startLeader();
  await apply("DB_PASSWORD='p{{w}}$x'");
  const [sealed, pointer] = [
    'ENC[AES256_GCM,data:AA==,type:str]',
    'version https://git-lfs.github.com/spec/v1\nsize 9\n',
  ];
  for (const [value, remedy] of [
    [sealed, 'sops'],
    ['{{ vault_password }}', 'ansible-playbook'],
    [pointer, 'git lfs pull'],
  ] as const) {
    const refused = { exitCode: 1, stderr: expect.stringContaining(remedy) };
    expect(await apply(`DB_PASSWORD='${value}'`, '--accept=stand-in')).toMatchObject(refused);
    expect(await leader.attempt('set', 'db-password', value)).toMatchObject(refused);
  }
  for (const file of [`DB_HOST=${sealed}`, `host: ${sealed}\nsops:\n  version: 3`, pointer])
    expect((await apply(file)).stderr).toMatch(/sops --decrypt|git lfs pull/);
  expect(payloadOf(leader).seq).toBe(2);
  expect(openedBy(leader)).toEqual(['p{{w}}$x']);
});

it('a request without a kind publishes no password, and one with multiline no private key', async () => {
  const { leader, plainNames } = await startLeader();
  const value = '-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n';
  for (const [wanted, code] of [
    [{ name: 'wifi-psk', value: 'hunter2' }, 'plain-secret'],
    [{ name: 'site-tls', value, kind: 'multiline' }, 'private-key'],
  ] as const) {
    const refused = { reason: { details: { guards: [{ code }] } } };
    expect(await leader.request('/grove/params/set', wanted)).toMatchObject(refused);
    expect(await leader.request('/grove/params/apply', { set: [wanted] })).toMatchObject(refused);
  }
  expect(plainNames()).toEqual([]);
  await leader.request('/grove/params/set', { name: 'wifi-psk', value: 'hunter2', kind: 'text' });
  await leader.run('set', 'site-tls', value, '--accept=private-key');
  expect(plainNames()).toEqual(['site-tls', 'wifi-psk']);
});

it('in a grove with groups, only a new secret needs its readers named', async () => {
  const { leader } = await startLeader();
  await leader.run('set', 'old', 'hunter1', '--kind=password');
  await leader.run('group', 'add', 'sites', leader.fingerprint);
  await leader.run('set', 'old', 'hunter2');
  await expect(leader.run('set', 'new', 'hunter3', '--kind=password')).rejects.toThrow('--for-all');
  await leader.run('set', 'new', 'hunter3', '--kind=password', '--for-all');
  expect(openedBy(leader)).toEqual(['hunter3', 'hunter2']);
});

it('a certificate does not go back without its key, but other values do', async () => {
  const { leader } = await startLeader();
  for (const text of ['one', 'two']) {
    await leader.run('set', 'tls-key', text, '--kind=password');
    for (const name of ['tls-cert', 'motd']) await leader.run('set', name, text);
  }
  await expect(leader.run('revert', '4')).rejects.toThrow('--accept split-pair');
  await leader.run('set', 'tls-key', 'three');
  await expect(leader.run('undo', '6')).rejects.toThrow(/revert 5 tls-cert tls-key.*split-pair/);
  await leader.run('revert', '4', 'motd');
  await leader.run('revert', '4', '--secrets');
  expect(openedBy(leader)).toEqual(['one']);
});

it('a value that takes in a secret becomes one, and never stays plain', async () => {
  const { apply, plainNames } = await startLeader();
  const file = (name: string) => `DB_PASSWORD=hunter2\nDUMP=-p\${DB_PASSWORD}\n${name}="run \${DUMP}"\n`;
  expect((await apply(file('NIGHTLY'))).stdout).toContain(
    'nightly becomes a secret, because it takes one in',
  );
  await apply('WEEKLY=none');
  expect(await apply(file('WEEKLY'))).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('add --secret weekly'),
  });
  await apply(file('WEEKLY'), '--secret', 'weekly');
  expect(plainNames()).toEqual([]);
});

it('`null` is stopped only where it replaces a real secret, also an inherited one', async () => {
  const { leader, apply } = await startLeader();
  await leader.run('group', 'add', 'shops');
  await leader.run('group', 'add', 'staging', 'office');
  await leader.run('set', 'redis-password', 'hunter2', '--kind', 'password', '--on', 'shops');
  await leader.run('set', 'db-password', 'hunter2', '--kind', 'password', '--for-all');
  for (const _run of ['first', 'second'])
    expect(await apply('REDIS_PASSWORD=null', '--on', 'staging')).toMatchObject({ exitCode: 0 });
  for (const on of ['staging', 'office'])
    expect((await apply('DB_PASSWORD=null', '--on', on)).stderr).toContain('--accept stand-in');
});

it('an exponent in a table is refused only where it replaces twelve digits', async () => {
  const { leader } = await startLeader();
  const file = join(leader.dataDir, 'settings.yaml');
  writeFileSync(file, 'members: sites.csv');
  const exitCodes = [];
  for (const cell of ['9E+18', '8964000000000000000', '9E+18', '9e+18', '12345678901', '1E+10']) {
    writeFileSync(join(leader.dataDir, 'sites.csv'), `label,sim\noffice,${cell}\n`);
    exitCodes.push((await leader.attempt('apply', file)).exitCode);
  }
  expect(exitCodes).toEqual([0, 0, 1, 1, 0, 0]);
});
