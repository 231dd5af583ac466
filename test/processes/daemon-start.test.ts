/** The daemon's start: its options, and its messages when it cannot start. */
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createPlace, type Place, within } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

const anyPort = '127.0.0.1:0';

function writeConfig(name: string, text: string): string {
  mkdirSync(place.directory('a'), { recursive: true, mode: 0o700 });
  const path = join(place.directory('a'), name);
  writeFileSync(path, text);
  return path;
}

describe('the options of the daemon', () => {
  it('is taken setting by setting from wherever it stands', async () => {
    writeConfig('seedling.yaml', 'advertise: [192.0.2.7:7891]\n');
    const daemon = await place.start('a', { env: { SEEDLING_LOG_LEVEL: 'info' } });
    await daemon.ask('grove', 'init', '--label', 'a');
    const { problems } = (await daemon.ask('grove', 'status')) as { problems: unknown[] };
    expect(problems).toEqual([]);
  });

  it('may stand in another file, in JSON, and name the directory in the environment', async () => {
    const config = writeConfig('other.json', JSON.stringify({ listen: [anyPort, anyPort] }));
    const env = { SEEDLING_CONFIG: config, SEEDLING_LISTEN: '' };
    const daemon = await place.start('a', { listen: [], env });
    expect(daemon.listening).toHaveLength(2);
    expect(daemon.dataDir).toBe(place.directory('a'));

    const inUse = await place.run(['--listen', anyPort], { SEEDLING_DATA_DIR: daemon.dataDir });
    expect(inUse.stderr).toContain(daemon.dataDir);
  });

  it('is refused with exit code 2 and a message when it makes no sense', async () => {
    const option = await place.run(['--data-dir', place.directory('a'), '--lisen', anyPort]);
    expect(option).toMatchObject({ code: 2, stdout: '' });
    expect(option.stderr).toMatch(/^seedlingd: [\s\S]*unknown option '--lisen'/);

    const path = writeConfig('seedling.yaml', 'lisen: [127.0.0.1:0]');
    const file = await place.run(['--data-dir', place.directory('a'), '--listen', anyPort]);
    expect(file).toMatchObject({ code: 2, stdout: '' });
    expect(file.stderr).toMatch(/^seedlingd: /);
    expect(file.stderr).toContain(path);
  });

  it('is tested by --check, which creates nothing', async () => {
    const check = (text: string) =>
      place.run(['--check', '--data-dir', place.directory('b'), '--config', writeConfig('next.yaml', text)]);
    expect(await check('log_level: loud')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('log_level'),
    });
    expect(await check('{inspect: true, metrics: true}')).toMatchObject({ code: 0, stderr: '' });
    expect(existsSync(place.directory('b'))).toBe(false);
  });

  it('is explained on request', async () => {
    const help = await place.run(['--help']);
    expect(help).toMatchObject({ code: 0, stderr: '' });
    for (const name of [
      '--data-dir',
      '--listen',
      '--advertise',
      '--config',
      '--log-level',
      'SEEDLING_LISTEN',
    ]) {
      expect(help.stdout).toContain(name);
    }
    const version = await place.run(['--version']);
    expect(version).toMatchObject({ code: 0, stdout: expect.stringMatching(/^\d+\.\d+\.\d+$/) });
  });
});

describe('a daemon that cannot start', () => {
  it('because another one uses its directory names that one, which goes on', async () => {
    const first = await place.start('a');
    const second = await place.run(['--data-dir', first.dataDir, '--listen', anyPort]);
    expect(second).toMatchObject({ code: 1, stdout: '' });
    expect(second.stderr).toContain(`in use by process ${first.process.pid}`);
    expect(readFileSync(join(first.dataDir, 'oi.address'), 'utf8')).toBe(`${first.listening[0]}\n`);
    expect(await first.ask('ping')).toEqual({});
  });

  it('the daemon refuses a key that others can read, and says how to protect it', async () => {
    const daemon = await place.start('a');
    await daemon.stop();
    const key = join(daemon.dataDir, 'oi.key');
    chmodSync(key, 0o640);
    const refused = await place.run(['--data-dir', daemon.dataDir, '--listen', anyPort]);
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toContain(`chmod 600 ${key}`);
    chmodSync(key, 0o600);
    expect((await place.start('a')).fingerprint).toBe(daemon.fingerprint);
  });

  it('because its port is taken names the address, and leaves the directory free', async () => {
    const holder = await place.start('holder');
    const refused = await place.run(['--data-dir', place.directory('a'), '--listen', holder.listening[0]]);
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toContain(holder.listening[0]);
    expect(refused.stderr).toContain('another program uses this port');
    await place.start('a');
  });

  it('because a newer program wrote its database says so and changes nothing', async () => {
    const daemon = await place.start('a');
    await daemon.stop();
    const path = join(daemon.dataDir, 'grove.db');
    const database = new SqliteDatabase(path);
    const version = database.pragma('user_version', { simple: true });
    database.pragma('user_version = 9999');
    database.close();
    const refused = await place.run(['--data-dir', daemon.dataDir, '--listen', anyPort]);
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toContain('newer');
    const again = new SqliteDatabase(path);
    expect(again.pragma('user_version', { simple: true })).toBe(9999);
    again.pragma(`user_version = ${version}`);
    again.close();
    await place.start('a');
  });

  it.runIf(process.platform === 'linux')('because its directory cannot be made says which', async () => {
    const refused = await within(place.run(['--data-dir', '/proc/a/b', '--listen', anyPort]), 'its end');
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toContain('could not read or write /proc/a/b');
  });

  it('the daemon names the file that is in place of its data directory', async () => {
    writeFileSync(place.directory('file'), '');
    const refused = await place.run(['--data-dir', place.directory('file'), '--listen', anyPort]);
    expect(refused).toMatchObject({ code: 1, stdout: '' });
    expect(refused.stderr).toContain(`could not read or write ${place.directory('file')}`);
  });
});
