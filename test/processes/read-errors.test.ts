/**
 * Nodes whose disk answers reads of the database with EIO: for a moment, for a while, or for good. Needs a C
 * compiler.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync, watch, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { formGrove } from './publishing.ts';
import { createPlace, type Daemon, deadlineMs } from './support.ts';

const always = 100_000;

const beside = (name: string) => join(import.meta.dirname, name);

function placeWithFaults() {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const env = { LD_PRELOAD: join(place.path, 'reads.so'), FAULTS: place.path };
  execFileSync('cc', ['-shared', '-fPIC', '-o', env.LD_PRELOAD, beside('failing-reads.c')]);
  return { place, env, start: (name: string) => place.start(name, { env }) };
}

// g[verify healing.read-errors]
it.runIf(process.platform === 'linux')('two read errors at any point of a start change nothing', async () => {
  const { env, start } = placeWithFaults();
  const leader = await start('leader');
  await leader.ask('init', '--label', 'office');
  await leader.ask('set', 'greeting', 'kia ora '.repeat(1_000));
  await leader.stop();
  const results = execFileSync(process.execPath, [beside('open-with-read-errors.mjs'), leader.dataDir, '2'], {
    env,
  });
  expect(JSON.parse(String(results))).toEqual(['sound']);
});

// g[verify healing.read-errors]
it.runIf(process.platform === 'linux')(
  'a disk that recovers at any point of a healing keeps its sound database',
  async () => {
    const { place, env, start } = placeWithFaults();
    const [leader, member] = [await start('leader'), await start('member')];
    await formGrove(place, leader, member);
    await member.stop();
    const script = beside('heal-with-read-errors.mjs');
    const results = execFileSync(process.execPath, [script, member.dataDir], { env });
    expect(JSON.parse(String(results))).toEqual(['in memory', 'sound']);
  },
);

// g[verify healing.read-errors] g[verify healing.unwritable]
it.runIf(process.platform === 'linux')('a database is set aside only when its read errors last', async () => {
  const { place, start } = placeWithFaults();
  const [file, conf] = [join(place.path, 'motd.json'), join(place.path, 'motd')];
  const failReads = ({ dataDir }: Daemon, count: number) =>
    writeFileSync(join(place.path, String(statSync(join(dataDir, 'grove.db')).ino)), Buffer.alloc(count));
  const soon = (check: () => unknown) => vi.waitFor(check, { timeout: deadlineMs, interval: 250 });
  const leader = await start('leader');
  let site = await start('site');
  const rollout = async () => JSON.stringify(await leader.ask('rollout'));
  const isSetAside = () => existsSync(join(site.dataDir, 'damaged/grove.db'));
  async function follows(value: string): Promise<void> {
    await leader.ask('set', 'greeting', value);
    await soon(() => expect(readFileSync(conf, 'utf8')).toBe(value));
  }
  async function restartWithFailures(count: number): Promise<void> {
    await site.stop();
    failReads(site, count);
    site = await start('site');
  }
  await formGrove(place, leader, site);
  const render = [{ target: conf, template: '{{text}}' }];
  writeFileSync(
    file,
    JSON.stringify({ app: 'motd', params: [{ name: 'text' }], follow: { text: 'greeting' }, render }),
  );
  await site.ask('apps', 'apply', file);

  await restartWithFailures(2);
  expect(JSON.stringify(await site.ask('grove', 'status'))).not.toContain('store-');
  failReads(site, 4);
  await follows('while it runs');

  await restartWithFailures(always);
  await soon(async () => expect(await rollout()).toContain('store-unreadable'));
  failReads(site, 0);
  expect(await rollout()).not.toMatch(/healed|version-lost/);
  await follows('after a while');
  expect(isSetAside()).toBe(false);

  await site.stop();
  const ofDisk = join(place.path, 'site.reads');
  writeFileSync(ofDisk, Buffer.alloc(always));
  site = await start('site');
  const changed = new Set<string | null>();
  const watcher = watch(site.dataDir, (_event, name) => changed.add(name));
  onTestFinished(() => watcher.close());
  await soon(() => expect(changed).toContain('grove.db.healed'));
  expect(JSON.stringify(await site.ask('grove', 'status'))).toContain('store-unreadable');
  writeFileSync(ofDisk, '');
  await follows('after the whole disk has failed');
  expect([isSetAside(), (await rollout()).includes('healed')]).toEqual([false, false]);

  await restartWithFailures(always);
  await follows('with a bad block');
  expect(isSetAside()).toBe(true);

  await leader.stop();
  failReads(leader, always);
  await expect(start('leader')).rejects.toThrow(/\(EIO\): check its disk/);
});
