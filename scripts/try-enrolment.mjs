#!/usr/bin/env node
/**
 * `npm run try:enrolment`: fifty new nodes join a grove, each started by one command with the same token and
 * the same app file. All become members, their apps follow a published param, and the token is refused after
 * its time.
 *
 *   npm run try:enrolment -- 10     with another number of nodes
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import SqliteDatabase from 'better-sqlite3';

const execute = promisify(execFile);
const programs = join(import.meta.dirname, '../dist/src');
const count = readCount(process.argv[2]);
/** Long enough for fifty processes on one busy processor. */
const timeoutSeconds = 1_200;
/** The exit code of `seedling-ctl` when a node does not answer. */
const notReached = 3;

const place = mkdtempSync(join(tmpdir(), 'grove-enrolment-'));
/** @type {Set<import('node:child_process').ChildProcess>} */
const children = new Set();
try {
  await main();
} finally {
  for (const child of children) child.kill('SIGKILL');
  rmSync(place, { recursive: true, force: true });
}

/** @param {string | undefined} text */
function readCount(text = '50') {
  if (/^[1-9][0-9]{0,2}$/.test(text)) return Number(text);
  console.error(`try:enrolment: ${text} is no number of nodes, 1 to 999`);
  process.exit(2);
}

async function main() {
  const apps = join(place, 'apps');
  mkdirSync(apps);
  const follow = 'echo "server $PARAM_SERVER iburst" > "$SEEDLING_DATA_DIR/time.sources"';
  const app = {
    app: 'time',
    params: [{ name: 'server' }],
    follow: { server: 'ntp-server' },
    on_change: ['/bin/sh', '-c', follow],
  };
  writeFileSync(join(apps, 'time.json'), JSON.stringify(app));

  const leader = await start('leader');
  await ask(leader, 'grove', 'init', '--label', 'head-office');
  await ask(leader, 'grove', 'param', 'set', 'ntp-server', '192.0.2.1');
  // One use remains, so the token ends by its expiry alone.
  const uses = ['--uses', `${count + 1}`, '--expires', '2h', '--label-prefix', 'clinic-'];
  const { token } = await ask(leader, 'grove', 'token', 'create', ...uses);

  const began = performance.now();
  const names = Array.from({ length: count }, (_, index) => `machine-${index + 1}`);
  const machines = await Promise.all(names.map((name) => start(name, '--join', token, '--apps-dir', apps)));
  say(`${count} nodes run, each started by one command`, began);
  await untilAllFollow(leader);
  say(`all ${count} are members, and their apps follow the grove`, began);

  const published = performance.now();
  const wait = ['--wait', '--timeout', `${timeoutSeconds}`];
  await ask(leader, 'grove', 'param', 'set', 'ntp-server', '192.0.2.2', ...wait);
  for (const { dataDir } of machines)
    assert.equal(readFileSync(join(dataDir, 'time.sources'), 'utf8'), 'server 192.0.2.2 iburst\n');
  say(`a new value is in the file that the app writes on each of the ${count}`, published);
  const memory = machines.map(memoryOf).sort((one, other) => one - other);
  console.log(
    `a member of this grove takes ${memory[count >> 1]} MiB of memory, the leader ${memoryOf(leader)}`,
  );

  // The clock stays as it is, so the end of the token is moved to yesterday.
  leader.process.kill('SIGTERM');
  await leader.exited;
  const database = new SqliteDatabase(join(leader.dataDir, 'grove.db'));
  const yesterday = new Date(Date.now() - 86_400_000).toISOString();
  const { changes } = database.prepare('UPDATE enrolment_tokens SET expires_at = ?').run(yesterday);
  database.close();
  assert.equal(changes, 1);
  await start('leader', '--listen', leader.address);
  const late = launch('late', '--listen', '127.0.0.1:0', '--join', token);
  assert.equal(await late.exited, 2);
  assert.match(late.log(), /expired at/);
  console.log(`a day later the token is refused: ${late.log().trim().split('\n').at(-1)}`);
}

/** @param {Running} leader */
async function untilAllFollow(leader) {
  const endMs = performance.now() + timeoutSeconds * 1_000;
  for (;;) {
    const { members, sentences } = await ask(leader, 'grove', 'rollout');
    const following = members.filter((/** @type {Member} */ { apps }) => apps?.followed === 1);
    if (following.length === count) return;
    if (performance.now() > endMs) throw new Error(`only ${following.length} follow: ${sentences[0]?.text}`);
  }
}

/**
 * @typedef {{ readonly apps: null | { readonly followed: number } }} Member
 * @typedef {ReturnType<typeof launch>} Launched
 * @typedef {Launched & { readonly address: string }} Running
 */

/**
 * Starts `seedlingd` with a data directory of this name.
 *
 * @param {string} name
 * @param {readonly string[]} argv
 */
function launch(name, ...argv) {
  const dataDir = join(place, name);
  const all = [join(programs, 'daemon/seedlingd.js'), '--data-dir', dataDir, '--log-level', 'warn', ...argv];
  const child = spawn(process.execPath, all, { stdio: ['ignore', 'pipe', 'pipe'] });
  children.add(child);
  let log = '';
  child.stderr.on('data', (part) => {
    log += part;
  });
  /** @type {Promise<number | null>} */
  const exited = new Promise((resolve) => child.once('exit', resolve));
  void exited.then(() => children.delete(child));
  return { name, dataDir, process: child, exited, log: () => log };
}

/**
 * Starts a node and waits for its ready line.
 *
 * @param {string} name
 * @param {readonly string[]} argv
 * @returns {Promise<Running>}
 */
function start(name, ...argv) {
  const listen = argv.includes('--listen') ? [] : ['--listen', '127.0.0.1:0'];
  const launched = launch(name, ...listen, ...argv);
  return new Promise((resolve, reject) => {
    void launched.exited.then((code) => reject(new Error(`${name} ended with ${code}: ${launched.log()}`)));
    createInterface({ input: launched.process.stdout }).once('line', (line) =>
      resolve({ ...launched, address: /listen=(\S+)/.exec(line)?.[1] ?? '' }),
    );
  });
}

/**
 * Asks a node through the command line, again while it is too busy to answer in time.
 *
 * @param {Running} node
 * @param {readonly string[]} argv
 */
async function ask({ dataDir }, ...argv) {
  const ctl = join(programs, 'cli/seedling-ctl.cjs');
  const endMs = performance.now() + timeoutSeconds * 1_000;
  for (;;) {
    try {
      const { stdout } = await execute(process.execPath, [ctl, '--data-dir', dataDir, '--json', ...argv]);
      return JSON.parse(stdout);
    } catch (error) {
      const isBusy = error instanceof Error && 'code' in error && error.code === notReached;
      if (!isBusy || performance.now() > endMs) throw error;
    }
  }
}

/** @param {Running} node */
function memoryOf({ process: { pid } }) {
  const [, kilobytes] = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Math.round(Number(kilobytes) / 1_024);
}

/**
 * @param {string} text
 * @param {number} sinceMs
 */
function say(text, sinceMs) {
  console.log(`${text}, after ${((performance.now() - sinceMs) / 1_000).toFixed(1)} s`);
}
