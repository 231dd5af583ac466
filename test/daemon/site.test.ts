/** `restart` and `diagnose` with real commands, secrets and disks. */
import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { destroyDatabase, leaderAndSite, soon } from './healing/site.ts';
import { groveOf, type OperatedNode, payloadOf } from './secret-nodes.ts';

const restart = ['restart', 'shop', '--on', 'site'];
const restartsOf = ({ system }: OperatedNode) => {
  const seqs: number[] = [];
  system.supervisor.on('grove.restart-asked', ({ seq }) => seqs.push(seq));
  return seqs;
};

// g[verify diagnose.hidden]
it('a diagnosis hides a secret at the cut, its earlier value, and the secret of another app', async () => {
  const [leader, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const log = join(site.dataDir, 'log');
  for (const app of ['shop', 'till']) {
    const definition = {
      app,
      params: [{ name: 'key', kind: 'multiline', secret: true }],
      follow: { key: `${app}-key` },
      on_change: ['true'],
      diagnose: ['cat', log],
    };
    writeFileSync(join(site.dataDir, 'app.json'), JSON.stringify(definition));
    await site.run('apps', 'apply', join(site.dataDir, 'app.json'));
  }
  const [other, earlier, present] = ['Q', 'W', 'Z'].map((letter) => `k8-${letter.repeat(40)}`) as [
    string,
    string,
    string,
  ];
  await leader.run('set', 'till-key', other, '--kind', 'password');
  for (const value of [earlier, present])
    await leader.run('set', 'shop-key', value, '--kind', 'password', '--wait');
  for (const secret of [other, earlier, present]) {
    writeFileSync(log, `${'ü'.repeat(100_000)}${secret}${'.'.repeat(16_373)}`);
    expect(await leader.json('diagnose', 'shop', '--on', 'site')).toMatchObject({
      output: `ü[secret]${'.'.repeat(16_373)}`,
      is_cut: true,
    });
  }
  const address = `db://${present}@host?token=takahe`;
  await leader.run('set', 'till-key', `{\n${address}\n}`, '--kind', 'password', '--wait');
  writeFileSync(log, `{ ${address} }`);
  expect(await leader.json('diagnose', 'shop', '--on', 'site')).toMatchObject({ output: '{ [secret] }' });
  const overlapping = `ZZZZ-${'ö'.repeat(500)}-k8-W`;
  await leader.run('set', 'till-key', overlapping, '--kind', 'password', '--wait');
  writeFileSync(log, `(${present}${overlapping.slice(4, -4)}${earlier})`);
  expect.soft(await leader.json('diagnose', 'shop', '--on', 'site')).toMatchObject({ output: '([secret])' });
  // So little is left that the place shows at which the runner has cut the output, within a character.
  writeFileSync(log, `${overlapping.repeat(100)}..`);
  expect(await leader.json('diagnose', 'shop', '--on', 'site')).toMatchObject({
    output: expect.stringMatching(/^(\[secret\])+\.\.$/),
    is_cut: true,
  });
  for (const command of ['diagnose', 'restart'])
    expect((await site.attempt(command, 'shop', '--on', 'office')).stderr).toContain('run this on office');
});

// g[verify restart.once]
it('a healed member repeats no restart, and takes the one that it has missed', async () => {
  const { leader, site, dataDir, start, read, expectBack } = await leaderAndSite();
  await leader.run(...restart, '--wait');
  expect(read('runs')).toBe('2\n');
  await site.close();
  destroyDatabase(dataDir);
  const { seq } = await leader.json('restart', 'route', '--on', 'site');
  const healed = await start();
  const taken = restartsOf(healed);
  await expectBack(healed, '2');
  expect(taken).toEqual([seq]);
});

it('a restored member runs its app for the restore, and not again for a restart after the backup', async () => {
  const { leader, site, dataDir, start, read, expectBack } = await leaderAndSite();
  const backup = join(temporaryDirectory(), 'backup');
  await site.run('backup', backup);
  await leader.run(...restart, '--wait');
  await site.close();
  // Dates have whole seconds.
  await soon(() => expect(Date.now() - Date.parse(payloadOf(leader).created_at)).toBeGreaterThan(1_000));
  expect(await ctl(['--data-dir', dataDir, 'restore', backup, '--replace'])).toMatchObject({ exitCode: 0 });
  const restored = await start();
  const taken = restartsOf(restored);
  await soon(() => expect(read('runs')).toBe('2\n2\n'));
  await expectBack(restored, '2');
  const { seq } = await leader.json(...restart, '--wait');
  expect([taken, read('runs')]).toEqual([[seq], '2\n2\n2\n']);
});

// g[verify window.healed] g[verify window.restored-in-place]
it.each(['healed', 'restored'])(
  'a %s member restarts the definition that it ran, while the assigned one goes on waiting',
  async (how) => {
    const { leader, site, dataDir, machine, key, start, read } = await leaderAndSite();
    const assign = (template: string, follow = {}) => {
      const file = join(temporaryDirectory(), 'gate.signed');
      const render = [{ target: join(machine, 'gate.conf'), template }];
      const [user, params] = [userInfo().username, [{ name: 'word', default_value: 'one' }]];
      const gate = { app: 'gate', user, window: 'hours', confirm: true, params, follow, render };
      writeFileSync(file, key.sign(`${JSON.stringify(gate)}\n`));
      return leader.attempt('set', 'app-gate', '--kind', 'app', '--file', file, '--on', 'site', '--wait');
    };
    const backup = join(temporaryDirectory(), 'backup');
    await leader.run('set', 'hours', 'always');
    await assign('zero', { word: 'release' });
    await site.run('backup', backup);
    // This definition uses the default where the backup's follows the grove.
    await assign('{{word}}');
    await leader.run('set', 'hours', 'never');
    expect((await assign('two')).exitCode).toBe(6);
    await site.close();
    if (how === 'healed') destroyDatabase(dataDir);
    else await site.run('restore', backup, '--replace');
    writeFileSync(join(machine, 'gate.conf'), 'edited');
    await start();
    await soon(() => expect(read('gate.conf')).toBe('one'));
    await leader.run('restart', 'gate', '--on', 'site', '--wait');
    expect(read('gate.conf')).toBe('one');
    await leader.run('set', 'hours', 'always');
    await soon(() => expect(read('gate.conf')).toBe('two'));
  },
);
