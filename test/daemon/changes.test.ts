/**
 * Waiting for one change, taking one back, and changes of groups, on whole nodes through the command line.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { failedOn } from '../../src/deploy/operate/going-back/undo.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { expectToFollow, groveOf, type OperatedNode, operatedNode } from './secret-nodes.ts';

type Three = [OperatedNode, OperatedNode, OperatedNode];

function fileOn({ dataDir }: OperatedNode, text: string): string {
  writeFileSync(join(dataDir, 'given.yaml'), text);
  return join(dataDir, 'given.yaml');
}

/** An app that fails while one of its values is `bad`. */
async function install(node: OperatedNode, app: string, ...names: readonly string[]): Promise<void> {
  const params = names.map((name) => ({ name, default_value: 'default' }));
  const follow = Object.fromEntries(names.map((name) => [name, name]));
  const on_change = ['/bin/sh', '-c', '! env | grep -q "^PARAM_.*=bad$"'];
  await node.run('apps', 'apply', fileOn(node, JSON.stringify({ app, params, follow, on_change })));
}

function until(leader: OperatedNode, label: string, wanted: object) {
  return expect
    .poll(() => rolloutOf(leader.served).members.find((member) => member.label === label))
    .toMatchObject(wanted);
}

/** A leader, and two members that have not joined: `a` in north and `b` in south. */
async function twoGroups(): Promise<OperatedNode> {
  const [leader] = (await groveOf()) as Three;
  for (const [label, group] of [
    ['a', 'north'],
    ['b', 'south'],
  ] as const) {
    await leader.run('grove', 'invite', label.repeat(64), label, '--group', group);
    await leader.run('set', 'ntp', `${group}.example`, '--on', group);
  }
  return leader;
}

// g[verify report.change]
describe('the --wait of a change', () => {
  it('ends with 4 while the only member that gets or follows a value is off, also when it is repeated', async () => {
    const [leader, , away] = (await groveOf('hub', 'away')) as Three;
    await install(away, 'web', 'release');
    await leader.run('set', 'motd', 'seen', '--on', 'away', '--wait');
    await away.close();
    await until(leader, 'away', { state: 'off' });
    const both = fileOn(leader, 'set: {other: x}\nmembers: {away: {set: {own: y}}}');
    const own = ['set', 'ntp', 'new', '--on', 'away'];
    for (const words of [own, own, ['set', 'release', 'new'], ['grove', 'apply', both]])
      expect(await leader.attempt(...words, '--timeout', '1')).toMatchObject({
        exitCode: 4,
        stderr: expect.stringContaining('these members are not up to date'),
      });
    await leader.run('set', 'motd', 'seen', '--on', 'away', '--wait');
    expect(await leader.run('set', 'other', 'y', '--wait')).toContain('has not reached away');
  });

  it('ends with 4 when a colleague puts the old value back', async () => {
    const [leader, site] = (await groveOf('site')) as Three;
    await install(site, 'web', 'release');
    await leader.run('set', 'release', 'good', '--wait');
    const waiting = leader.attempt('set', 'release', 'bad', '--wait');
    await until(leader, 'site', { state: 'failing' });
    await leader.run('set', 'release', 'good');
    expect(await waiting).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('overtaken') });
  });

  it('only warns of an app that fails with other params, and the leader knows which version failed there', async () => {
    const [leader, site] = (await groveOf('site')) as Three;
    await install(site, 'web', 'release', 'colour');
    await install(site, 'clock', 'ntp');
    const { seq } = await leader.json('set', 'release', 'bad');
    await until(leader, 'site', { state: 'failing' });
    await leader.run('set', 'colour', 'red');
    for (const _ of ['published', 'repeated'])
      expect(await leader.run('set', 'ntp', 'new', '--wait')).toContain('warning: apps fail on site');
    for (const words of [['rollout'], ['set', 'ntp', 'new', '--all'], ['set', 'release', 'bad']])
      expect((await leader.attempt(...words, '--timeout', '0.3')).exitCode).toBe(4);
    await expect.poll(() => failedOn(leader.served, site.fingerprint)).toBe(seq);
    await leader.run('undo', String(seq), '--wait', '--all');
    expect(await site.json('params')).toMatchObject([{ name: 'colour' }, { name: 'ntp' }]);
  });

  // g[verify report.missing]
  it('takes an app on its default for well, and names a followed name only if the new one is a likely slip', async () => {
    const [leader, site] = (await groveOf('site')) as Three;
    await install(site, 'clock', 'ntp-server');
    await until(leader, 'site', { state: 'up-to-date', apps: { followed: 1 } });
    expect(await leader.run('set', 'ntp-sever', 'x', '--wait')).toMatch(/warning: .*ntp-sever.*ntp-server/);
    expect(await leader.run('set', 'ntp-server', 'x', '--wait')).not.toContain('warning');
    expect((await leader.json('set', 'time-server', 'x', '--dry-run')).warnings).toEqual([
      'time-server is a new param, and no app is known to follow it',
    ]);
    await leader.run('unset', 'ntp-server', '--wait', '--all');
  });

  // g[verify report.followers]
  it('counts watchers as followers, in a grove without apps and in one with apps', async () => {
    const [leader, site] = (await groveOf('site')) as Three;
    await leader.run('set', 'motd', 'one');
    for (const node of [leader, site]) node.watch(['motd', 'db-host'], () => {});
    leader.watch('own', () => {});
    await expect.poll(() => leader.json('params'), { timeout: 30_000 }).toMatchObject([{ followers: 2 }]);
    expect(await leader.run('set', 'motd', 'two')).toContain('2 members follow motd');
    expect(await leader.run('set', 'unwatched', 'x')).not.toContain('follow');

    await install(site, 'clock', 'ntp-server');
    await until(leader, 'site', { apps: { followed: 1 } });
    for (const name of ['db-host', 'own'])
      expect(await leader.run('set', name, 'x')).not.toContain('warning');
    expect(await leader.run('set', 'db-hots', 'x')).toMatch(/warning: .*db-hots.*db-host/);
  });
});

