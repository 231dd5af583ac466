/** `apps deploy` from a directory to a real member. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { formGrove } from './publishing.ts';
import { confirmWithin, createPlace } from './support.ts';

const refused = (exitCode: number, words: string) => ({ exitCode, stderr: expect.stringContaining(words) });

it('deploys a directory, signs nothing when it stops, and shows a terminal why a release failed', async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const at = (path: string) => join(place.path, path);
  const read = (path: string) => readFileSync(at(path), 'utf8');
  const key = makeSigningKey(place.path);
  const env = { SEEDLING_APP_SIGNERS: `${key.file}.pub` };
  const [office, site] = await Promise.all([place.start('office', { env }), place.start('site', { env })]);
  await formGrove(place, office, site);
  await office.ask('rename', 'member 0', 'site');
  await office.ask('group', 'add', 'sites', 'site');
  const wordsFor = (dataDir: string, keyFile: string) => [
    ...['--data-dir', dataDir],
    ...['apps', 'deploy', at('shop.json'), '--key', keyFile],
  ];
  const words = wordsFor(office.dataDir, key.file);
  const deploy = (...more: string[]) => ctl([...words, ...more]);
  const release = (text: string) => writeFileSync(at('shop/page'), text);
  const shop = {
    app: 'shop',
    user: 'root',
    render: [{ source: 'shop/', target: at('www/') }],
    confirm: { command: ['grep', 'good', at('www/page')], within: confirmWithin },
    diagnose: ['printf', 'the %s of the shop', 'log'],
  };
  mkdirSync(at('shop'));
  release('good 1');

  writeFileSync(at('shop.json'), JSON.stringify({ ...shop, on_change: ['echo', '{{text}}'] }));
  expect(await deploy('--on', 'sites')).toMatchObject(refused(1, 'has 1 finding'));
  writeFileSync(at('shop.json'), JSON.stringify(shop));
  expect(await deploy()).toMatchObject(refused(2, 'not set anywhere yet: add --on'));
  expect(await deploy('--on', 'north')).toMatchObject(refused(1, 'north'));
  expect(await deploy('--on', 'sites', '--try-on', 'north')).toMatchObject(refused(1, 'north'));
  expect(await ctl([...wordsFor(site.dataDir, key.file), '--on', 'sites'])).toMatchObject(
    refused(1, 'leader'),
  );
  expect((await deploy('--on', 'sites', '--dry-run')).stdout).toContain('would upload shop/');
  expect(existsSync(at('shop.json.signed'))).toBe(false);

  const deployed = await deploy('--on', 'sites', '--json');
  expect(deployed.exitCode, site.stderr.join('\n')).toBe(0);
  const first = JSON.parse(deployed.stdout);
  expect(read('www/page')).toBe('good 1');
  expect(JSON.parse((await deploy('--json')).stdout)).toMatchObject({
    seq: first.seq,
    signing: { apps: [{ changed: false }] },
  });

  renameSync(at('shop'), at('away'));
  expect(await deploy()).toMatchObject(refused(1, '--accept doubtful-source'));
  renameSync(at('away'), at('shop'));
  release('good 2');
  writeFileSync(at('shop/.env'), 'LANG=C');
  const signed = read('shop.json.signed');
  expect(await deploy()).toMatchObject(refused(1, '.env'));
  expect(read('shop.json.signed')).toBe(signed);
  await office.ask('set', 'app-shop', '', '--on', 'leader');
  expect(await deploy('--accept', 'doubtful-source,untrusted-signer')).toMatchObject({ exitCode: 0 });
  expect(read('www/page')).toBe('good 2');

  const log = 'the log of the shop';
  for (const flags of [['--try-on', 'site'], []]) {
    release(`bad ${flags.length}`);
    const run = await ctl([...words, '--yes', ...flags], { terminal: true });
    expect(run).toMatchObject({ exitCode: 4, stdout: expect.stringContaining(log) });
    expect(run.stdout.split(log)[1]).toMatch(/shop failed on site.*\n.*cause.*exited with 1/);
    expect(run.stdout.match(/shop failed on site/g)).toHaveLength(1);
  }
  expect(await deploy()).toMatchObject({
    exitCode: 4,
    stdout: expect.not.stringContaining(log),
    stderr: expect.stringMatching(/shop failed on site.*\n.*cause.*exited with 1.*\n( .*\n)*error: .*\n$/),
  });

  release('good 3');
  expect(await deploy('--on', 'site')).toMatchObject({ exitCode: 0 });
  expect(await deploy()).toMatchObject(refused(2, 'the group sites, the member site: add --on'));
  expect((await deploy('--on-all', '--dry-run')).stdout).toContain('+ app-shop:');
  release('good 4');
  expect((await deploy('--on', 'sites')).stderr.match(/unset app-shop --on site`/g)).toHaveLength(1);

  await office.ask('set', 'quiet-hours', 'never');
  writeFileSync(at('shop.json'), JSON.stringify({ ...shop, window: 'quiet-hours' }));
  const frozen = await ctl([...words, '--on', 'site', '--yes'], { terminal: true });
  expect(frozen).toMatchObject({ exitCode: 6, stdout: expect.not.stringMatching(/runs? release|cause/) });
  expect(read('www/page')).toBe('good 3');
  await office.ask('set', 'quiet-hours', 'always', '--wait');
  writeFileSync(at('shop.json'), JSON.stringify(shop));

  release('good 5');
  const interrupt = new AbortController();
  const stranger = [
    ...wordsFor(office.dataDir, makeSigningKey(place.path, 'stranger').file),
    '--on',
    'site',
    '--yes',
    '--accept',
    'doubtful-source,untrusted-signer',
  ];
  const tried = await ctl([...stranger, '--try-on', 'site', '--timeout', '20'], { terminal: true });
  expect(tried.stdout, tried.stderr).toMatch(/trial was aborted.*cause.*does not trust/s);
  expect(tried.stdout).not.toMatch(/\| is signed|== diagnose/);
  release('good 6');
  const { stdout, stderr } = await ctl(stranger, {
    terminal: true,
    signal: interrupt.signal,
    onStderr: (text) => /site: .*does not trust.*\n/.test(text) && interrupt.abort(),
  });
  expect(interrupt.signal.aborted, stderr).toBe(true);
  expect(stdout).not.toMatch(/not\s+trust/);
  expect(stderr).toMatch(/The wait goes on for \d+ s,\s+because/);
});
