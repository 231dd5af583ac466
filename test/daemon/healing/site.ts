/**
 * A leader and a site with a signed app and a local one, as real nodes in this process, and the ways to
 * damage the site.
 */
import {
  closeSync,
  cpSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { expect, onTestFinished, vi } from 'vitest';
import type { NodeOptions } from '../../../src/daemon/node-options.ts';
import type { RecordedValue } from '../../../src/deploy/apps/ports/recorded-app.ts';
import { recordedAppsIn, shortHashOf } from '../../../src/deploy/apps/store/recorded-apps.ts';
import { rolloutOf } from '../../../src/deploy/operate/fleet/rollout.ts';
import { writeRecoveryFile } from '../../../src/node/store/healing/recovery-file.ts';
import { readRecoveryFile } from '../../../src/node/store/index.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import { makeSigningKey } from '../../deploy/apps/signing-key.ts';
import { ownUser } from '../../deploy/helper/helper-fixture.ts';
import { withDatabase } from '../../support/migrated-database.ts';
import { type OperatedNode, operatedNode, payloadOf } from '../secret-nodes.ts';

export const pageBytes = 4_096;

export const soon = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000, interval: 25 });

/** The leader has published the releases 1 and 2, and the site runs 2. The release `bad` fails. */
export async function leaderAndSite(dataDir = temporaryDirectory()) {
  const [keys, machine] = [temporaryDirectory(), temporaryDirectory()];
  const key = makeSigningKey(keys);
  writeFileSync(join(keys, 'signers'), `safe ${key.publicKey}\n`, { mode: 0o644 });
  vi.stubEnv('SEEDLING_APP_SIGNERS', join(keys, 'signers'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const pathOf = (name: string) => join(machine, name);
  const read = (name: string) => (existsSync(pathOf(name)) ? readFileSync(pathOf(name), 'utf8') : '');
  const shop = {
    app: 'shop',
    user: ownUser,
    params: [
      { name: 'release', required: true },
      { name: 'token', secret: true, required: true },
      { name: 'room', default_value: 'hall' },
    ],
    follow: { release: 'release', token: 'token' },
    render: [{ target: pathOf('shop.conf'), template: '{{release}} {{token}} {{room}}' }],
    on_change: ['/bin/sh', '-c', `echo "$PARAM_RELEASE" >> ${pathOf('runs')}; [ "$PARAM_RELEASE" != bad ]`],
    on_first_undo: ['/bin/sh', '-c', `echo flushed >> ${pathOf('runs')}`],
    confirm: { command: ['/bin/true'], for: '0s' },
  };
  const route = {
    app: 'route',
    params: [{ name: 'release', required: true }],
    follow: { release: 'release' },
    render: [{ target: pathOf('route.conf'), template: '{{release}}' }],
  };
  writeFileSync(join(keys, 'shop.signed'), key.sign(`${JSON.stringify(shop)}\n`));
  writeFileSync(join(keys, 'token'), 'k8Zq-Vw3x-T7pL-9sRd');
  writeFileSync(join(keys, 'route.json'), JSON.stringify(route));

  const start = (options: Partial<NodeOptions> = {}) => operatedNode({ dataDir, quic: false, ...options });
  const leader = await operatedNode({ quic: false });
  withDatabase(dataDir);
  const site = await start();
  await leader.run('init', '--label', 'office');
  await site.run('join', (await leader.json('invite', site.fingerprint, 'site')).invite);
  const rowOf = ({ served }: OperatedNode = leader) =>
    rolloutOf(served).members.find(({ label }) => label === 'site');
  await soon(() => expect(rowOf()?.state).toBe('up-to-date'));
  await site.run('apps', 'apply', join(keys, 'route.json'));
  await leader.run('set', 'release', '1');
  await leader.run('set', 'token', '--kind', 'password', '--file', join(keys, 'token'));
  await leader.run(
    'set',
    'app-shop',
    '--kind',
    'app',
    '--file',
    join(keys, 'shop.signed'),
    '--on',
    'site',
    '--wait',
    '--timeout',
    '30s',
  );
  await site.run('apps', 'param', 'set', 'shop', 'room', 'attic');
  await leader.run('set', 'release', '2', '--wait', '--timeout', '30s');
  rmSync(pathOf('runs'));

  return {
    ...{ leader, site, dataDir, machine, key, start, read, rowOf, routeFile: join(keys, 'route.json') },
    /** The releases that the commands of the signed app got since the set-up, each once. */
    runs: () => [...new Set(read('runs').split('\n').filter(Boolean))],
    /** The site has reported from this process that its signed app runs the newest version. */
    expectBack: (node: OperatedNode, release: string) =>
      soon(() => {
        expect(read('shop.conf')).toBe(`${release} k8Zq-Vw3x-T7pL-9sRd attic`);
        expect(node.system.membership?.version.seq).toBe(payloadOf(leader).seq);
        const row = rowOf();
        expect(row).toMatchObject({
          seq: payloadOf(leader).seq,
          apps: { waiting: 0, failing: 0 },
          problems: [],
        });
        expect(row?.state).toBe(row?.healed?.lost_count ? 'failing' : 'up-to-date');
      }),
  };
}

/** Waits until the recovery file has the node's version and its app's release. */
export function recorded({ dataDir, system }: OperatedNode, release: string): Promise<unknown> {
  return soon(() => {
    const node = readRecoveryFile(dataDir)?.node;
    expect(node).toMatchObject({ way: { confirmed: { seq: system.membership?.version.seq } } });
    const values =
      node?.is === 'member' ? (recordedAppsIn(node)?.apps ?? []).flatMap((app) => app.values) : [];
    const releases = values.filter(({ name }) => name === 'release').map(({ kept }) => kept);
    expect(releases).toMatchObject([{ good: release }, { good: release }]);
  });
}

/**
 * Copies directories as they are now, which is what a power cut leaves of a running node. Returns the
 * function that puts them back.
 */
export function snapshotOf(...directories: readonly string[]): () => void {
  const copies = directories.map((directory) => {
    const copy = temporaryDirectory();
    cpSync(directory, copy, { recursive: true });
    return { directory, copy };
  });
  return () => {
    for (const { directory, copy } of copies) {
      // The directory itself may be a mount point.
      for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true });
      cpSync(copy, directory, { recursive: true });
    }
  };
}