describe('a file with the values of a passed trial', () => {
  it('is judged by its other changes too, and takes the trial through its own waves before it promotes', async () => {
    const [leader, site] = (await groveOf('site')) as Three;
    for (const node of [leader, site]) await install(node, 'web', 'release');
    for (const label of ['office', 'site']) await until(leader, label, { apps: { followed: 1 } });
    await leader.run('grove', 'invite', 'a'.repeat(64), 'absent');
    await leader.run('set', 'release', 'new', '--try-on', 'site', '--bake', '0', '--wait');
    const file = fileOn(leader, 'set: {release: new}\nmembers: {absent: {set: {own: x}}}');
    expect(await leader.attempt('grove', 'apply', file, '--timeout', '0.5')).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('these members are not up to date: absent'),
    });
    expect(
      await leader.json('grove', 'apply', file, '--try-on', '1', '--then', '100%', '--promote', '--wait'),
    ).toMatchObject({ trial_status: { state: 'promoted', waves: [{}, { name: '100%', members_count: 2 }] } });
  });
});

it('a job that tries a file ends with 4 once for a value of a site that is off, and once for one of its group', async () => {
  const [leader, , away] = (await groveOf('hub', 'away')) as Three;
  await install(away, 'web', 'printer', 'motd');
  await leader.run('group', 'add', 'far', 'away');
  await leader.run('set', 'printer', 'none', '--wait');
  await until(leader, 'away', { apps: { followed: 1 } });
  await away.close();
  await until(leader, 'away', { state: 'off' });
  const job = async (text: string) => {
    const trying = ['--try-on', '2', '--bake', '0', '--promote', '--timeout', '3'];
    return (await leader.attempt('apply', fileOn(leader, text), ...trying)).exitCode;
  };
  const own = 'set: {printer: none}\nmembers: {away: {set: {printer: new}}}';
  const ofGroup = `${own}\ngroups: {far: {set: {motd: new}}}`;
  expect([await job(own), await job(own), await job(ofGroup), await job(ofGroup)]).toEqual([4, 0, 4, 0]);
  expect((await leader.json('params', '--on', 'away')).map(({ value }: { value: string }) => value)).toEqual([
    'new',
  ]);
});

