/**
 * `seedling-ctl backup` and `restore` on real data directories, with the database open as in a running node.
 */

import { createHash } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type DeployNodeStore, openDeployStore } from '../../src/deploy/store/index.ts';
import { openSecretBox } from '../../src/node/keys/secret-box/index.ts';
import { loadIdentity } from '../../src/node/transport/index.ts';
import { type CtlRun, ctl, temporaryDirectory } from '../cli/ctl.ts';
import { packBackup, unpackBackup } from '../support/whole-backup.ts';

const operator = { role: 'read' as const, fingerprint: 'ab'.repeat(32), label: 'Ana' };
const secretPlace = { app: 'web', param: 'password' };

let place: ReturnType<typeof temporaryDirectory>;
let store: DeployNodeStore;
let node: string;
let target: string;
let file: string;
let passphrase: string;

beforeEach(() => {
  place = temporaryDirectory();
  [node, target, file, passphrase] = ['node', 'target', 'node.backup', 'passphrase'].map((name) =>
    join(place.path, name),
  ) as [string, string, string, string];
  store = openDeployStore({ directory: node });
  loadIdentity(node);
  store.operatorKeys.authorise(operator);
  writeFileSync(join(node, 'authorized_keys'), `${'cd'.repeat(32)} Ben\n`, { mode: 0o644 });
  writeFileSync(join(node, 'seedling.yaml'), 'log_level: warn\n', { mode: 0o640 });
  writeFileSync(passphrase, 'correct horse battery\n');
});
afterEach(() => {
  store.close();
  place.remove();
});

const backup = (...more: string[]) => ctl(['--data-dir', node, 'backup', file, ...more]);
const restore = (...more: string[]) => ctl(['restore', file, '--data-dir', target, ...more]);
const modeOf = (path: string) => statSync(path).mode & 0o777;

async function done(run: Promise<CtlRun>): Promise<CtlRun> {
  const result = await run;
  expect(result).toMatchObject({ exitCode: 0 });
  return result;
}

async function refused(run: Promise<CtlRun>, reason: string): Promise<void> {
  expect(await run).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(reason) });
}

describe('a backup', () => {
  it('of a running node has its database, both keys, its operators and its settings, and they come back with their modes', async () => {
    const sealed = openSecretBox(node).seal('geheim', secretPlace);
    if (!sealed.ok) throw new Error(sealed.reason.message);
    await done(backup('--passphrase-file', passphrase));
    expect(modeOf(file)).toBe(0o600);
    expect(readdirSync(node).filter((name) => name.endsWith('.new'))).toEqual([]);
    await done(restore('--passphrase-file', passphrase));

    for (const name of ['oi.key', 'apps.key', 'authorized_keys', 'seedling.yaml']) {
      expect(readFileSync(join(target, name))).toEqual(readFileSync(join(node, name)));
      expect([name, modeOf(join(target, name))]).toEqual([name, modeOf(join(node, name))]);
    }
    expect([modeOf(target), modeOf(join(target, 'grove.db'))]).toEqual([0o700, 0o600]);
    const restored = openDeployStore({ directory: target });
    expect(restored.operatorKeys.list()).toMatchObject([operator]);
    restored.close();
    expect(openSecretBox(target).open(sealed.value, secretPlace)).toEqual({ ok: true, value: 'geheim' });
  });

  it('replaces the one before, which stays when the node’s database is damaged', async () => {
    await done(backup());
    store.operatorKeys.revoke(operator.fingerprint);
    await done(backup());
    store.close();
    const good = readFileSync(file);
    truncateSync(join(node, 'grove.db'), 0);
    await refused(backup(), 'is damaged');
    expect(readFileSync(file)).toEqual(good);
    await done(restore());
    const restored = openDeployStore({ directory: target });
    expect(restored.operatorKeys.list()).toEqual([]);
    restored.close();
  });

  it('never replaces a file that is no backup', async () => {
    writeFileSync(file, 'a thesis');
    await refused(backup(), 'another file');
    expect(readFileSync(file, 'utf8')).toBe('a thesis');
  });

  it('of a directory without a node is refused, and creates nothing there', async () => {
    mkdirSync(target);
    await refused(ctl(['--data-dir', target, 'backup', file]), 'there is no node');
    expect([readdirSync(target), existsSync(file)]).toEqual([[], false]);
  });

  it('is encrypted with a passphrase, and warns when the file is plain', async () => {
    const warning = 'not encrypted';
    expect((await done(backup())).stderr).toContain(warning);
    expect((await done(backup('--passphrase-file', passphrase))).stderr).not.toContain(warning);
    await refused(restore(), 'add --passphrase-file');
    writeFileSync(passphrase, 'correct horse');
    await refused(restore('--passphrase-file', passphrase), 'not the passphrase');
    expect(existsSync(target)).toBe(false);
  });
});

