/** Who is a member and who reads a secret in a grove that is founded again, on real nodes. */
import { expect, it } from 'vitest';
import { wantedVersion } from '../../src/node/operator/grove-view.ts';
import { groveOf, type OperatedNode, operatedNode } from './secret-nodes.ts';

type Four = [OperatedNode, OperatedNode, OperatedNode, OperatedNode];

async function seqOf(node: OperatedNode): Promise<number> {
  return (await node.json('grove', 'status')).current_seq;
}

/** The version of the leader, once the members hold it. */
async function spread(leader: OperatedNode, ...members: readonly OperatedNode[]): Promise<string> {
  const seq = await seqOf(leader);
  for (const member of members) await expect.poll(() => seqOf(member)).toBeGreaterThanOrEqual(seq);
  return String(seq);
}

/** A named reader is refused until the leader has its first report. */
async function setSecret(leader: OperatedNode, name: string, value: string, ...options: readonly string[]) {
  const words = ['grove', 'param', 'set', name, value, '--kind', 'password', ...options];
  await expect.poll(async () => (await leader.attempt(...words)).exitCode).toBe(0);
}

async function handOver(leader: OperatedNode, next: OperatedNode): Promise<void> {
  await leader.run('grove', 'hand-over', next.fingerprint);
  await expect.poll(() => next.control.status()).toMatchObject({ role: 'leader' });
}

/** After the trusted version, office hands over to clinic-2, and clinic-2 to a machine that it invites. */
async function handedOverTwice() {
  const [office, founder, between] = (await groveOf('clinic-1', 'clinic-2')) as Four;
  await setSecret(office, 'named', 'one', '--for', 'clinic-1', '--for', 'clinic-2');
  await setSecret(office, 'shared', 'one');
  await office.run('grove', 'group', 'add', 'north', 'office', 'clinic-1', 'clinic-2');
  await setSecret(office, 'of-north', 'one', '--on', 'north');
  const trusted = await spread(office, founder, between);
  await handOver(office, between);
  const spare = await operatedNode();
  await spare.run(
    'grove',
    'join',
    (await between.json('grove', 'invite', spare.fingerprint, 'spare')).invite,
  );
  await handOver(between, spare);
  await spread(spare, founder);
  return { office, founder, trusted };
}

// g[verify membership.leaders-left-out]
it('found-again leaves out every member that has led since the version that it goes on from', async () => {
  const { office, founder, trusted } = await handedOverTwice();
  const { left_out, invite } = await founder.json(
    'grove',
    'found-again',
    '--accept=leader-heard',
    '--from',
    trusted,
  );
  expect(left_out.map(({ label }: { label: string }) => label).sort()).toEqual(['clinic-2', 'office']);
  expect(await founder.json('grove', 'members')).toMatchObject([{ label: 'clinic-1' }]);
  expect(invite).toMatch(/^grove1:/);
  expect(JSON.stringify(wantedVersion(founder.served))).not.toContain(office.fingerprint);
});

// g[verify membership.leaders-left-out] g[verify secret.carried]
it('found-again --keep-leader lists those leaders, and gives none of them a key', async () => {
  const { founder, trusted } = await handedOverTwice();
  const founded = await founder.json(
    'grove',
    'found-again',
    '--accept=leader-heard',
    '--keep-leader',
    '--from',
    trusted,
  );
  expect(founded).toMatchObject({ members_count: 3, left_out: [], members_back: [] });
  const secrets: { readers: string[] }[] = await founder.json('grove', 'params', '--all');
  expect(secrets.map(({ readers }) => readers)).toEqual(Array(3).fill([founder.fingerprint]));
});

// g[verify membership.back-named] g[verify membership.back-guarded]
it('found-again names a revoked member that an earlier version brings back', async () => {
  const [office, founder] = (await groveOf('clinic-1', 'clinic-2')) as Four;
  const trusted = await spread(office, founder);
  await office.run('grove', 'revoke', 'clinic-2');
  await spread(office, founder);
  const printed = await founder.run('grove', 'found-again', '--accept=leader-heard', '--from', trusted);
  expect(printed).toContain('members again: clinic-2\n');
  expect(printed).toContain('before you set a secret: seedling-ctl revoke MEMBER');
  const secret = ['set', 'door', 'sesame', '--kind=password', '--for-all'];
  await expect(founder.run(...secret)).rejects.toThrow(/revoked clinic-2.*--accept revoked-listed/);
  await founder.run('revoke', 'clinic-2');
  await founder.run(...secret);
});

// g[verify membership.back-named] i[verify grove.join]
it('join --instead names a revoked member that the founder of the new grove still lists', async () => {
  const [office, off, first, second] = (await groveOf('clinic-1', 'clinic-2', 'clinic-3')) as Four;
  const revoked = await operatedNode();
  await office.run('grove', 'invite', revoked.fingerprint, 'gone');
  await spread(office, off);
  await off.close();
  await office.run('grove', 'revoke', 'gone');
  await spread(office, first, second);
  await Promise.all([office, first, second].map((node) => node.close()));
  const founder = await operatedNode({ dataDir: off.dataDir });
  const { invite, members_back } = await founder.json('grove', 'found-again', '--accept=leader-heard');
  expect(members_back).toEqual([]);

  const reading = await operatedNode({ dataDir: first.dataDir });
  expect(await reading.run('grove', 'join', '--instead', invite)).toMatch(
    /warning: .* gone\b.*seedling-ctl revoke/,
  );
  const scripted = await operatedNode({ dataDir: second.dataDir });
  expect(await scripted.json('grove', 'join', '--instead', invite)).toMatchObject({
    members_back: [{ fingerprint: revoked.fingerprint, label: 'gone' }],
  });
  const secret = ['set', 'door', 'sesame', '--kind=password', '--for-all'];
  await expect.poll(() => founder.run('status')).toContain('knew a member of this grove as revoked');
  await expect(founder.run(...secret)).rejects.toThrow('--accept revoked-listed');
  await founder.run(...secret, '--accept=revoked-listed');
  await founder.run(...secret.with(2, 'other'));
});

// g[verify secret.carried] g[verify secret.keeps-readers]
it('a secret that the founder could not read keeps its readers for the next value', async () => {
  const [office, founder, reader] = (await groveOf('clinic-1', 'clinic-2', 'clinic-3')) as Four;
  await setSecret(office, 'db-password', 'one', '--for', 'clinic-2');
  await setSecret(office, 'root-key', 'one', '--for', 'office');
  await spread(office, founder, reader);
  const printed = await founder.run('grove', 'found-again', '--accept=leader-heard');
  expect(printed.match(/seedling-ctl set db-password .*/g)).toEqual([
    expect.stringMatching(/--for clinic-2$/),
  ]);
  expect(await founder.run('status')).toContain('cannot read db-password, root-key');
  await reader.run('grove', 'join', '--instead', /grove1:\S+/.exec(printed)?.[0] ?? '');
  await setSecret(founder, 'db-password', 'two');
  await setSecret(founder, 'root-key', 'two');
  expect(await founder.json('grove', 'params')).toMatchObject([
    { name: 'db-password', for_all: false, readers: [founder.fingerprint, reader.fingerprint].sort() },
    { name: 'root-key', for_all: false, readers: [founder.fingerprint] },
  ]);
});
