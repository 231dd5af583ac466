/** What an operator is told about the readers of secrets, on real nodes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { expectToFollow, groveOf, type OperatedNode, operatedNode } from './secret-nodes.ts';

type Three = [OperatedNode, OperatedNode, OperatedNode];

function setToken(leader: OperatedNode, value: string, ...options: readonly string[]) {
  return leader.run('grove', 'param', 'set', 'db-token', value, '--kind', 'password', ...options);
}

/** The leader knows the key of a member from its first report on. */
async function setFirstToken(leader: OperatedNode): Promise<void> {
  const words = 'grove param set db-token first --kind password --for clinic-1 --for clinic-2'.split(' ');
  await expect.poll(async () => (await leader.attempt(...words)).exitCode).toBe(0);
  await setToken(leader, 'one', '--for', 'clinic-1');
}

async function advice(node: OperatedNode, wanted: string): Promise<string[]> {
  const found: { code: string; message: string }[] = (await node.json('grove', 'status')).advice;
  return found.filter(({ code }) => code === wanted).map(({ message }) => message);
}

// g[verify secret.keeps-readers] g[verify secret.readers-named]
it('a new value keeps the readers until others are named, and every answer names them', async () => {
  const [leader, , other] = (await groveOf('clinic-1', 'clinic-2')) as Three;
  await setFirstToken(leader);
  expect(await setToken(leader, 'two')).toMatch(/read by (office, clinic-1|clinic-1, office)\n/);
  const kept = await leader.json('grove', 'param', 'set', 'db-token', 'three');
  expect(kept).toMatchObject({ for_all: false, readers: expect.not.arrayContaining([other.fingerprint]) });
  expect(await leader.run('grove', 'params')).toMatch(
    /secret, for 2 members: (office, clinic-1|clinic-1, office)/,
  );
  expect(await setToken(leader, 'four', '--for', 'clinic-2')).not.toContain('clinic-1');
  expect(await setToken(leader, 'five', '--for-all')).toContain('read by every member');
  expect(await setToken(leader, 'six')).toContain('read by every member');
  const both = await leader.attempt(
    'grove',
    'param',
    'set',
    'db-token',
    'x',
    '--for-all',
    '--for',
    'clinic-1',
  );
  expect(both.exitCode).toBe(2);
});

// g[verify secret.former-leaders] g[verify secret.exposed] g[verify secret.exposure-recorded]
it('advice on secrets comes with the end of a standby, a revocation and a hand-over, and stays with the next leader', async () => {
  const [leader, next] = (await groveOf('clinic-1', 'clinic-2')) as Three;
  await setFirstToken(leader);
  await leader.run('grove', 'standby', 'add', 'clinic-2');
  const dropped = await leader.run('grove', 'standby', 'remove', 'clinic-2');
  expect(dropped).toContain('clinic-2 can still read db-token');
  expect(dropped).toMatch(
    /seedling-ctl set db-token --kind password --file FILE( --for (office|clinic-1)){2}\n/,
  );
  await expect.poll(() => next.control.status()).toMatchObject({ current_seq: 7 });

  const exposed = 'clinic-2 was revoked and could read db-token';
  expect(await leader.run('grove', 'revoke', 'clinic-2')).toContain(exposed);
  expect(await leader.run('grove', 'hand-over', 'clinic-1')).toContain('--file FILE --for clinic-1\n');
  await expect.poll(() => advice(next, 'secrets-exposed')).toEqual([expect.stringContaining(exposed)]);
  // The removed member still knows a value that only got other readers.
  await setToken(next, 'one', '--for', 'clinic-1', '--accept=unheard-members');
  expect(await advice(next, 'secrets-exposed')).toEqual([expect.stringContaining(exposed)]);
  await setToken(next, 'two');
  expect(await advice(next, 'secrets-exposed')).toEqual([]);
});

// g[verify secret.former-leaders]
it('the command that a takeover prints drops the former leader from the readers', async () => {
  const [leader, next] = (await groveOf('clinic-1', 'clinic-2')) as Three;
  await setFirstToken(leader);
  const { seq } = await leader.json('grove', 'standby', 'add', 'clinic-1');
  await expect.poll(() => next.control.status()).toMatchObject({ current_seq: seq });
  const printed =
    /seedling-ctl (set .*)\n/.exec(await next.run('grove', 'take-over', '--accept=leader-heard'))?.[1] ?? '';
  const file = join(temporaryDirectory(), 'token');
  writeFileSync(file, 'two');
  const words = printed.split(' ').map((word) => (word === 'FILE' ? file : word));
  expect(await next.run(...words)).toContain('read by clinic-1\n');
});

