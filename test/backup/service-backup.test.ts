/**
 * Backup and restore of the machine's service: its settings, and the node that installing the package has
 * started.
 */
import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { backUp, restore } from '../../src/backup/index.ts';
import { startNode } from '../../src/daemon/node.ts';
import { ctl } from '../cli/ctl.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { packBackup, unpackBackup } from '../support/whole-backup.ts';

let old: string;
let fresh: string;
let file: string;
const data = (machine: string) => join(machine, 'data');
const read = (...path: string[]) => readFileSync(join(...path), 'utf8');
const options = () => ({ file, directory: data(fresh), passphrase: null, replace: false });
const backUpOld = () =>
  backUp({ directory: data(old), file, passphrase: null, now: new Date(), settingsRoot: old });

async function runNode(machine: string, ...command: string[]): Promise<string> {
  const node = await startNode({ dataDir: data(machine), listen: ['127.0.0.1:0'] });
  if (command.length > 0)
    expect(await ctl(['--data-dir', data(machine), ...command])).toMatchObject({ exitCode: 0 });
  await node.close();
  return node.fingerprint;
}

beforeEach(async () => {
  [old, fresh] = [temporaryDirectory(), temporaryDirectory()];
  for (const machine of [old, fresh]) {
    mkdirSync(join(machine, 'etc/seedling'), { recursive: true });
    writeFileSync(join(machine, 'etc/seedling/seedling.yaml'), `# ${machine}\n`, { mode: 0o640 });
  }
  file = join(old, 'etc/seedling/node.backup');
  await runNode(old);
});

it('the settings come back with their modes, and those of the new machine are kept beside them', async () => {
  mkdirSync(join(old, 'etc/seedling/apps'), { mode: 0o700 });
  writeFileSync(join(old, 'etc/seedling/apps/web.yaml'), 'app: web\n');
  symlinkSync('gone', join(old, 'etc/seedling/broken'));
  await backUpOld();
  expect((await backUpOld()).leftOut).toEqual([expect.stringContaining('broken')]);

  expect(await restore(options())).toMatchObject({ settings: null });
  expect(existsSync(join(fresh, 'etc/seedling/apps'))).toBe(false);

  const { settings } = await restore({ ...options(), replace: true, settingsRoot: fresh });
  const [yaml, web] = ['seedling.yaml', 'apps/web.yaml'].map((name) => join(fresh, 'etc/seedling', name)) as [
    string,
    string,
  ];
  expect(settings).toEqual([yaml, web]);
  expect([read(yaml), read(`${yaml}.replaced`), read(web)]).toEqual([
    `# ${old}\n`,
    `# ${fresh}\n`,
    'app: web\n',
  ]);
  expect([yaml, join(web, '..')].map((path) => statSync(path).mode & 0o777)).toEqual([0o640, 0o700]);
});

it.each(['etc/seedling/../shadow', 'etc/shadow'])('a backup with the file %s is refused', async (name) => {
  await backUpOld();
  const files = await unpackBackup(readFileSync(file), null);
  writeFileSync(file, await packBackup([...files, { name, mode: 0o600, bytes: Buffer.from('x') }], null));
  await expect(restore({ ...options(), settingsRoot: fresh })).rejects.toMatchObject({
    failure: 'newer_backup',
  });
});

it("the service's node is stopped and replaced while it is unused, and not once it is in a grove", async () => {
  const { fingerprint } = await backUpOld();
  let stops = 0;
  const service = { stop: () => void stops++ };
  await runNode(fresh);
  await restore({ ...options(), service });
  expect([stops, await runNode(fresh, 'grove', 'init', '--label', 'a')]).toEqual([1, fingerprint]);
  await expect(restore({ ...options(), service })).rejects.toMatchObject({ failure: 'directory_in_use' });
  expect(stops).toBe(1);
});
