/**
 * The secrets that former leaders know, the advice that a next leader may lack, and a forgotten `--on`, on
 * real nodes.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { groveOf, type OperatedNode, operatedNode } from './secret-nodes.ts';

type Three = [OperatedNode, OperatedNode, OperatedNode];

function setSecret(leader: OperatedNode, name: string, value: string, ...options: readonly string[]) {
  return leader.run('grove', 'param', 'set', name, value, '--kind', 'password', ...options);
}

async function exposed(node: OperatedNode): Promise<readonly string[]> {
  const advice: { code: string; message: string }[] = (await node.json('grove', 'status')).advice;
  return advice
    .filter(({ code }) => code === 'secrets-exposed')
    .map(({ message }) => message.split(':')[0] ?? '');
}

/** `clinic-1` is the standby. `clinic-2` has a secret of its own and one of its group. */
async function groveWithLevelSecrets(): Promise<{ readonly nodes: Three; readonly seq: number }> {
  const nodes = (await groveOf('clinic-1', 'clinic-2')) as Three;
  const [leader, standby] = nodes;
  const hasAllKeys = () => rolloutOf(leader.served).members.every(({ heard_at }) => heard_at !== null);
  await expect.poll(hasAllKeys).toBe(true);
  await leader.run('grove', 'group', 'add', 'north', 'clinic-2');
  await setSecret(leader, 'group-key', 'one', '--on', 'north');
  await setSecret(leader, 'own-key', 'one', '--on', 'clinic-2');
  const { seq } = await leader.json('grove', 'standby', 'add', 'clinic-1');
  await expect.poll(() => standby.control.status()).toMatchObject({ current_seq: seq });
  return { nodes, seq };
}

// g[verify secret.former-roles]
it('revoking a former leader names the secrets of groups and members that it could read', async () => {
  const [, next] = (await groveWithLevelSecrets()).nodes;
  await next.run('grove', 'take-over', '--accept=leader-heard');
  expect(await exposed(next)).toEqual([]);
  const advice = 'office was revoked and could read group-key on north, own-key on clinic-2';
  expect(await next.run('grove', 'revoke', 'office')).toContain(advice);
  expect(await exposed(next)).toEqual([advice]);
  await setSecret(next, 'group-key', 'two', '--on', 'north');
  expect(await exposed(next)).toEqual(['office was revoked and could read own-key on clinic-2']);
});

// g[verify secret.former-roles]
it('revoking a former standby names the secrets that it could read, and none that were set since', async () => {
  const [leader] = (await groveWithLevelSecrets()).nodes;
  await leader.run('grove', 'standby', 'remove', 'clinic-1');
  await setSecret(leader, 'own-key', 'two', '--on', 'clinic-2');
  expect(await leader.run('grove', 'revoke', 'clinic-1')).toContain(
    'clinic-1 was revoked and could read group-key on north: ',
  );
});

// g[verify secret.former-roles]
it('after a recovery the advice covers a secret that the stolen leader had unset', async () => {
  const { nodes, seq } = await groveWithLevelSecrets();
  const [stolen, next] = nodes;
  const key = join(next.dataDir, 'recovery.key');
  await stolen.run('grove', 'recovery-key', 'create', key);
  await stolen.run('grove', 'param', 'unset', 'own-key', '--on', 'clinic-2');
  const last = await stolen.json('grove', 'param', 'unset', 'group-key', '--on', 'north');
  await expect.poll(() => next.control.status()).toMatchObject({ current_seq: last.seq });
  await next.run('grove', 'take-over', '--accept=leader-heard', '--recovery-key', key, '--from', String(seq));
  expect(await next.run('grove', 'revoke', 'office')).toContain(
    'office was revoked and could read group-key on north, own-key on clinic-2',
  );
});

// g[verify secret.next-leader]
it('standby add and hand-over print the advice that a member which joined after a removal lacks', async () => {
  const [leader] = (await groveOf('clinic-1')) as Three;
  await expect.poll(() => rolloutOf(leader.served).members.every(({ heard_at }) => heard_at)).toBe(true);
  await setSecret(leader, 'db-token', 'one');
  expect(await leader.run('grove', 'standby', 'add', 'clinic-1')).not.toContain('advice');
  await leader.run('grove', 'revoke', 'clinic-1');
  const late = await operatedNode();
  await late.run('grove', 'join', (await leader.json('grove', 'invite', late.fingerprint, 'late')).invite);
  for (const command of [['standby', 'add'], ['hand-over']])
    expect(await leader.run('grove', ...command, 'late')).toMatch(
      /clinic-1 was revoked and could read db-token.*\nadvice: if late joined after that/,
    );
});

// g[verify secret.first-for-all]
it('a first value for every member of a secret of groups or members is refused, unless the request is explicit', async () => {
  const [leader] = (await groveWithLevelSecrets()).nodes;
  const warning = 'group-key is only for some members';
  const preview = (...options: readonly string[]) =>
    setSecret(leader, 'group-key', 'two', '--dry-run', ...options);
  expect(await preview()).toContain(warning);
  for (const options of [['--for-all'], ['--for', 'clinic-1'], ['--on', 'clinic-1']])
    expect(await preview(...options)).not.toContain(warning);

  const [file, valueFile] = [join(leader.dataDir, 'settings.json'), join(leader.dataDir, 'value')];
  const set = { 'group-key': { kind: 'password', file: valueFile } };
  const apply = (settings: object) => {
    writeFileSync(valueFile, 'two');
    writeFileSync(file, JSON.stringify(settings));
    return leader.run('grove', 'apply', file, '--dry-run');
  };
  expect(await apply({ set })).toContain(warning);

  expect(await leader.attempt('set', 'group-key', 'two', '--accept=new-reader')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(warning),
  });
  await setSecret(leader, 'group-key', 'two', '--for-all');
  expect(await setSecret(leader, 'group-key', 'three')).not.toContain(warning);
});

// g[verify secret.unasked-readers]
it('neither a revert, an undo nor an old file puts a member back into a group with a renewed secret, unless forced', async () => {
  const {
    nodes: [leader],
    seq,
  } = await groveWithLevelSecrets();
  const file = join(leader.dataDir, 'settings.yaml');
  writeFileSync(file, await leader.run('grove', 'export'));
  await leader.run('grove', 'group', 'remove', 'north', 'clinic-2');
  await setSecret(leader, 'group-key', 'two', '--on', 'north');
  expect(await leader.json('grove', 'revert', String(seq))).toMatchObject({ changes: [] });
  const named = expect.stringContaining('clinic-2 could then read group-key on north');
  for (const words of [
    ['revert', String(seq), '--groups'],
    ['undo', String(seq + 1)],
    ['apply', file],
  ]) {
    expect(await leader.run('grove', ...words, '--dry-run')).toEqual(named);
    expect(await leader.attempt('grove', ...words)).toMatchObject({ exitCode: 1, stderr: named });
  }
  expect(await leader.run('grove', 'apply', file, '--accept=new-reader')).toContain(
    'clinic-2 can now read group-key on north',
  );
});
