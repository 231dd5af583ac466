/**
 * The memory and processor time of a site with its root helper. Both builds run at the same time, and take
 * turns at changes.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FieldNode } from '../field/field-node.mjs';
import { listening } from '../field/groves.mjs';
import { builds } from '../lib/builds.mjs';
import { processorNs } from '../lib/process-cost.mjs';
import { mean, median } from '../lib/statistics.mjs';
import { sleep } from '../lib/time.mjs';
import { startActivator } from './activator.mjs';
import { joinAll, Kiosk, limitMs, newFolder, rootOf, startLeader } from './kiosk.mjs';

const msPerTick = 10;
const sampleEveryMs = 500;
/** A node flushes and reports within this time. */
const settleMs = 1_500;
/** A process whose anonymous memory falls by more between two samples has collected its heap. */
const collectedMiBMin = 1;
const changedFiles = 50;
const waiting = ['--wait', '--timeout', `${limitMs / 1_000}s`];
/** Debian has these accounts on every machine. */
const users = ['daemon', 'bin', 'sys', 'games', 'man'];

/**
 * For each build: the node, its helper and their children, with four apps that are checked each minute. A
 * site collects its heaps within `calmMs` after its last work.
 */
export async function measureIdleSite(machine, { files, calmMs, idleMs, changes, deploys }) {
  const sites = await Promise.all(builds.map((build) => Site.open(machine, build)));
  const together = (measure) => Promise.all(sites.map(measure));
  const calm = () => together((site) => site.sample(sleep(calmMs)));
  const atRest = () => together((site) => site.sample(sleep(10 * sampleEveryMs)));
  const release = await together((site) => site.sample(site.releaseRootApps(files)));
  await calm();
  const released = await atRest();
  // After a start of the node the checks fall together. Otherwise their times depend on how long each release
  // took.
  await together((site) => site.restart());
  await calm();
  const idle = await together((site) => site.idle(idleMs));
  const changeMs = await inTurns(sites, changes, (site, round) => site.change(round));
  const deployMs = await inTurns(sites, 1, (site) => site.deploy());
  const calming = await calm();
  const used = await atRest();
  const firstMs = await inTurns(
    sites,
    deploys,
    (site) => site.deploy(),
    (round) => round > 0 && calm(),
  );
  const laterMs = await inTurns(sites, deploys, (site) => site.deploy());
  return byBuild((index) => ({
    ...idle[index],
    releaseMiB: Math.max(...totals(release[index], 'residentMiB')),
    idleMiB: median(totals(released[index], 'anonymousMiB')),
    usedMiB: median(totals(used[index], 'anonymousMiB')),
    collectionMs: collectionMsOf(calming[index]),
    changeMs: mean(changeMs[index]),
    deployMs: mean([...deployMs[index], ...laterMs[index]]),
    firstDeployMs: mean(firstMs[index]),
  }));
}

/** The same site with five apps of five users, each of whom has a worker. */
export async function measureIdleUsers(machine, { calmMs, idleMs }) {
  chmodSync(tmpdir(), 0o755);
  const figures = await Promise.all(
    builds.map(async (build) => {
      const site = await Site.open(machine, build);
      for (const user of users) await site.release(`of-${user}`, { user, ...rendering(user, 'open') });
      await sleep(calmMs);
      return site.idle(idleMs);
    }),
  );
  return byBuild((index) => figures[index]);
}

const byBuild = (figuresOf) => Object.fromEntries(builds.map((build, index) => [build, figuresOf(index)]));

/** For each site, its processor time in each round. */
async function inTurns(sites, rounds, work, beforeRound = () => {}) {
  const spentMs = new Map(sites.map((site) => [site, []]));
  for (let round = 0; round < rounds; round += 1) {
    await beforeRound(round);
    const beforeMs = sites.map(({ processorMs }) => processorMs);
    for (const site of round % 2 === 0 ? sites : sites.toReversed()) await work(site, round);
    await sleep(settleMs);
    for (const [index, site] of sites.entries()) spentMs.get(site).push(site.processorMs - beforeMs[index]);
  }
  return [...spentMs.values()];
}

