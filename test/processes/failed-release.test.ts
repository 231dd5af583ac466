/**
 * What an operator reads after a bad release. The member is real, and its service is a Node program that logs
 * to a file.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { formGrove } from './publishing.ts';
import { confirmWithin, createPlace } from './support.ts';

// g[verify diagnose.failed-run] g[verify report.release-advice]
it("a failed release ends with the program's error, and with advice that works", async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const at = (path: string) => join(place.path, path);
  const key = makeSigningKey(place.path);
  const env = { SEEDLING_APP_SIGNERS: `${key.file}.pub` };
  const [office, site] = await Promise.all([place.start('office', { env }), place.start('site', { env })]);
  await formGrove(place, office, site);
  await office.ask('rename', 'member 0', 'site');
  // The leader refuses a trial on a member whose first report has not arrived.
  await office.ask('rollout', '--wait', '--all');
  const run = (words: string, terminal = false, { dataDir } = office) =>
    ctl(['--data-dir', dataDir, ...words.split(' ')], { terminal, env: { NO_COLOR: '1' } });
  mkdirSync(at('shop'));
  const deploy = (program: string, fields: object, flags = '', terminal = false) => {
    const shop = {
      app: 'shop',
      user: 'root',
      render: [{ source: 'shop/', target: at('www/') }],
      on_change: ['sh', '-c', `cd ${place.path}; ${process.execPath} www/server.cjs 2>>log; echo $? >status`],
      confirm: { command: ['grep', '-qx', '0', at('status')], within: confirmWithin },
      tell_leader: true,
      diagnose: ['cat', at('log')],
    };
    writeFileSync(at('log'), '');
    writeFileSync(at('shop/server.cjs'), program);
    writeFileSync(at('shop.json'), JSON.stringify({ ...shop, ...fields }));
    return run(`apps deploy ${at('shop.json')} --key ${key.file} --on site --yes${flags}`, terminal);
  };
  const failing = [process.execPath, at('www/server.cjs')];

  const first = await deploy("require('first')", { on_change: failing }, ' --try-on site');
  expect(first.stderr).toMatch(/Cannot find module 'first'.*deploy a fix\n/s);
  expect(first.stderr).not.toMatch(/module '.*server|stays published/);
  expect(first.stdout).not.toContain('Cannot find');
  expect((await deploy('// good', {}, '', true)).stdout).toContain('1 member gets this change of shop');

  for (const step of ['check', 'on_change', 'migrate']) {
    const { stdout, stderr } = await deploy(
      `require('${step}')`,
      { [step]: failing },
      step === 'check' ? ` --timeout ${confirmWithin}` : '',
    );
    const error = `Cannot find module '${step}'`;
    expect(stderr).toContain(error);
    expect(stderr).toContain('stays published until a fix or a rollback');
    expect(stderr).toContain('deploy a fix, or run `seedling-ctl apps rollback shop --on site`');
    expect(stdout).not.toMatch(/Cannot find|another value|ctl undo/);
    expect((await run('diagnose shop --on site')).stdout.match(/Cannot find.*/g)).toEqual([error]);
    expect((await run('apps logs shop', false, site)).stdout).toContain(`Z ${step} failed`);
  }
  const back = await run('apps rollback shop --on site');
  expect(back).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('changed 1 file: server.cjs') });
  expect(back.stdout).not.toContain('grove-source');
  expect(readFileSync(at('www/server.cjs'), 'utf8')).toBe('// good');
  expect((await run('diagnose shop --on site')).stdout).toBe('');

  await deploy("require('tried')", { migrate: failing }, ' --try-on site', true);
  await office.ask('rollout', '--wait');
  expect((await run('diagnose shop --on site')).stdout).toContain("Cannot find module 'tried'");

  // A member gives six diagnoses a minute, and counts them in memory.
  await site.stop();
  await place.start('site', { env });
  await office.ask('set', 'note', 'restarted', '--all');
  const older = {
    on_change: ['sh', '-c', 'echo no room; exit 1'],
    diagnose: ['printf', 'Error: old%s', 'er'],
  };
  const { stdout } = await deploy('// plain', older, '', true);
  expect(stdout).toMatch(/Error: older.*\| no room/s);
  expect(JSON.stringify(await deploy('// piped', older))).not.toContain('Error: older');

  const kept = await deploy("require('kept')", { tell_leader: false }, '', true);
  expect(kept.stdout.split('\n').slice(-20).join()).toContain("Cannot find module 'kept'");
  expect(JSON.stringify(await deploy("require('kept')", { tell_leader: false }))).not.toContain(
    'Cannot find',
  );
});