export function overwrite(path: string, bytes: Uint8Array, position = 0): void {
  const file = openSync(path, 'r+');
  writeSync(file, bytes, 0, bytes.length, position);
  closeSync(file);
}

export function destroyDatabase(dataDir: string): void {
  for (const ending of ['', '-wal', '-shm']) rmSync(join(dataDir, `grove.db${ending}`), { force: true });
}

/** Makes the recovery file one of 0.4.0, with which a local app is lost together with the database. */
export function forgetDefinitions(dataDir: string): Promise<void> {
  return editRecoveryFile(dataDir, (name, value) => (name === 'definitions' ? undefined : value));
}

/** Leaves only the hash of this param's value, as 0.4.0 does beyond 64 KiB. */
export function forgetValue(dataDir: string, param: string): Promise<void> {
  const values =
    recordedAppsIn(readRecoveryFile(dataDir)?.node ?? {})?.apps.flatMap((app) => app.values) ?? [];
  const hashes = values.flatMap(({ name, kept }) => (name === param ? shortHashOf(kept) : []));
  // A long value has its hash in its place already, and its text under that hash.
  const forget = (value: RecordedValue) =>
    value.name === param && typeof value.kept !== 'string'
      ? { ...value, kept: shortHashOf(value.kept) }
      : value;
  return editRecoveryFile(dataDir, (name, value) => {
    if (hashes.includes(name)) return undefined;
    return name === 'values' && Array.isArray(value) ? value.map(forget) : value;
  });
}

function editRecoveryFile(dataDir: string, edit: (name: string, value: unknown) => unknown): Promise<void> {
  return writeRecoveryFile(dataDir, JSON.parse(JSON.stringify(readRecoveryFile(dataDir), edit)));
}

/**
 * The pages of a closed database that hold something, and the first one of its reserve. They count from 0.
 */
export function usedPages(path: string): readonly number[] {
  const database = new SqliteDatabase(path);
  const pages = database
    .prepare<[], number>("SELECT pageno - 1 FROM dbstat WHERE name != 'reserve' OR path = '/' ORDER BY 1")
    .pluck()
    .all();
  database.close();
  return pages;
}

/**
 * A write of another connection makes the running node read its pages from the file again. `page` counts from
 * 0.
 */
export function zeroPageUnderNode(path: string, page: number): void {
  const database = new SqliteDatabase(path);
  database.exec("REPLACE INTO grove_former_labels (label) VALUES ('other'); PRAGMA wal_checkpoint(TRUNCATE)");
  database.close();
  overwrite(path, Buffer.alloc(pageBytes), page * pageBytes);
}
