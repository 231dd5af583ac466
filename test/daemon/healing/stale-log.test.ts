/**
 * A write-ahead log that an earlier copy has left beside the database, and the logs of crashes, which must
 * not be taken for one.
 */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { expect, it } from 'vitest';
import { renewIdentity } from '../../../src/daemon/new-identity.ts';
import { judgeLog } from '../../../src/node/store/healing/stale-log.ts';
import { readRecoveryFile, recoveryFileNames } from '../../../src/node/store/index.ts';
import { ctl } from '../../cli/ctl.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import { codesOf, groveOf, type OperatedNode, operatedNode, payloadOf } from '../secret-nodes.ts';
import { overwrite, pageBytes } from './site.ts';

const log = 'grove.db-wal';
const again = ({ dataDir, listening }: OperatedNode) => operatedNode({ dataDir, listen: listening });
const read = (directory: string, name: string) => readFileSync(join(directory, name), 'base64');
const keptLogs = (directory: string) =>
  readdirSync(directory).flatMap((name) => (name.includes('stale') ? [read(directory, name)] : []));

function copyOf(directory: string): string {
  const copy = temporaryDirectory();
  cpSync(directory, copy, { recursive: true });
  rmSync(join(copy, 'lock.pid'), { force: true });
  return copy;
}

// g[verify healing.stale-log]
it.each([
  ['leader', 1],
  ['leader', 10_000],
  ['member', 10_000],
])(
  'a %s that was copied twice keeps its last version of %i bytes, and the stale log',
  async (role, bytes) => {
    const first = await groveOf('site');
    await Promise.all(first.map((node) => node.close()));
    const [leader, site] = (await Promise.all(first.map(again))) as [OperatedNode, OperatedNode];
    const { dataDir } = role === 'leader' ? leader : site;
    await leader.run('set', 'release', '2', '--wait');
    const moved = copyOf(dataDir);
    const stale = read(moved, log);
    const { seq } = await leader.json('set', 'release', '3'.repeat(bytes), '--wait');
    await Promise.all([leader.close(), site.close()]);
    cpSync(dataDir, moved, { recursive: true });

    const run = (...words: string[]) => ctl(['--data-dir', moved, ...words]);
    expect((await run('doctor')).stdout).toContain(`${log} is a stale log`);
    expect((await run('backup', join(temporaryDirectory(), 'backup'))).stderr).toContain(log);
    expect(() => renewIdentity(moved)).toThrow(log);
    const started = await operatedNode({ dataDir: moved });
    expect([payloadOf(started).seq, keptLogs(moved)]).toEqual([seq, [stale]]);
    expect(codesOf(started).join()).not.toMatch(/lost|store/);
  },
);

// g[verify healing.stale-log]
it('a leader whose log and database are both behind its record changes neither, and names the log', async () => {
  const [first] = (await groveOf()) as [OperatedNode];
  await first.run('set', 'release', '1');
  const early = copyOf(first.dataDir);
  await first.run('set', 'release', '2');
  await first.close();
  const moved = copyOf((await again(first)).dataDir);
  cpSync(join(early, log), join(moved, log));
  const files = () => [read(moved, 'grove.db'), read(moved, log)];
  const before = files();
  await expect(operatedNode({ dataDir: moved })).rejects.toThrow(`${join(moved, log)} does not fit`);
  expect(files()).toEqual(before);
  rmSync(join(moved, log));
  expect(codesOf(await operatedNode({ dataDir: moved }))).toContain('writes-lost');
});

// g[verify healing.stale-log]
it.each(['was written', 'still notes the last stop'])(
  'a power cut in any part of a checkpoint leaves a log that is replayed, if the record %s',
  async (record) => {
    const [first] = (await groveOf()) as [OperatedNode];
    await first.close();
    const stopped = copyOf(first.dataDir);
    const leader = await again(first);
    const { seq } = await leader.json('set', 'release', '2'.repeat(10_000));
    const cut = copyOf(leader.dataDir);
    if (record !== 'was written')
      for (const name of recoveryFileNames) cpSync(join(stopped, name), join(cut, name));
    const [path, whole] = [join(cut, 'grove.db'), join(copyOf(cut), 'grove.db')];
    new SqliteDatabase(whole).exec('PRAGMA wal_checkpoint').close();
    const [before, after] = [readFileSync(path), readFileSync(whole)];
    const pageOf = (file: Buffer, at: number) => file.subarray(at, at + pageBytes);
    const changed = Array.from({ length: after.length / pageBytes }, (_, page) => page * pageBytes).filter(
      (at) => !pageOf(before, at).equals(pageOf(after, at)),
    );
    expect(changed.length).toBeGreaterThan(5);
    for (const written of changed.flatMap((at, index) => [
      [at],
      changed.slice(index),
      changed.slice(0, index),
    ])) {
      writeFileSync(path, before);
      for (const at of written) overwrite(path, pageOf(after, at), at);
      expect([judgeLog(cut, readRecoveryFile(cut)), existsSync(join(cut, log))]).toEqual(['own', true]);
    }
    expect(payloadOf(await operatedNode({ dataDir: cut })).seq).toBe(seq);
  },
);
