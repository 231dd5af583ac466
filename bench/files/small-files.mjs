/** The memory that a leader keeps after it has served many small files. It depends on the Node, so both builds run on that of the package. */

import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { builds } from '../lib/builds.mjs';
import { sleep } from '../lib/time.mjs';
import { Machine } from '../scale/daily/machine.mjs';
import { Kiosk, limitMs, newFolder, rootOf } from './kiosk.mjs';

/** For each build: the leader's private memory in MiB, before the release and `calmMs` after it. */
export async function measureSmallFiles(_machine, { files, calmMs, releases: [packages] }) {
  const figures = {};
  for (const build of builds) {
    const kiosk = new Kiosk();
    writeTexts(kiosk.source, files);
    const [leader, site] = [packagedMachine(build, packages), new Machine(newFolder(), build)];
    await site.ctl(...kiosk.commands.trust);
    await Promise.all([leader.start(), site.start()]);
    await leader.ctl('init');
    await site.ctl('join', (await leader.ctl('invite', site.fingerprint, 'site')).answer.invite);
    const beforeMiB = privateMiB(leader);
    await leader.ctl(...kiosk.commands.sign);
    await leader.ctl(...kiosk.commands.set, '--on', 'site', '--wait', '--timeout', `${limitMs / 1_000}s`);
    execFileSync('diff', ['-rq', kiosk.source, kiosk.target]);
    await sleep(calmMs);
    figures[build] = { beforeMiB, afterMiB: privateMiB(leader) };
    await Promise.all([leader.stop(), site.stop()]);
  }
  return figures;
}

/** Pieces of 0.3 to 8 kB of a real text. Random bytes would skip the thorough compression. */
function writeTexts(folder, count) {
  const text = readFileSync(new URL('../../docs/reference/methods.md', import.meta.url));
  for (let index = 0; index < count; index += 1)
    writeFileSync(
      join(folder, `${index}.md`),
      text.subarray(10 * index).subarray(0, 300 + ((index * 997) % 7_700)),
    );
}

/** The programs of `build`, with the Node and the modules of the package in the folder `packages`. */
function packagedMachine(build, packages) {
  const tree = newFolder();
  execFileSync('dpkg-deb', ['--extract', join(packages, readdirSync(packages)[0]), tree]);
  const root = join(tree, 'usr/lib/grove');
  for (const part of ['dist', 'migrations']) {
    rmSync(join(root, part), { recursive: true });
    cpSync(join(rootOf(build), part), join(root, part), { recursive: true });
  }
  return new Machine(newFolder(), root, ['sh', '-c', 'shift && exec "$0" "$@"', join(root, 'bin/node')]);
}

function privateMiB({ daemon }) {
  return /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${daemon.pid}/status`, 'utf8'))[1] / 1_024;
}
