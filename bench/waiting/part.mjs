/** `part.mjs NAME SETTINGS`, as the first process of its own namespaces: prints one figure for each build as JSON. All its programs end with it. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { FieldNode } from '../field/field-node.mjs';
import { listening } from '../field/groves.mjs';
import { openInternet } from '../field/internet.mjs';
import { Kiosk, newFolder, rootOf } from '../files/kiosk.mjs';
import { laptopOf } from '../files/resting.mjs';
import { builds } from '../lib/builds.mjs';
import { startDaemon } from '../lib/daemon.mjs';
import { median } from '../lib/statistics.mjs';
import { sleep, until } from '../lib/time.mjs';

const { rounds, leaders, seconds } = JSON.parse(process.argv[3]);
const machine = await openInternet(0);
const measure = { report: measureReport, restart: measureRestart, bytes: measureBytes }[process.argv[2]];
// All parts mostly wait, so both builds run at the same time.
const figures = await Promise.all(builds.map(async (build, index) => [build, await measure(build, index)]));
process.stdout.write(JSON.stringify(Object.fromEntries(figures)), () => process.exit(0));

async function measureReport(build) {
  const kiosk = new Kiosk();
  const release = await startPair(build, kiosk, ['--files-rate', '100kbit']);
  // The report that follows a start would reset the back-off.
  await sleep(6_000);
  return medianSeconds(async () => {
    for (let index = 0; index < 20; index += 1) kiosk.write(`${index}`, 11_000);
    const confirmedMs = await release();
    return Date.now() - confirmedMs;
  });
}

async function measureRestart(build, index) {
  const [kiosk, port] = [new Kiosk(), 8_000 + index];
  let [service, restartedMs] = [null, 0];
  // Like `systemctl restart`, it answers when the new process exists.
  const manager = createServer(async (_request, response) => {
    restartedMs = Date.now();
    if (service?.kill()) await once(service, 'exit');
    service = spawn(process.execPath, [join(kiosk.target, 'service.cjs')]);
    response.end();
  });
  await once(manager.listen(0, '127.0.0.1'), 'listening');
  const definition = {
    app: 'kiosk',
    user: 'root',
    render: [{ source: 'site/', target: `${kiosk.target}/` }],
    on_change: ['curl', '-fsS', '--noproxy', '*', `http://127.0.0.1:${manager.address().port}/`],
    confirm: { http: `http://127.0.0.1:${port}/` },
  };
  writeFileSync(kiosk.definition, JSON.stringify(definition));
  const release = await startPair(build, kiosk, []);
  return medianSeconds(async (round) => {
    const program = `setTimeout(() => require('http').createServer((_, response) => response.end('${round}')).listen(${port}, '127.0.0.1'), 200)`;
    writeFileSync(join(kiosk.source, 'service.cjs'), program);
    return (await release()) - restartedMs;
  });
}

async function measureBytes(build) {
  const env = { SEEDLING_DATA_DIR: leaders[build] };
  const leader = new FieldNode(machine(), false, { root: rootOf(build), env });
  await leader.start(listening);
  const { ask, lineBytes } = await laptopOf(leader, machine(), rootOf(build));
  const [before, startMs] = [lineBytes(), performance.now()];
  const ended = await ask(
    'set',
    'greeting',
    'hi',
    '--accept=holding',
    '--wait',
    '--timeout',
    `${seconds}`,
  ).catch((error) => error);
  if (ended.code !== 4 || performance.now() - startMs < seconds * 1_000)
    throw new Error(`the wait did not last until its time-out: ${ended.message}`);
  return (lineBytes() - before) / 1e6;
}

/** Returns a function that publishes the kiosk, waits until the leader knows of the site's confirmation, and gives the time of that confirmation. */
async function startPair(build, kiosk, siteFlags) {
  const leader = await startDaemon(newFolder(), [], build);
  const env = { SEEDLING_APP_SIGNERS: join(kiosk.folder, 'app-signers') };
  const site = new FieldNode({ enter: [] }, false, { root: rootOf(build), env });
  await site.ask(...kiosk.commands.trust);
  await site.start(['seedlingd', '--listen', '127.0.0.1:0', ...siteFlags]);
  await leader.ask('/grove/init', { label: 'office' });
  const { invite } = await leader.ask('/grove/invite', { fingerprint: site.fingerprint, label: 'site' });
  await site.ask('join', invite);
  return async () => {
    await site.ask(...kiosk.commands.sign);
    const { seq } = await site.ask('--data-dir', leader.directory, ...kiosk.commands.set, '--on', 'site');
    const isKnown = async () =>
      site.confirmedMs > site.applied.get(seq) &&
      (await leader.ask('/grove/rollout/change', { seq })).state === 'confirmed';
    await until(isKnown, { limitMs: 180_000, what: 'the leader knows of the confirmation' });
    return site.confirmedMs;
  };
}

async function medianSeconds(measureMs) {
  const samples = [];
  for (let round = 0; round < rounds; round += 1) samples.push(await measureMs(round));
  return median(samples) / 1_000;
}