// g[verify membership.found-again] g[verify secret.carried]
it('found-again --keep-leader lists the lost leader, and gives it no key', async () => {
  const [leader, next] = (await groveOf('clinic-1')) as Three;
  await setToken(leader, 'one');
  const readers = async () => (await next.json('grove', 'params'))[0]?.readers;
  await expect.poll(readers).toContain(next.fingerprint);
  const founded = await next.json('grove', 'found-again', '--keep-leader', '--accept=leader-heard');
  expect(founded).toMatchObject({ members_count: 2, left_out: [], secrets_to_set: [] });
  expect(await readers()).toEqual([next.fingerprint]);
});

// g[verify membership.found-again]
it('found-again advises a new value for each secret that the lost leader could read', async () => {
  const [leader, next] = (await groveOf('clinic-1')) as Three;
  await leader.run('grove', 'param', 'set', 'greeting', 'hello');
  await setToken(leader, 'one');
  const secrets = async () => JSON.stringify(await next.json('grove', 'params'));
  await expect.poll(secrets).toContain(next.fingerprint);
  const printed = await next.run('grove', 'found-again', '--accept=leader-heard');
  expect(printed).toMatch(/the lost leader could read .*\n {2}seedling-ctl set db-token --kind password/);
  expect(printed).not.toContain('set greeting');
});

it('found-again names the trial that it ends, and shows a secret that it could not carry as unreadable', async () => {
  const [leader, next] = (await groveOf('clinic-1')) as Three;
  await leader.run('grove', 'param', 'set', 'own-key', 'one', '--kind', 'password', '--on', 'office');
  await leader.run('grove', 'param', 'set', 'release', '2', '--try-on', 'clinic-1');
  await expectToFollow(leader, next);
  expect(await next.run('grove', 'found-again', '--accept=leader-heard', '--keep-leader')).toMatch(
    /the trial has ended, .*: release\n/,
  );
  expect(await next.run('grove', 'params', '--all')).toContain('secret that no member can read');
});

// g[verify removal.replace]
it.each(['invite', 'rename'])(
  '%s --replace says that the key of a former leader can still lead',
  async (command) => {
    const [founder, next, other] = (await groveOf('clinic-1', 'clinic-2')) as Three;
    await founder.run('grove', 'hand-over', 'clinic-1');
    await expect.poll(() => next.control.status()).toMatchObject({ role: 'leader' });
    const { fingerprint } = command === 'invite' ? await operatedNode() : other;
    expect(await next.run('grove', command, fingerprint, 'office', '--replace')).toContain(
      `can still take the grove. To end that, run \`revoke ${founder.fingerprint.slice(0, 8)} --recovery-key FILE\``,
    );
  },
);

// g[verify terms.heard]
it('standby add waits for a member whose first link is a moment away', async () => {
  const [leader] = (await groveOf()) as Three;
  const member = await operatedNode();
  const { invite } = await leader.json('grove', 'invite', member.fingerprint, 'clinic-1');
  const added = leader.attempt('grove', 'standby', 'add', 'clinic-1');
  await leader.run('grove', 'members');
  await member.run('grove', 'join', invite);
  expect(await added).toMatchObject({ exitCode: 0 });
});

// g[verify payload.room]
it('apply refuses a password as plain text, and status warns of a grove that is four fifths full', async () => {
  const [leader] = (await groveOf()) as Three;
  const file = join(temporaryDirectory(), 'params.json');
  const apply = (set: object, ...options: readonly string[]) => {
    writeFileSync(file, JSON.stringify({ set }));
    return leader.run('grove', 'apply', file, ...options);
  };
  for (const options of [['--dry-run'], []])
    await expect(apply({ 'smtp-password': 'hunter2' }, ...options)).rejects.toThrow(
      'smtp-password looks like a secret',
    );

  const large = 'x'.repeat(65_000);
  await apply({ one: large, two: large, three: large });
  expect(await leader.run('status')).toMatch(
    /room +50\d{3} of 245760 bytes left, enough for 55\d more members/,
  );
  expect(await advice(leader, 'room-low')).toEqual([]);
  await apply({ four: 'x'.repeat(2_000) });
  expect(await advice(leader, 'room-low')).toEqual([expect.stringContaining('nearly full')]);
});
