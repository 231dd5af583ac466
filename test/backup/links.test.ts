/** Root's commands in a data directory where the node's user has left symbolic links. */
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  lchownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { backUp, restore } from '../../src/backup/index.ts';
import { filesOfNode } from '../../src/backup/node-files.ts';
import { renewIdentity } from '../../src/daemon/new-identity.ts';
import { startNode } from '../../src/daemon/node.ts';
import { readConfiguration } from '../../src/daemon/program/configuration.ts';
import { readInspectorUrl, readLocalOperatorKey } from '../../src/node/operator/index.ts';
import { openStore } from '../../src/node/store/index.ts';
import { loadIdentity } from '../../src/node/transport/index.ts';
import { inDataDirectory } from '../../src/support/files/index.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';

const user = 4_321;

describe.runIf(process.getuid?.() === 0)('with links of the user of the node', () => {
  let machine: string;
  let directory: string;
  let outside: string;
  const options = () => ({
    directory,
    file: join(machine, 'backup'),
    passphrase: null,
    now: new Date(),
    settingsRoot: machine,
  });

  beforeEach(() => {
    [machine, outside] = [temporaryDirectory(), temporaryDirectory()];
    directory = join(machine, 'data');
    chmodSync(machine, 0o755);
    mkdirSync(join(machine, 'etc/seedling'), { recursive: true });
    writeFileSync(join(outside, 'secret'), 'of root', { mode: 0o640 });
    openStore({ directory }).close();
    loadIdentity(directory);
    writeFileSync(join(directory, 'oi.address'), '127.0.0.1:1');
    execFileSync('chown', ['-R', `${user}:${user}`, directory]);
  });

  function link(name: string, destination = 'secret'): void {
    rmSync(join(directory, name), { force: true });
    symlinkSync(join(outside, destination), join(directory, name));
    lchownSync(join(directory, name), user, user);
  }

  function expectUntouched(): void {
    expect(readdirSync(outside)).toEqual(['secret']);
    expect(readFileSync(join(outside, 'secret'), 'utf8')).toBe('of root');
    expect(statSync(join(outside, 'secret'))).toMatchObject({ uid: 0, mode: 0o100640 });
  }

  it.each(['secret', 'absent', '.'])(
    'a restore succeeds and changes nothing at their destination %s',
    async (destination) => {
      const { fingerprint } = await backUp(options());
      for (const name of [...filesOfNode, 'lock.db', 'lock.pid', 'lock.pid.new', 'restore.new'])
        link(name, destination);
      await restore({ ...options(), replace: true });
      expectUntouched();
      expect([statSync(join(directory, 'grove.db')).uid, loadIdentity(directory).fingerprint]).toEqual([
        user,
        fingerprint,
      ]);
    },
  );

  it('a backup leaves a linked setting out, also behind a link of root in /etc', async () => {
    link('seedling.yaml');
    symlinkSync(join(directory, 'seedling.yaml'), join(machine, 'etc/seedling/seedling.yaml'));
    expect(await backUp(options())).toMatchObject({
      files: ['grove.db', 'oi.key'],
      settings: [],
      leftOut: Array(2).fill(expect.stringContaining('symbolic link')),
    });
  });

  it.each<[string, string, () => unknown]>([
    ['a backup', 'grove.db', () => backUp(options())],
    ['a backup', 'apps.key', () => backUp(options())],
    ['a new identity', 'grove.db', () => renewIdentity(directory)],
    ['the command line', 'inspector.url', () => readInspectorUrl(directory)],
    ['the command line', 'local.key', () => readLocalOperatorKey(directory)],
    ['a start', 'seedling.yaml', () => readConfiguration(['--data-dir', directory], {}, 0)],
    ['a start', 'journal', () => startNode({ dataDir: directory, listen: ['127.0.0.1:0'] })],
  ])('%s refuses a link named %s', async (_what, name, act) => {
    link(name);
    await expect(async () => act()).rejects.toThrow(`${name} is a symbolic link`);
    expectUntouched();
  });

  it('a link that appears after the look leads only where that user may go', () => {
    const write = () => {
      link('late');
      writeFileSync(join(directory, 'late'), 'of the node');
    };
    expect(() => inDataDirectory(directory, ['late'], write)).toThrow('EACCES');
    expectUntouched();
  });
});
