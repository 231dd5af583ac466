/**
 * An installation whose better-sqlite3 has no usable binary. `npm run test:npm-package` runs the advice with
 * each npm.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { copyInstallation } from '../../scripts/copy-installation.mjs';
import { createPlace, deadlineMs } from './support.ts';

// g[verify store.errors]
it('the programs name the cure for a missing or unfit binary of SQLite, and leave the database alone', async () => {
  const place = createPlace();
  onTestFinished(() => place.clear());
  const node = await place.start('node');
  const backup = place.directory('backup');
  await node.ask('backup', backup);
  await node.stop();
  const database = readFileSync(`${node.dataDir}/grove.db`);

  const installation = place.directory('installation');
  const programs = copyInstallation(installation, ['better-sqlite3']);
  const sqlite = `${installation}/node_modules/better-sqlite3`;
  for (const part of ['lib', 'package.json'])
    cpSync(new URL(`../../node_modules/better-sqlite3/${part}`, import.meta.url), `${sqlite}/${part}`, {
      recursive: true,
    });
  mkdirSync(`${sqlite}/deps`);
  const failureOf = (program: string, ...words: string[]) => {
    const argv = [`${programs}/${program}`, '--data-dir', node.dataDir, ...words];
    const { status, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8', timeout: deadlineMs });
    expect(status, stderr).toBeGreaterThan(0);
    return stderr;
  };
  const start = () => failureOf('daemon/seedlingd.js', '--listen', '127.0.0.1:0');
  const cure = `\`cd '${sqlite}' && npm run build-release\``;

  expect(start()).toContain(`is missing: build it with ${cure}`);
  for (const words of [['doctor'], ['backup', `${backup}-2`], ['restore', backup, '--replace']])
    expect(failureOf('cli/seedling-ctl.cjs', ...words)).toContain(cure);

  mkdirSync(`${sqlite}/build/Release`, { recursive: true });
  writeFileSync(`${sqlite}/build/Release/better_sqlite3.node`, 'for another system');
  expect(start()).toContain(`on this system: build it with ${cure}`);
  rmdirSync(`${sqlite}/deps`);
  expect(start()).toContain("install Grove's package or archive again");
  expect(readFileSync(`${node.dataDir}/grove.db`).equals(database)).toBe(true);
});
