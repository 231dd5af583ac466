/** The memory and processor time of a site with its root helper. Both builds run at the same time. */
import { once } from 'node:events';
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { FieldNode } from '../field/field-node.mjs';
import { listening } from '../field/groves.mjs';
import { builds } from '../lib/builds.mjs';
import { sleep } from '../lib/time.mjs';
import { startActivator } from './activator.mjs';
import { joinAll, Kiosk, limitMs, newFolder, rootOf, startLeader } from './kiosk.mjs';

const msPerTick = 10;
const sampleEveryMs = 500;
const waiting = ['--wait', '--timeout', `${limitMs / 1_000}s`];

const forEachBuild = async (compared, measure) =>
  Object.fromEntries(await Promise.all(compared.map(async (build) => [build, await measure(build)])));

/** For each build: the node, its helper and their children, during the first release of three apps and while those are checked each minute. */
export function measureIdleSite(machine, { files, calmMs, idleMs }) {
  return forEachBuild(builds, async (build) => {
    const [kiosk, root] = [new Kiosk(), rootOf(build)];
    const env = {
      SEEDLING_HELPER: join(newFolder(), 'helper'),
      SEEDLING_APP_SIGNERS: join(kiosk.folder, 'app-signers'),
    };
    const [leader, site] = [
      await startLeader(machine(), root),
      new FieldNode(machine(), false, { root, env }),
    ];
    await site.ask(...kiosk.commands.trust);
    const activator = await startActivator(env, build);
    await joinAll(leader, [site]);
    const service = { checks: 0 };
    const server = createServer((_request, response) => {
      service.checks += 1;
      response.end();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const processes = () => [site.pid, ...descendantsOf(site.pid), ...descendantsOf(activator.pid)];
    const processorMs = () => sum([activator.pid, ...processes()].map(processorMsOf));
    const release = await sampleMemory(
      processes,
      releaseApps(leader, site, kiosk, files, server.address().port),
    );
    // After a start of the node the three checks fall together. Otherwise their times depend on how long each release took.
    await site.stop('SIGTERM');
    await site.start(listening);
    await sleep(calmMs);
    const beforeMs = processorMs();
    service.checks = 0;
    const idle = await sampleMemory(processes, sleep(idleMs));
    if (service.checks === 0) throw new Error('the service was never checked');
    return {
      checks: service.checks,
      processorMs: processorMs() - beforeMs,
      meanMiB: sum(idle) / idle.length,
      releaseMiB: Math.max(...release),
    };
  });
}

/** One app carries files and a link, and two render a file. The checks of all three ask the service at `port`. */
async function releaseApps(leader, site, kiosk, files, port) {
  for (let index = 0; index < files; index += 1) kiosk.write(`module-${index}.js`, 10_000);
  symlinkSync('module-0.js', join(kiosk.source, 'index.js'));
  const renders = {
    kiosk: { source: 'site/', target: `${kiosk.target}/` },
    till: { template: 'open', target: join(newFolder(), 'till.conf') },
    printer: { template: 'A4', target: join(newFolder(), 'printer.conf') },
  };
  const confirm = { http: `http://127.0.0.1:${port}/`, every: '1m' };
  for (const [app, render] of Object.entries(renders)) {
    const path = join(kiosk.folder, `${app}.yaml`);
    writeFileSync(path, JSON.stringify({ app, user: 'root', render: [render], confirm }));
    await leader.ask('apps', 'sign', path, '--key', kiosk.key);
    await leader.ask(
      'set',
      `app-${app}`,
      '--kind',
      'app',
      '--file',
      path,
      '--on',
      site.fingerprint,
      ...waiting,
    );
  }
}

/** Sums of resident memory in MiB, until `work` has ended. */
async function sampleMemory(processes, work) {
  const samples = [];
  const residentMiB = (pid) => (/^VmRSS:\s+(\d+)/m.exec(readOf(pid, 'status'))?.[1] ?? 0) / 1_024;
  const timer = setInterval(() => samples.push(sum(processes().map(residentMiB))), sampleEveryMs);
  await work.finally(() => clearInterval(timer));
  return samples;
}

const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);
const statOf = (pid) => readOf(pid, 'stat').split(') ').at(-1).split(' ').map(Number);

/** Includes the children that have ended. */
const processorMsOf = (pid) => sum(statOf(pid).slice(11, 15)) * msPerTick;

function descendantsOf(parent) {
  const children = readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && statOf(pid)[1] === parent);
  return children.flatMap((pid) => [pid, ...descendantsOf(pid)]);
}

/** Empty for a process that has just ended. */
function readOf(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return '';
    throw error;
  }
}
