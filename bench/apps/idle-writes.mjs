/**
 * `node bench/apps/idle-writes.mjs [CHECKOUT …]`: what an idle member with five checked apps writes to its
 * disk, for this build and for other built checkouts beside it. Takes twelve minutes. Linux, and the folder
 * for temporary files must be on a disk.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { formGrove, startDaemon } from '../lib/daemon.mjs';
import { cleanUpAtTheEnd } from '../lib/ending.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { sleep } from '../lib/time.mjs';

const apps = 5;
const settleMs = 90_000;
/** Twice the time between two reports, two comparisons of files, and two looks at the disk. */
const idleMs = 10 * 60_000;
const dayMs = 24 * 60 * 60_000;

cleanUpAtTheEnd();
const rows = await Promise.all(
  ['grove', ...process.argv.slice(2)].map(async (build) => {
    const megabytes = ((await idleBytes(build)) * dayMs) / idleMs / 1e6;
    return [basename(build), figure(megabytes), verdict(megabytes, { atMost: 12 })];
  }),
);
process.stdout.write(`${table(['build', 'MB a day', 'target'], rows)}\n`);

async function idleBytes(build) {
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-writes-'));
  const nodes = [];
  try {
    for (const name of ['leader', 'site']) nodes.push(await startDaemon(join(directory, name), [], build));
    const [leader, site] = nodes;
    await formGrove(nodes);
    await leader.ask('/grove/params/set', { name: 'release', value: '1' });
    for (let number = 0; number < apps; number += 1)
      await site.ask('/apps/apply', { text: definitionOf(`app-${number}`, directory) });
    await sleep(settleMs);
    const inSync = (await site.ask('/grove/mappings')).filter(({ state }) => state === 'in-sync').length;
    if (inSync !== apps) throw new Error(`${inSync} of ${apps} apps have their value`);
    // The kernel counts a page when it becomes dirty, so none may be dirty at the start.
    execFileSync('sync', ['--file-system', directory]);
    const before = writtenBytes(site);
    if (before === 0) throw new Error(`${directory} is on no disk: set TMPDIR`);
    await sleep(idleMs);
    return writtenBytes(site) - before;
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

function definitionOf(app, directory) {
  return JSON.stringify({
    app,
    params: [{ name: 'release', required: true }],
    follow: { release: 'release' },
    render: [{ target: join(directory, app), template: '{{release}}' }],
    confirm: { command: ['true'], for: '1s', every: '30s' },
  });
}

function writtenBytes({ pid }) {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))[1]);
}
