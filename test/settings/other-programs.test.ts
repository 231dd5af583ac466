/** Files of Compose, Ansible and Hiera, applied to a real leader. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { allValues, isSealed } from '../../src/node/protocol/index.ts';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, openedBy, payloadOf } from '../daemon/secret-nodes.ts';

const sample = (name: string) => readFileSync(new URL(`samples/${name}`, import.meta.url), 'utf8');
const apply = ({ dataDir }: OperatedNode, stdin: string, ...flags: readonly string[]) =>
  ctl(['--data-dir', dataDir, 'apply', '-', ...flags], { stdin });

function valuesOn(node: OperatedNode, on?: string) {
  const values = allValues(payloadOf(node)).filter((value) => value.on === on);
  return Object.fromEntries(values.map((value) => [value.name, isSealed(value) ? null : value.value]));
}

it('the samples give the values that their own readers give, and their export changes nothing', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  // The output of python-dotenv, PyYAML's safe_load and Ruby's YAML.safe_load_file.
  const read: Record<string, object> = JSON.parse(sample('read.json'));
  for (const [file, values] of Object.entries(read)) {
    const { stdout } = await apply(leader, sample(file), '--prune', '--json');
    const renamed: { from: string; to: string }[] = JSON.parse(stdout).renamed;
    const expected = Object.entries(values).map(([name, value]) => [
      renamed.find(({ from }) => from === name)?.to ?? name,
      Array.isArray(value) ? value.map((item) => String(item).trimEnd()).join('\n') : String(value),
    ]);
    expect(valuesOn(leader)).toEqual(Object.fromEntries(expected));
    for (const text of [sample(file), await leader.run('export')])
      expect((await apply(leader, text, '--prune')).stdout).toContain('nothing differs');
  }
  await apply(leader, 'set: {classes: [one, two]}');
  expect(valuesOn(leader).classes).toBe('one\ntwo');
});

it('--flatten names nested values by their paths, seals nested passwords and leaves nulls out', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const file = [
    'lookup_options: {"^site::.*": {merge: deep}}',
    'site::time: {zone: UTC, servers: [a, b], proxy: null, extra: {}}',
    'users: [{name: ana}, {name: ben}]',
    'passwords: {ana: hunter1}',
    'env: [{name: DB_PASSWORD, value: hunter2}]',
  ].join('\n');
  expect(await apply(leader, file)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('add --flatten'),
  });
  const { stdout, stderr } = await apply(leader, file, '--flatten');
  expect(valuesOn(leader)).toEqual({
    'site-time-zone': 'UTC',
    'site-time-servers': 'a\nb',
    'users-0-name': 'ana',
    'users-1-name': 'ben',
    'passwords-ana': null,
    'env-0-name': 'DB_PASSWORD',
    'env-0-value': null,
  });
  expect(stderr).toContain(':2: site::time.proxy has no value, and is left out');
  expect(stdout + stderr).not.toContain('hunter');
  expect(await leader.run('params')).toContain('a ↵ b');
  expect((await apply(leader, 'db: {host: a}\ndb_host: b', '--flatten')).stderr).toContain(
    'both become db-host',
  );
});

it('an empty name needs no --flatten, which leaves the records of the grove whole', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  expect(await apply(leader, 'proxy:\nextra: {}\nsite_users: [{name: ana}]')).toMatchObject({
    exitCode: 0,
    stderr: expect.not.stringContaining('flatten'),
  });
  await apply(leader, 'site: {zone: UTC, users: [{name: ben}]}', '--flatten');
  for (const flags of [[], ['--prune']])
    expect((await apply(leader, 'site_zone:\nmotd: x', ...flags)).exitCode).toBe(2);
  expect(valuesOn(leader)).toEqual({ 'site-users': '{"name":"ben"}', 'site-zone': 'UTC' });
});

it('--on sets, seals and prunes on its level only', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  await apply(leader, 'set: {motd: all}\ngroups: {north: {members: [office], set: {old: x}}}');
  const file = 'TZ: UTC\napi_tokens: [hunter1, hunter2]';
  const { stdout } = await apply(leader, file, '--on', 'North', '--prune');
  expect(stdout).toContain('TZ becomes env-tz');
  expect(openedBy(leader)).toEqual(['hunter1\nhunter2']);
  expect(valuesOn(leader, 'north')).toEqual({ 'env-tz': 'UTC', 'api-tokens': null });
  const compare = async (text: string) =>
    (await apply(leader, text, '--on', 'north', '--prune', '--dry-run', '--exit-code')).exitCode;
  expect([await compare(file), await compare('TZ=UTC'), await compare('set: {motd: x}')]).toEqual([0, 0, 2]);
  expect((await apply(leader, file, '--on', 'nroth')).exitCode).toBe(1);
  expect((await apply(leader, 'MOTD=x', '--on', 'north', '--secret', 'MOTD')).stderr).toContain(
    'other levels',
  );
  await apply(leader, 'MOTD=own', '--on', 'office', '--prune');
  expect([valuesOn(leader), valuesOn(leader, leader.fingerprint)]).toEqual([
    { motd: 'all' },
    { motd: 'own' },
  ]);
});

it('an empty value for a required param needs consent, and the leader and the member then name it', async () => {
  const [leader, member] = (await groveOf('clinic')) as [OperatedNode, OperatedNode];
  await apply(leader, 'DB_HOST=db\nNOTE=x');
  const stdin =
    'app: shop\nparams: [{name: host, required: true}, {name: note}, {name: own, required: true, default_value: x}]\nfollow: {host: db-host, note: note}';
  await ctl(['--data-dir', member.dataDir, 'apps', 'apply', '-'], { stdin });
  const eventually = (read: () => Promise<string>) => expect.poll(read, { interval: 200 });
  const warning = 'db-host is empty, and is required by an app on clinic';
  await eventually(() => leader.run('set', 'db-host', '', '--dry-run')).toContain(warning);
  await expect(leader.run('unset', 'db-host')).rejects.toThrow('--accept required-value');
  expect((await apply(leader, 'DB_HOST=\nNOTE=')).exitCode).toBe(1);
  const { stderr } = await apply(leader, 'DB_HOST=\nNOTE=', '--accept=required-value');
  expect(stderr).toContain(warning);
  expect(stderr).not.toContain('note is empty, and is required');
  await eventually(() => leader.run('status')).toContain(warning);
  await eventually(() => member.run('status')).toContain('host is empty, and is required by shop');
  await expect(member.run('apps', 'param', 'set', 'shop', 'own', '')).rejects.toThrow('required-value');
  await member.run('apps', 'param', 'set', 'shop', 'own', '', '--accept=required-value');
  await apply(leader, 'DB_HOST=db', '--on', 'clinic');
  expect(await leader.run('status')).not.toContain(warning);
});

it('commands and methods take the names that files take', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  await apply(leader, 'kiosk_title: old\nTZ: UTC');
  await leader.run('set', 'kiosk_title', 'my_title');
  await leader.run('unset', 'TZ');
  expect(valuesOn(leader)).toEqual({ 'kiosk-title': 'my_title' });
  await leader.request(
    '/grove/params/set',
    { name: 'kiosk_title', value: 'new' },
    { kind: 'test', id: 'a', display: 'a' },
  );
  expect(valuesOn(leader)).toEqual({ 'kiosk-title': 'new' });
  await leader.run('revert', '2', 'KIOSK_TITLE');
  expect(await leader.run('get', 'kiosk_title')).toBe('old\n');
  expect((await leader.attempt('get', 'kiosk_titel')).stderr).toContain('did you mean kiosk-title?');
  await leader.run('apps', 'create', 'my_app', '--param', 'my_site', '--require', 'my_site');
  await leader.run('map', 'my_app', 'my_site', 'member.label');
  expect(await leader.json('mappings')).toMatchObject([
    { app: 'my-app', app_param: 'my-site', grove_param: 'member.label' },
  ]);
});
