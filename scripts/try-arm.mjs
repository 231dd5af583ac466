#!/usr/bin/env node
/**
 * `npm run try:arm`: runs this build on an emulated 64-bit Arm. The command line answers, a simulation passes
 * its checks, and three nodes on Arm form a grove with one on this machine and follow it.
 *
 * It needs, on Debian or Ubuntu on x64:
 *   apt-get install qemu-user-static libstdc++6-arm64-cross libatomic1-arm64-cross
 * and the npm registry, for Node itself, which is kept in node_modules/.cache/packages.
 */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { testCopyOfNode } from './node-release.mjs';

const root = join(import.meta.dirname, '..');
const libraries = '/usr/aarch64-linux-gnu';
/** An emulated node takes seconds for what takes a moment here, and minutes on a busy machine. */
const deadlineMs = 30 * 60_000;
/** The exit code of `seedling-ctl` when a node does not answer. */
const notReached = 3;
const execute = promisify(execFile);

/** @type {import('node:child_process').ChildProcess[]} */
const children = [];

checkNeeds();
const armNode = await testCopyOfNode('arm64');
const emulated = ['qemu-aarch64-static', '-L', libraries, join(armNode.directory, 'bin/node')];
execFileSync(process.execPath, [join(root, 'scripts/build.mjs'), '--if-stale'], { stdio: 'inherit' });
const place = mkdtempSync(join(tmpdir(), 'grove-arm-'));
const programs = join(root, 'dist/src');
try {
  await Promise.all([tryCommandLine(), trySimulation(), tryGrove()]);
} finally {
  for (const child of children) child.kill('SIGKILL');
  rmSync(place, { recursive: true, force: true });
}
process.exit(0);

function checkNeeds() {
  const missing = [
    ['qemu-user-static', '/usr/bin/qemu-aarch64-static'],
    ['libstdc++6-arm64-cross', `${libraries}/lib/libstdc++.so.6`],
    ['libatomic1-arm64-cross', `${libraries}/lib/libatomic.so.1`],
  ].filter(([, file]) => !existsSync(file ?? ''));
  if (missing.length === 0) return;
  console.error(`This needs: apt-get install ${missing.map(([name]) => name).join(' ')}`);
  process.exit(1);
}

/**
 * Runs one of the programs on Arm to its end, and returns what it printed.
 *
 * @param {readonly string[]} argv
 */
async function onArm(...argv) {
  const [qemu = '', ...words] = emulated;
  const [program = '', ...others] = argv;
  const all = [...words, join(programs, program), ...others];
  const running = execute(qemu, all, { timeout: deadlineMs });
  children.push(running.child);
  return (await running).stdout.trim();
}

async function tryCommandLine() {
  const argvs = [['--version'], ['--help'], ['machines']];
  const [version] = await Promise.all(argvs.map((argv) => onArm('cli/seedling-ctl.cjs', ...argv)));
  console.log(`seedling-ctl ${version} answers on Arm`);
}

async function trySimulation() {
  const printed = await onArm('simulation/program/grove-sim.js', '--nodes', '5', '--publishes', '2');
  console.log(`grove-sim on Arm:\n${printed}`);
}

/** Three nodes on Arm join a grove that was founded here, and follow what is published. */
async function tryGrove() {
  const daemon = 'daemon/seedlingd.js';
  const [leader, ...members] = await Promise.all([
    start('x64', [process.execPath, join(root, 'dist/src', daemon)]),
    ...['arm-1', 'arm-2', 'arm-3'].map((name) => start(name, [...emulated, join(programs, daemon)])),
  ]);
  await ask(leader, 'grove', 'init', '--label', 'x64');
  for (const member of members) {
    const { invite } = await ask(leader, 'grove', 'invite', member.fingerprint, member.name);
    await ask(member, 'grove', 'join', invite);
    console.log(`${member.name} joined`);
  }
  const { seq } = await ask(leader, 'grove', 'param', 'set', 'greeting', 'kia ora');
  const endMs = performance.now() + deadlineMs;
  for (const member of members) {
    while ((await ask(member, 'grove', 'status')).current_seq < seq)
      if (performance.now() > endMs) throw new Error(`${member.name} does not follow`);
    console.log(`${member.name} has version ${seq}`);
  }
}

/**
 * @typedef {{ readonly name: string, readonly dataDir: string, readonly fingerprint: string }} Running
 * @param {string} name
 * @param {readonly string[]} command
 * @returns {Promise<Running>}
 */
function start(name, command) {
  const dataDir = join(place, name);
  mkdirSync(dataDir, { mode: 0o700 });
  const [program = '', ...words] = command;
  const argv = [...words, '--data-dir', dataDir, '--listen', '127.0.0.1:0', '--log-level', 'warn'];
  const child = spawn(program, argv, { stdio: ['ignore', 'pipe', 'inherit'] });
  children.push(child);
  return new Promise((resolve, reject) => {
    child.once('exit', (code) => reject(new Error(`${name} ended with ${code}`)));
    createInterface({ input: child.stdout }).once('line', (line) => {
      const fingerprint = /fingerprint=([0-9a-f]{64})/.exec(line)?.[1] ?? '';
      console.log(`${name} is ready`);
      resolve({ name, dataDir, fingerprint });
    });
  });
}

/**
 * Asks a node through the command line of this machine, again while it is too slow to answer in time.
 *
 * @param {Running} node
 * @param {readonly string[]} argv
 */
async function ask({ dataDir }, ...argv) {
  const ctl = join(root, 'dist/src/cli/seedling-ctl.cjs');
  const all = [ctl, '--data-dir', dataDir, '--json', ...argv];
  const endMs = performance.now() + deadlineMs;
  for (;;) {
    try {
      const { stdout } = await execute(process.execPath, all, { timeout: deadlineMs });
      return JSON.parse(stdout);
    } catch (error) {
      const isSlow = error instanceof Error && 'code' in error && error.code === notReached;
      if (!isSlow || performance.now() > endMs) throw error;
    }
  }
}
