/** What the keys of a CI job can do with a params file, on a real leader. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode } from '../daemon/secret-nodes.ts';

type Three = [OperatedNode, OperatedNode, OperatedNode];

async function keyOn(leader: OperatedNode, role: string) {
  const env = {
    XDG_STATE_HOME: join(leader.dataDir, role),
    SEEDLING_HOST: leader.listening[0] ?? '',
    SEEDLING_FINGERPRINT: leader.fingerprint,
  };
  const { stdout } = await ctl(['fingerprint', '--own'], { env });
  await leader.run('keys', 'authorise', stdout.trim(), role, '--role', role);
  return {
    run: (...words: string[]) => ctl(words, { env }),
    apply: (stdin: string, ...flags: string[]) => ctl(['apply', '-', '--prune', ...flags], { env, stdin }),
  };
}

const ended = (exitCode: number, words: string) => ({ exitCode, stderr: expect.stringContaining(words) });

// i[verify roles.preview]
it('a read key previews a file without the sources of its secrets, and names those', async () => {
  const [leader] = (await groveOf()) as Three;
  await leader.run('set', 'motto', 'old');
  await leader.run('set', 'key', 'hunter2', '--kind', 'password');
  const { apply } = await keyOn(leader, 'read');
  const preview = (more: string) =>
    apply(`set: {key: {kind: password, env: KEY}, ${more}}`, '--dry-run', '--exit-code');
  expect(await preview('motto: old')).toMatchObject({
    exitCode: 0,
    stderr: 'note: Skipped, because a key with the role read cannot compare secrets: key.\n',
  });
  expect((await preview('motto: new')).stdout).toContain('old → new');
  expect((await preview('')).stdout).toBe('- motto (was old)\n');
  expect(await preview('motto: {kind: password, file: absent}')).toMatchObject({
    exitCode: 5,
    stdout: '+ motto: a new secret\n',
  });
  expect(await apply('KEY=guess\nMOTTO=old', '--dry-run', '--exit-code')).toMatchObject(ended(0, 'Skipped'));
  expect(await apply('set: {key: guess}', '--dry-run')).toMatchObject(
    ended(1, 'must not stand in this file'),
  );
});
