/** A data directory on a volume that Kubernetes opens to a group at each mount (`fsGroup`). */
import { execSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { directoryFindings } from '../../src/cli/doctor/directory-findings.ts';
import { startNode } from '../../src/daemon/index.ts';
import { isOwnName } from '../../src/daemon/own-files.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';

const modeOf = (path: string) => statSync(path).mode & 0o7777;
const inside = (directory: string) => readdirSync(directory).map((name) => join(directory, name));

function newDirectory(): string {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  return path;
}

function mount(path: string): void {
  const isDirectory = statSync(path).isDirectory();
  chmodSync(path, modeOf(path) | (isDirectory ? 0o2770 : 0o660));
  if (isDirectory) inside(path).forEach(mount);
}

async function runOnce(dataDir: string): Promise<string> {
  const node = await startNode({ dataDir });
  await node.close();
  return node.fingerprint;
}

// t[verify identity.group-volume]
it('a node closes its private files after each mount, and leaves links and the files of others alone', async () => {
  const [volume, outside] = [newDirectory(), join(newDirectory(), 'file')];
  const foreign = join(volume, 'seedling.yml.new');
  const fingerprint = await runOnce(volume);
  const closed = inside(volume).filter((path) => (modeOf(path) & 0o077) === 0);
  for (const path of [outside, foreign]) {
    writeFileSync(path, '');
    chmodSync(path, 0o660);
  }
  chownSync(foreign, 1, 0);
  symlinkSync(outside, join(volume, 'oi.key.new'));
  for (let mounts = 0; mounts < 2; mounts += 1) {
    mount(volume);
    expect(await runOnce(volume)).toBe(fingerprint);
    expect(closed.filter((path) => (modeOf(path) & 0o077) !== 0)).toEqual([]);
  }
  expect([outside, foreign, volume].map(modeOf)).toEqual([0o660, 0o660, 0o2770]);
});

// t[verify identity.group-volume]
it("a start leaves the files of the node's program open to the group", async () => {
  const volume = newDirectory();
  mkdirSync(join(volume, 'uploads'));
  for (const name of ['apps.json', 'local.db', 'files.new.txt', 'replaced-orders.csv'])
    writeFileSync(join(volume, name), '', { mode: 0o600 });
  const ofProgram = inside(volume);
  for (const path of ofProgram) chmodSync(path, 0o700);
  mount(volume);
  await runOnce(volume);
  expect(ofProgram.filter((path) => (modeOf(path) & 0o060) !== 0o060)).toEqual([]);
});

// t[verify identity.group-volume]
it('the rule knows each name that a node makes, also for a moment, and each that the reference lists', async () => {
  const dataDir = newDirectory();
  const made = new Set<string>();
  const watcher = watch(dataDir, (_, name) => made.add(String(name)));
  onTestFinished(() => watcher.close());
  const backup = join(newDirectory(), 'backup');
  const run = async (...words: string[]) =>
    expect(await ctl(['--data-dir', dataDir, ...words])).toMatchObject({ exitCode: 0 });
  const node = await startNode({ dataDir, inspector: { address: '127.0.0.1:0' } });
  await run('init');
  await run('backup', backup);
  await node.close();
  await run('restore', backup, '--replace');
  await runOnce(dataDir);
  const [, table = ''] =
    /## The data directory(.*?)\n## /s.exec(readFileSync('docs/reference/node.md', 'utf8')) ?? [];
  const listed = (table.match(/^\| `.*?\|/gm) ?? []).flatMap((cell) => cell.match(/(?<=[ ]`)[^`/]+/g) ?? []);
  expect([made.has('restore.new'), listed.includes('ledger')]).toEqual([true, true]);
  const names = [...made, ...readdirSync(dataDir), ...listed.map((name) => name.replace('…', 'random'))];
  expect(
    names.filter((name) => !isOwnName(name)),
    'add it to src/daemon/own-files.ts',
  ).toEqual([]);
});

// t[verify identity.group-volume]
it.each([
  ['that everybody can read, on such a volume', 0o2770, 0o664],
  ['that a group can read, in an ordinary directory', 0o770, 0o660],
])('a key %s is refused', async (_, directoryMode, keyMode) => {
  const volume = newDirectory();
  await runOnce(volume);
  chmodSync(volume, directoryMode);
  chmodSync(join(volume, 'oi.key'), keyMode);
  await expect(runOnce(volume)).rejects.toThrow('oi.key is open to other users');
});

it.each([
  { volume: 'of a group', mode: 0o2775, owner: 0, steps: 2 },
  { volume: 'of a group that everybody can write', mode: 0o2777, owner: 0, steps: 3 },
  { volume: 'that root has opened to a group', mode: 0o770, owner: 0, steps: 3 },
  { volume: 'that another user has opened to everybody', mode: 0o777, owner: 1002, steps: 3 },
])(
  "after doctor's advice on a volume $volume, the node's user still has its files",
  ({ mode, owner, steps }) => {
    const user = { uid: 1000, gid: 2000 };
    const volume = newDirectory();
    chownSync(volume, owner, user.gid);
    chmodSync(volume, mode);
    const asNode = (script: string) => spawnSync('sh', ['-ec', script], { ...user, cwd: volume }).status;
    expect(asNode('umask 077; touch oi.key local.key; chmod 660 oi.key')).toBe(0);
    writeFileSync(join(volume, 'grove.db'), 'left by root', { mode: 0o600 });
    const advice = () =>
      directoryFindings(volume).flatMap(({ check, next }) =>
        check === 'rights' && next !== null ? [next] : [],
      );
    expect(advice()).toHaveLength(steps);
    for (const step of advice()) execSync(step.replace(/^run /, ''));
    expect(asNode('cat oi.key local.key grove.db; touch new')).toBe(0);
    expect(advice()).toEqual([]);
  },
);

it.each([
  { volume: 'a group volume whose key is root’s', mode: 0o2770, odd: 0, usual: 1000 },
  { volume: 'root’s own directory whose key is a user’s', mode: 0o700, odd: 1000, usual: 0 },
])('doctor advises changing the owner of only the key in $volume', ({ mode, odd, usual }) => {
  const volume = newDirectory();
  chmodSync(volume, mode);
  for (const name of ['oi.key', 'local.key', 'grove.db']) {
    writeFileSync(join(volume, name), '', { mode: 0o600 });
    chownSync(join(volume, name), name === 'oi.key' ? odd : usual, 0);
  }
  const advice = directoryFindings(volume).filter(({ check }) => check === 'rights');
  expect(advice.map(({ next }) => next)).toEqual([`run chown ${usual}:0 ${join(volume, 'oi.key')}`]);
});
