/** Colleagues and machines that leave, on a real leader. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { expect, it } from 'vitest';
import { migrationsDirectory } from '../../src/node/store/migrate.ts';
import { ctl } from '../cli/ctl.ts';
import {
  codesOf,
  groveOf,
  type OperatedNode,
  openedBy,
  operatedNode,
  payloadOf,
  restarted,
} from './secret-nodes.ts';

type Operator = Pick<OperatedNode, 'json'>;

async function admin(leader: OperatedNode, label: string, maker: Operator = leader): Promise<Operator> {
  const env = {
    XDG_STATE_HOME: join(leader.dataDir, label),
    SEEDLING_HOST: leader.listening[0] ?? '',
    SEEDLING_FINGERPRINT: leader.fingerprint,
  };
  await maker.json('keys', 'authorise', (await ctl(['fingerprint', '--own'], { env })).stdout.trim(), label);
  return { json: async (...words) => JSON.parse((await ctl(['--json', ...words], { env })).stdout) };
}

/** The words of the advised command that begins so. */
const advised = (text: string, command: string) =>
  (new RegExp(`\`(?:seedling-ctl )?(${command} .*?)\``).exec(text)?.[1] ?? '').split(' ');

// i[verify keys.legacy]
it('names what a revoked key made until that is ended or dismissed', async () => {
  const [first] = (await groveOf()) as [OperatedNode];
  const ben = await admin(first, 'ben');
  const [spare, ana] = [await admin(first, 'spare', ben), await admin(first, 'ana', ben)];
  const [{ id, token }, ended] = [await spare.json('token', 'create'), await ben.json('token', 'create')];
  await ben.json('token', 'withdraw', ended.id);
  expect(codesOf(first)).not.toContain('key-legacy');
  const said = await first.run('keys', 'revoke', 'ben');
  expect(said).toMatch(new RegExp(`the admin key spare.*the token ${id}`));
  expect(said).not.toContain(ended.id);

  const leader = await restarted(first);
  const own = await ana.json('token', 'create');
  expect(await ana.json(...advised(await leader.run('status'), 'keys revoke'))).toMatchObject({
    ended: { keys: [{ label: 'spare' }], tokens: [{ id }] },
    left: { keys: [{ label: 'ana' }], tokens: [{ id: own.id }] },
  });
  expect(await leader.run('keys', 'list')).not.toContain('spare');
  expect(await (await operatedNode()).attempt('join', token)).toMatchObject({
    stderr: expect.stringContaining('withdrawn'),
  });
  await leader.run(...advised(await leader.run('status'), 'dismiss'));
  expect(codesOf(leader)).not.toContain('key-legacy');
  await ana.json('token', 'withdraw', own.id);
  expect(await leader.json('keys', 'revoke', 'ana')).toEqual({});
});

it('the migrations find the makers of keys and tokens, and the chosen labels, in the audit log', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const ben = await admin(leader, 'ben');
  await admin(leader, 'spare', ben);
  await ben.json('token', 'create');
  await leader.run('invite', '1'.repeat(64), 'Nelson');
  await leader.run('invite', '2'.repeat(64), 'picton');
  await leader.run('invite', '3'.repeat(64), 'picton', '--replace');
  await leader.close();
  const database = new SqliteDatabase(join(leader.dataDir, 'grove.db'));
  const rows = () =>
    [
      'SELECT * FROM key_makings',
      'SELECT label, fingerprint FROM grove_chosen_labels WHERE fingerprint NOT NULL',
    ].flatMap((sql) => database.prepare(sql).all());
  const recorded = rows();
  database.exec('DROP TABLE key_makings; DROP TABLE grove_chosen_labels');
  for (const name of readdirSync(migrationsDirectory()).filter((one) =>
    /key-makings|chosen-labels/.test(one),
  ))
    database.exec(readFileSync(join(migrationsDirectory(), name), 'utf8'));
  const found = rows();
  database.close();
  expect(recorded).toHaveLength(3);
  expect(found).toEqual(recorded);
});

// g[verify removal.dropped]
it('revokes several members in one version or none, and names what it drops', async () => {
  const [leader, one, two] = (await groveOf('one', 'two')) as [OperatedNode, OperatedNode, OperatedNode];
  await leader.run('group', 'add', 'north', 'one');
  await leader.run('set', 'town', 'Nelson', '--on', 'two');
  const { seq } = await leader.json('set', 'key', 'first', '--kind', 'password', '--for-all');
  for (const other of ['three', 'office'])
    expect(await leader.attempt('revoke', 'one', other)).toMatchObject({ exitCode: 1 });
  const said = await leader.run('revoke', 'one', 'two', 'ONE');
  expect(said).toContain(`revoked one, two: 1 member left, version ${seq + 1}`);
  expect(said).toMatch(
    /Dropped with one: its place in north\.\n.*Dropped with two: its own values of town\./,
  );
  expect(await leader.run(...advised(said, 'export'))).toContain('Nelson');
  await leader.run('set', 'key', 'second');
  expect([...openedBy(one, leader), ...openedBy(two, leader)]).toEqual([]);
});

it('the advice for a dead machine replaces it, and keeps its values', async () => {
  const [leader, dead] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  await leader.run('set', 'town', 'Nelson', '--on', 'shop', '--wait');
  await dead.close();
  await expect.poll(() => leader.run('rollout'), { interval: 250 }).toContain('--replace');
  await leader.run(...advised(await leader.run('rollout'), 'invite').with(1, '1'.repeat(64)));
  expect(payloadOf(leader).values).toMatchObject([{ value: 'Nelson', on: '1'.repeat(64) }]);
});
