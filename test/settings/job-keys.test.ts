/** What the keys of a CI job can do with a params file, on a real leader. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode, openedBy, payloadOf } from '../daemon/secret-nodes.ts';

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

const trying = ['--try-on', '1', '--bake', '0', '--promote', '--wait'];

/** An app that refuses the release `bad`. Gives the values that it was started with. */
async function installShop(
  leader: OperatedNode,
  { dataDir, fingerprint }: OperatedNode,
): Promise<() => string[]> {
  const log = join(dataDir, 'started');
  const stdin = JSON.stringify({
    app: 'shop',
    params: ['release', 'till'].map((name) => ({ name, default_value: 'none' })),
    follow: { release: 'release', till: 'till' },
    on_change: ['sh', '-c', `echo "$PARAM_RELEASE $PARAM_TILL" >> ${log}; [ "$PARAM_RELEASE" != bad ]`],
    confirm: ['true'],
  });
  await ctl(['--data-dir', dataDir, 'apps', 'apply', '-'], { stdin });
  await expect
    .poll(() => rolloutOf(leader.served).members.find((member) => member.fingerprint === fingerprint))
    .toMatchObject({ apps: { followed: 1 } });
  return () =>
    readFileSync(log, 'utf8')
      .trim()
      .split('\n')
      .filter((line) => line !== 'none none');
}

it('one commit adds a site to a group, and its changed values are still tried', async () => {
  const [leader, one, two] = (await groveOf('one', 'two')) as Three;
  const [ofOne, ofTwo] = [await installShop(leader, one), await installShop(leader, two)];
  const [job, pull] = [await keyOn(leader, 'publish'), await keyOn(leader, 'read')];
  const file = (members: string, release: string) =>
    `groups:\n  web: {members: [${members}], set: {release: ${release}}}\n`;
  expect(await job.apply(file('one', 'v1'), ...trying)).toMatchObject(ended(0, 'untried'));
  const joined = `${file('one, two', 'v2')}members: {two: {set: {till: own}}}`;
  expect(await pull.apply(joined, '--dry-run')).toMatchObject({ exitCode: 0 });
  expect(await job.apply(joined, ...trying)).toMatchObject(ended(0, 'untried'));
  expect([ofOne().at(-1), ofTwo().at(-1)]).toEqual(['v2 none', 'v2 own']);
  expect(ofTwo().join()).not.toContain('none');

  const { seq } = payloadOf(leader);
  const moved = `${file('one', 'v2')}  new: {members: [two], set: {release: v3}}`;
  expect(await job.apply(moved, ...trying)).toMatchObject(ended(1, 'would lack release on new'));
  expect(await job.apply('groups: {new: {members: [two]}}', ...trying)).toMatchObject(
    ended(1, 'removing groups (web)'),
  );
  expect(payloadOf(leader).seq).toBe(seq);
  expect(
    await job.apply(joined.replace('one,', 'office, one,').replace('v2', 'bad'), ...trying),
  ).toMatchObject(ended(4, 'aborted'));
  expect([ofOne(), ofTwo()].filter((starts) => starts.join().includes('bad'))).toHaveLength(1);
});

it('a run that only leaves a value out again is not blamed for a broken site', async () => {
  const [leader, broken, away] = (await groveOf('broken', 'away')) as Three;
  for (const site of [broken, away]) await installShop(leader, site);
  await leader.run('group', 'add', 'far', 'away');
  await leader.run('set', 'release', 'v1', '--wait');
  await away.close();
  await leader.attempt('set', 'release', 'bad', '--on', 'broken', '--wait');
  const { apply } = await keyOn(leader, 'publish');
  const file =
    'set: {release: v1}\ngroups: {far: {set: {till: new}}}\nmembers: {broken: {set: {release: bad}}}';
  expect(await apply(file, ...trying)).toMatchObject(ended(4, 'not published'));
  expect(await apply(file, ...trying)).toMatchObject(ended(0, 'apps fail on broken'));
});

it("a publish key gives no member a group's secret, also not through the history", async () => {
  const [leader] = (await groveOf('one', 'two', 'three')) as Three;
  const setKey = (value: string) => leader.json('set', 'key', value, '--kind', 'password', '--on', 'web');
  await leader.run('group', 'add', 'web', 'one');
  const { seq } = await setKey('first');
  const job = await keyOn(leader, 'publish');
  const revert = () => job.run('revert', String(seq), 'key', '--accept=new-reader');
  await setKey('second');
  await leader.run('group', 'add', 'web', 'two');
  expect(await revert()).toMatchObject({ exitCode: 0 });

  const file = 'groups: {web: {members: [one, two, three]}}';
  expect(await job.apply(file, '--accept=new-reader')).toMatchObject(
    ended(1, 'three could then read key on web'),
  );
  await leader.run('unset', 'key', '--on', 'web');
  expect(await job.apply(file, ...trying)).toMatchObject(ended(1, 'has the secret key on web'));
  const harmless = 'groups: {web: {members: [office, one]}, other: {members: [three]}}';
  expect(await job.apply(harmless, ...trying)).toMatchObject({ exitCode: 0 });
  for (let count = 0; count < 60; count += 1) await leader.run('set', 'count', String(count));
  const again = harmless.replace('one', 'one, three');
  expect(await job.apply(again, '--accept=new-reader')).toMatchObject(ended(1, 'has the secret key on web'));
});

it("a publish key brings a group's secret back for a member that joined the group under another leader", async () => {
  const [leader, one, two] = (await groveOf('one', 'two')) as Three;
  await leader.run('group', 'add', 'web', 'one');
  await leader.run('set', 'key', 'first', '--kind', 'password', '--on', 'web', '--wait');
  const { seq } = await leader.json('unset', 'key', '--on', 'web', '--wait');
  await leader.run('group', 'add', 'web', 'two', '--wait');
  await leader.run('hand-over', 'one');
  const job = await keyOn(one, 'publish');
  expect(await job.run('undo', String(seq))).toMatchObject({ exitCode: 0 });
  await expect.poll(() => openedBy(two).join()).toContain('first');
});