describe('undo', () => {
  it('takes back one version with its secrets and groups, and leaves what changed later', async () => {
    const leader = await twoGroups();
    const start = await leader.json('grove', 'export');
    await leader.run('set', 'key', '--kind', 'password', '--for-all', '--file', fileOn(leader, 'first'));
    await leader.run('set', 'key', '--file', fileOn(leader, 'second'));
    await leader.run('undo');
    expect((await leader.json('set', 'key', '--file', fileOn(leader, 'first'))).changes).toEqual([]);
    const file = fileOn(
      leader,
      'set: {one: x, two: x}\ngroups: {north: {members: []}, east: {members: [a], set: {ntp: east}}}',
    );
    const seq = String((await leader.json('grove', 'apply', file)).seq);
    expect(await leader.run('grove', 'revert', seq)).toContain(`undo ${seq}`);
    await leader.run('set', 'two', 'later');
    expect(await leader.run('undo', seq)).toContain('Not taken back: two');
    expect(await leader.json('grove', 'export')).toEqual({
      ...start,
      set: { two: { kind: 'text', value: 'later' } },
    });
    expect(await leader.attempt('undo', seq)).toMatchObject({ exitCode: 1 });
  });

  it('still finds a value after its group was renamed', async () => {
    const leader = await twoGroups();
    await leader.run('grove', 'group', 'rename', 'south', 'lower');
    expect(await leader.attempt('undo', '5')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('ntp on south changed again'),
    });
  });

  it('passes over the versions in which the leader takes a trial onward', async () => {
    const [leader] = (await groveOf()) as Three;
    await install(leader, 'web', 'release');
    await until(leader, 'office', { apps: { followed: 1 } });
    await leader.run('set', 'release', 'one', '--try-on', 'office', '--bake', '1s');
    const { seq } = await leader.json('set', 'motd', 'mistaken');
    await leader.run('grove', 'trial', '--wait');
    expect((await leader.json('undo')).undone).toBe(seq);
  });

  it("takes back the mistake for which the leader aborted a colleague's trial, and is refused when it would change nothing", async () => {
    const [leader] = (await groveOf()) as Three;
    await install(leader, 'web', 'release', 'motd');
    await until(leader, 'office', { apps: { followed: 1 } });
    const { trial } = await leader.json('set', 'release', 'one', '--try-on', 'office');
    const { seq } = await leader.json('set', 'motd', 'bad');
    expect(await leader.attempt('trial', '--wait')).toMatchObject({ exitCode: 4 });
    expect((await leader.json('undo')).undone).toBe(seq);
    expect(await leader.json('params')).toEqual([]);
    for (const version of [seq, trial])
      expect(await leader.attempt('undo', String(version))).toMatchObject({
        exitCode: 1,
        stderr: expect.stringContaining('nothing was taken back'),
      });
  });

  it('refuses a revocation, and names the newest change of settings', async () => {
    const leader = await twoGroups();
    await leader.run('grove', 'revoke', 'a');
    expect(await leader.attempt('undo')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('undo 5'),
    });
  });

  it('aborts a running trial, and takes a promoted one back by the number of its start', async () => {
    const [leader] = (await groveOf()) as Three;
    await install(leader, 'web', 'release');
    await until(leader, 'office', { apps: { followed: 1 } });
    await leader.run('set', 'release', 'one', '--try-on', 'office');
    await leader.run('undo');
    expect((await leader.json('grove', 'trial')).trial.state).toBe('aborted');
    const { seq } = await leader.json('set', 'release', 'two', '--try-on', 'office');
    await leader.run('grove', 'trial', 'promote', '--accept=not-passed');
    await leader.run('undo', String(seq));
    expect(await leader.json('params')).toEqual([]);
  });
});