describe('a restore', () => {
  it('names the file that it cannot read', async () => {
    await refused(restore(), `${file} cannot be read`);
    expect(existsSync(target)).toBe(false);
  });

  it.each([
    ['a backup that lacks its last byte', (bytes: Buffer) => bytes.subarray(0, -1), 'damaged or incomplete'],
    ['a backup of which only the first line is left', (bytes: Buffer) => bytes.subarray(0, 21), 'damaged'],
    ['a backup with one changed bit', flipped, 'damaged or incomplete'],
    ['a backup in a newer format', newerFormat, 'newer program'],
    ['another file', () => Buffer.from('a thesis'), 'no backup'],
    ['an empty file', () => Buffer.alloc(0), 'no backup'],
  ])('refuses %s before it writes anything', async (_what, change, reason) => {
    await done(backup('--passphrase-file', passphrase));
    writeFileSync(file, change(readFileSync(file)));
    await refused(restore('--passphrase-file', passphrase), reason);
    expect(existsSync(target)).toBe(false);
  });

  it.each([
    ['content that ends early', async (bytes: Buffer) => withHash(bytes.subarray(0, -2_000))],
    [
      'a wrong checksum behind the last file',
      async (bytes: Buffer) => withHash(bytes.fill(0, bytes.length - 40).subarray(0, -32)),
    ],
    ['a damaged database', withDamagedDatabase],
  ])(
    'replaces nothing, and leaves nothing behind, when a backup with the right hash has %s',
    async (_what, change) => {
      await done(backup());
      writeFileSync(file, await change(readFileSync(file)));
      const other = loadOther();
      const before = readdirSync(target);
      await refused(restore('--replace'), 'is damaged');
      expect(readdirSync(target)).toEqual(before);
      expect(readFileSync(join(target, 'oi.key'))).toEqual(other);
    },
  );

  it('opens an encrypted backup of 0.5.0', async () => {
    file = join(import.meta.dirname, '../released/format-27/encrypted.backup');
    await done(restore('--passphrase-file', passphrase));
    // So many bytes that they are decrypted in several pieces.
    const noise = createHash('shake256', { outputLength: 90_000 }).digest('base64');
    expect(readFileSync(join(target, 'authorized_keys'), 'utf8')).toBe(`# ${noise}\n`);
  });

  it('leaves a directory with a node alone, and moves that node aside with --replace', async () => {
    await done(backup());
    const other = loadOther();
    await refused(restore(), 'holds a node already');
    expect(readFileSync(join(target, 'oi.key'))).toEqual(other);
    const { stdout } = await done(restore('--replace', '--json'));
    const { replaced } = JSON.parse(stdout) as { replaced: string };
    expect(readFileSync(join(replaced, 'oi.key'))).toEqual(other);
    expect(readFileSync(join(target, 'oi.key'))).toEqual(readFileSync(join(node, 'oi.key')));
  });

  it('never replaces a node that runs', async () => {
    await done(backup());
    const run = ctl(['restore', file, '--data-dir', node, '--replace']);
    await refused(run, `in use by process ${process.pid}`);
    expect(store.operatorKeys.list()).toMatchObject([operator]);
  });

  it('says what to do next', async () => {
    await done(backup());
    const { stdout } = await done(restore());
    expect(stdout).toContain('old machine does not run this node any more');
    expect(stdout).toContain(`seedlingd --data-dir ${target}`);
  });

  it.runIf(process.getuid?.() === 0)('gives the files to the owner of the directory', async () => {
    await done(backup());
    mkdirSync(target);
    chmodSync(target, 0o755);
    chownSync(target, 4_321, 4_321);
    await done(restore());
    const owners = readdirSync(target).map((name) => statSync(join(target, name)).uid);
    expect(new Set(owners)).toEqual(new Set([4_321]));
    expect(modeOf(target)).toBe(0o700);
  });
});

function loadOther(): Buffer {
  mkdirSync(target);
  loadIdentity(target);
  return readFileSync(join(target, 'oi.key'));
}

function flipped(bytes: Buffer): Buffer {
  const at = Math.floor(bytes.length / 2);
  bytes[at] = (bytes[at] ?? 0) ^ 1;
  return bytes;
}

function newerFormat(bytes: Buffer): Buffer {
  return withHash(Buffer.concat([Buffer.from('grove-backup 2 '), bytes.subarray(15, -32)]));
}

async function withDamagedDatabase(bytes: Buffer): Promise<Uint8Array> {
  const files = await unpackBackup(bytes, null);
  files.find(({ name }) => name === 'grove.db')?.bytes.fill(0, 8_192, 16_384);
  return packBackup(files, null);
}

function withHash(whole: Buffer): Buffer {
  return Buffer.concat([whole, createHash('sha256').update(whole).digest()]);
}

it('a restore refuses a file of 1 GiB by its size, and names the limit', async () => {
  writeFileSync(file, 'grove-backup 1 plain\n');
  truncateSync(file, 2 ** 30);
  await refused(restore(), 'the limit is 537919488 bytes (513 MiB)');
});