class Site {
  #kiosk = new Kiosk();
  #checks = 0;
  #service = createServer((_request, response) => {
    this.#checks += 1;
    response.end();
  });
  #leader;
  #node;
  #activator;

  static async open(machine, build) {
    const site = new Site();
    const root = rootOf(build);
    const env = {
      SEEDLING_HELPER: join(newFolder(), 'helper'),
      SEEDLING_APP_SIGNERS: join(site.#kiosk.folder, 'app-signers'),
    };
    site.#leader = await startLeader(machine(), root);
    site.#node = new FieldNode(machine(), false, { root, env });
    await site.#node.ask(...site.#kiosk.commands.trust);
    site.#activator = await startActivator(env, build);
    await joinAll(site.#leader, [site.#node]);
    await once(site.#service.listen(0, '127.0.0.1'), 'listening');
    return site;
  }

  get #processes() {
    return [this.#node.pid, ...descendantsOf(this.#node.pid), ...descendantsOf(this.#activator.pid)];
  }

  get processorMs() {
    return sum([this.#activator.pid, ...this.#processes].map(processorMsOf));
  }

  /** One app carries files and a link, and three render a file, one of them with a value. */
  async releaseRootApps(files) {
    for (let index = 0; index < files; index += 1) this.#kiosk.write(`module-${index}.js`, 10_000);
    symlinkSync('module-0.js', join(this.#kiosk.source, 'index.js'));
    await this.deploy();
    await this.change(-1);
    const price = { params: [{ name: 'price', default_value: '0' }], follow: { price: 'price' } };
    await this.release('till', { ...rendering('root', '{{price}}'), ...price });
    await this.release('printer', rendering('root', 'A4'));
    await this.release('door', rendering('root', 'open'));
  }

  change(round) {
    return this.#leader.ask('set', 'price', `${round + 2}`, ...waiting);
  }

  deploy() {
    for (let index = 0; index < changedFiles; index += 1) this.#kiosk.write(`module-${index}.js`, 10_000);
    return this.release('kiosk', { render: [{ source: 'site/', target: `${this.#kiosk.target}/` }] });
  }

  async release(app, fields) {
    const path = join(this.#kiosk.folder, `${app}.yaml`);
    const confirm = { http: `http://127.0.0.1:${this.#service.address().port}/`, every: '1m' };
    writeFileSync(path, JSON.stringify({ app, user: 'root', confirm, ...fields }));
    await this.#leader.ask('apps', 'sign', path, '--key', this.#kiosk.key);
    const place = ['--on', this.#node.fingerprint];
    await this.#leader.ask('set', `app-${app}`, '--kind', 'app', '--file', path, ...place, ...waiting);
  }

  async restart() {
    await this.#node.stop('SIGTERM');
    await this.#node.start(listening);
  }

  async idle(idleMs) {
    const beforeMs = this.processorMs;
    this.#checks = 0;
    const samples = await this.sample(sleep(idleMs));
    if (this.#checks === 0) throw new Error('the service was never checked');
    return {
      checks: this.#checks,
      processes: median(samples.map(({ length }) => length)),
      processorMs: this.processorMs - beforeMs,
      meanMiB: mean(totals(samples, 'residentMiB')),
      anonymousMiB: mean(totals(samples, 'anonymousMiB')),
    };
  }

  /** Until `work` has ended. Each sample has an entry for each process. */
  async sample(work) {
    const samples = [];
    const timer = setInterval(() => samples.push(this.#processes.map(sampleOf)), sampleEveryMs);
    await work.finally(() => clearInterval(timer));
    return samples;
  }
}

function rendering(user, template) {
  const folder = newFolder();
  execFileSync('chown', [user, folder]);
  return { render: [{ template, target: join(folder, 'app.conf') }] };
}

function sampleOf(pid) {
  const status = readOf(pid, 'status');
  const mebibytes = (field) => (new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1] ?? 0) / 1_024;
  return { pid, residentMiB: mebibytes('VmRSS'), anonymousMiB: mebibytes('RssAnon'), ms: processorMsOf(pid) };
}

/**
 * The processor time around the samples in which a process gave memory back. In the release, only V8's own
 * collections do that.
 */
function collectionMsOf(samples) {
  const byProcess = Map.groupBy(samples.flat(), ({ pid }) => pid);
  return sum(
    [...byProcess.values()].flatMap((own) => {
      const fell = (index) => own[index - 1]?.anonymousMiB - own[index]?.anonymousMiB > collectedMiBMin;
      return own.map(({ ms }, index) =>
        index > 0 && (fell(index) || fell(index + 1)) ? ms - own[index - 1].ms : 0,
      );
    }),
  );
}

const totals = (samples, field) => samples.map((sample) => sum(sample.map((one) => one[field])));
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);
const statOf = (pid) => readOf(pid, 'stat').split(') ').at(-1).split(' ').map(Number);

/** An idle process uses a few ticks a minute, so only the children that have ended are counted in ticks. */
function processorMsOf(pid) {
  return unlessEnded(() => processorNs(pid), 0) / 1e6 + sum(statOf(pid).slice(13, 15)) * msPerTick;
}

function descendantsOf(parent) {
  const children = readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 0 && statOf(pid)[1] === parent);
  return children.flatMap((pid) => [pid, ...descendantsOf(pid)]);
}

function readOf(pid, name) {
  return unlessEnded(() => readFileSync(`/proc/${pid}/${name}`, 'utf8'), '');
}

/** Returns `fallback` for a process that has just ended. */
function unlessEnded(read, fallback) {
  try {
    return read();
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return fallback;
    throw error;
  }
}