describe('groups', () => {
  it('move a member in one version, which names its new values', async () => {
    const leader = await twoGroups();
    const move = ['grove', 'group', 'move', 'north', 'south', 'a'];
    expect(await leader.json(...move)).toMatchObject({
      seq: 6,
      notes: ['For a: ntp changes from "north.example" to "south.example".'],
    });
    expect(await leader.json(...move)).toMatchObject({ seq: 6, changes: [] });
    for (const words of [
      ['south', 'nrth', 'a'],
      ['south', 'north', 'office'],
      ['south', 'south', 'a'],
    ])
      expect((await leader.attempt('grove', 'group', 'move', ...words)).exitCode).toBe(1);
  });

  it('keep their values, secrets and tokens through a rename and its undo', async () => {
    const [leader] = (await groveOf('site')) as Three;
    await leader.run('grove', 'group', 'add', 'north', 'site');
    await leader.run('set', 'ntp', 'x', '--on', 'north');
    await leader.run(
      'set',
      'key',
      '--on',
      'north',
      '--kind',
      'password',
      '--file',
      fileOn(leader, 'hush'),
      '--wait',
    );
    await leader.run('grove', 'token', 'create', '--group', 'north');
    const expectName = async (name: string) => {
      expect(await leader.json('grove', 'group', 'list')).toMatchObject([
        { name, members: [{ label: 'site' }], params: ['key', 'ntp'] },
      ]);
      expect(await leader.json('grove', 'token', 'list')).toMatchObject([{ groups: [name] }]);
    };
    expect(await leader.run('grove', 'group', 'rename', 'north', 'upper')).not.toMatch(/For site|new value/);
    await expectName('upper');
    await leader.run('undo');
    await expectName('north');
    await leader.run('grove', 'group', 'remove', 'north', 'site');
    expect(await leader.attempt('grove', 'group', 'rename', 'north', 'upper')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('could read key on north'),
    });
  });

  it('in a file outlast enrolments and revocations, but no rename and no empty list', async () => {
    const leader = await twoGroups();
    await leader.run('grove', 'token', 'create', '--group', 'north');
    await leader.run('set', 'own', 'x', '--on', 'b');
    const exported = fileOn(leader, await leader.run('grove', 'export'));
    await leader.run('grove', 'invite', 'c'.repeat(64), 'c', '--group', 'north');
    // The file lacks this group, which its token's first machine makes.
    await leader.run('grove', 'token', 'create', '--group', 'east');
    await leader.run('grove', 'invite', 'd'.repeat(64), 'd', '--group', 'east');
    await leader.run('grove', 'revoke', 'b');
    const warning = expect.stringContaining('b, which was revoked');
    expect(await leader.json('grove', 'apply', exported, '--prune')).toMatchObject({
      changes: [],
      warnings: [warning, warning],
    });
    await leader.run('grove', 'rename', 'a', 'anna');
    const apply = (members: string) =>
      leader.attempt('grove', 'apply', fileOn(leader, `groups:\n  north:\n    members: ${members}\n`));
    expect(await apply('[a, c]')).toMatchObject({ exitCode: 1 });
    expect(await apply('')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('[]') });
  });
});

describe('a leader that lacks the predecessor of a version', () => {
  /** Restores the leader from a backup that lacks a new price and these commands. */
  async function restoredAfter(...commands: readonly (readonly string[])[]) {
    const [lost, site] = (await groveOf('site')) as Three;
    const backup = join(temporaryDirectory(), 'backup');
    await install(site, 'web', 'release');
    const { seq } = await lost.json('set', 'price', 'of-january', '--wait');
    await lost.run('backup', backup);
    for (const words of [['set', 'price', 'of-june'], ...commands]) await lost.run(...words);
    await expectToFollow(lost, site);
    await lost.close();
    rmSync(lost.dataDir, { recursive: true });
    await lost.run('restore', backup);
    const leader = await operatedNode({ dataDir: lost.dataDir, listen: lost.listening });
    await expectToFollow(site, leader);
    return { leader, site, seq };
  }

  it('neither undoes nor blames that version, and its advice works', async () => {
    const { leader, site, seq } = await restoredAfter(['set', 'release', 'bad']);
    await until(leader, 'site', { state: 'failing' });
    expect(await failedOn(leader.served, site.fingerprint)).toBeNull();
    const { stderr } = await leader.attempt('undo');
    expect(stderr).toMatch(new RegExp(`less than a minute old.*revert ${seq} NAME`));
    await leader.run('revert', String(seq), 'release', '--wait');
    await leader.run('set', 'price', 'typo');
    await leader.run('undo', '--wait');
    expect(await site.json('params')).toMatchObject([{ name: 'price', value: 'of-june' }]);
  });

  it('does not undo an older version in its place', async () => {
    const { leader } = await restoredAfter(['set', 'price', 'of-january']);
    expect((await leader.attempt('undo')).stderr).toContain('this leader lacks version');
  });

  it('aborts the trial that the version began', async () => {
    const { leader, site } = await restoredAfter([
      'set',
      'release',
      'new',
      '--try-on',
      'site',
      '--bake',
      '1h',
    ]);
    await leader.run('undo', '--wait');
    expect(await site.json('params')).toMatchObject([{ name: 'price', value: 'of-june' }]);
  });
});
