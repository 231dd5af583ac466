/** Passwords that nobody marked, and text that only stands in for one, against a real leader. */
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, openedBy, payloadOf } from '../daemon/secret-nodes.ts';

async function startLeader() {
  const [leader] = (await groveOf()) as [OperatedNode];
  const apply = (stdin: string, ...flags: readonly string[]) =>
    ctl(['--data-dir', leader.dataDir, 'grove', 'apply', '-', ...flags], { stdin });
  return { leader, apply, plainNames: () => payloadOf(leader).params.map(({ name }) => name) };
}

// i[verify settings.seal-looks]
it('a flat file seals and names what looks like a password, unless --secret and --plain decide otherwise', async () => {
  const { leader, apply, plainNames } = await startLeader();
  const file = 'PGPASSWORD=hunter1\nDOOR_CODE=hunter2\nMAP_KEY=for-browsers\nSMTP_PASS=\nDB_HOST=db\n';
  expect((await apply(file, '--secret', 'DOR_CODE')).exitCode).toBe(2);
  const { stdout, stderr } = await apply(file, '--secret', 'DOOR_CODE', '--plain', 'map-key');
  expect(stdout).toMatch(/pgpassword becomes a secret.*\ndoor-code becomes a secret/);
  expect(stdout + stderr).not.toMatch(/hunter|map-key looks like/);
  expect(plainNames()).toEqual(['db-host', 'map-key', 'smtp-pass']);
  expect(openedBy(leader)).toEqual(['hunter2', 'hunter1']);
  expect((await apply(file)).stdout).toContain('nothing differs');
  expect((await apply(file, '--plain', 'PGPASSWORD')).exitCode).toBe(1);
  const changed = await apply('SMTP_PASS: hunter3');
  expect(changed.stderr).toContain('stays plain text as in the grove. --secret smtp-pass');
  expect(changed.stdout + changed.stderr).not.toContain('hunter');
  expect(payloadOf(leader).params).toContainEqual({ name: 'smtp-pass', kind: 'text', value: 'hunter3' });
  await apply('SMTP_PASS: hunter4', '--secret', 'SMTP_PASS');
  expect(plainNames()).toEqual(['db-host', 'map-key']);
});

// i[verify settings.stand-ins]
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

// i[verify ctl.secret-warning]
it('set at a terminal publishes a password as text only after a yes', async () => {
  const { leader, plainNames } = await startLeader();
  const set = (stdin: string) =>
    ctl(['--data-dir', leader.dataDir, 'set', 'wifi-psk', 'hunter2'], { stdin, terminal: true });
  expect((await set('\n')).exitCode).toBe(1);
  expect(plainNames()).toEqual([]);
  await set('y\n');
  expect(plainNames()).toEqual(['wifi-psk']);
});
