#!/usr/bin/env node
/**
 * `npm run test:outside` tests docs/guarantees.md from outside. In each run, five real nodes serve concurrent
 * clients among random faults, and a checker that shares no code with Grove judges the recorded history. The
 * parts are in test/outside.
 *
 *   --seed N, --seeds N   the first seed, and how many are played. Default: 1 and 1
 *   --seconds N           how long a run has faults. Default: 45
 *   --faults A,B          the kinds of faults. Default: about half of them, chosen by the seed
 *   --jobs N              how many runs play side by side. Default: 3
 *   --keep                keeps every history. A failing run always keeps its own
 *   --check FILE...       judges kept histories again, and plays nothing
 *
 * Playing needs root, `unshare`, `mount`, `ip` and `nft`. The exit code is 1 if a run failed.
 */
import '../test/support/load-typescript.mjs';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const { check } = await import('../test/outside/checker/check.ts');

const loader = new URL('../test/support/load-typescript.mjs', import.meta.url).href;
const runProgram = join(import.meta.dirname, '../test/outside/run.ts');
/** The kernel ends the nodes, and removes their disks and addresses, when the run ends. */
const ownNamespaces = ['--net', '--mount', '--pid', '--mount-proc', '--kill-child'];
const detailCharactersMax = 200;

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    seeds: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '45' },
    faults: { type: 'string' },
    jobs: { type: 'string', default: '3' },
    keep: { type: 'boolean' },
    check: { type: 'boolean' },
  },
});
const hasFiles = positionals.length > 0;
if (hasFiles !== (flags.check === true)) refuse('--check needs files, and files need --check');

/** @type {Map<string, number>} */
const totals = new Map();
const outcomes = flags.check ? positionals.map(judge) : await playAll();
const failed = outcomes.filter((hasPassed) => !hasPassed).length;
console.log(`\nin all: ${[...totals].map(([what, count]) => `${count} ${what}`).join(', ')}`);
console.log(`${outcomes.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

async function playAll() {
  const [first, count, seconds, jobs] = [whole('seed'), whole('seeds'), whole('seconds'), whole('jobs')];
  const directory = mkdtempSync(join(tmpdir(), 'grove-outside-'));
  const seeds = Array.from({ length: count }, (_, index) => first + index).values();
  /** @type {boolean[]} */
  const played = [];
  const playNext = async () => {
    for (const seed of seeds) played.push(await play(directory, seed, seconds));
  };
  await Promise.all(Array.from({ length: jobs }, playNext));
  if (readdirSync(directory).length === 0) rmdirSync(directory);
  return played;
}

/**
 * @param {string} directory
 * @param {number} seed
 * @param {number} seconds
 */
async function play(directory, seed, seconds) {
  const file = join(directory, `seed-${seed}.json`);
  const disks = mkdtempSync(join(directory, 'disks-'));
  const words = [disks, file, `${seed}`, `${seconds}`, ...(flags.faults?.split(',') ?? [])];
  const run = spawn(
    'unshare',
    [...ownNamespaces, process.execPath, `--import=${loader}`, runProgram, ...words],
    {
      stdio: ['pipe', 'inherit', 'inherit'],
    },
  );
  const [code, signal] = await once(run, 'close');
  rmdirSync(disks);
  if (code !== 0) console.log(`seed ${seed}: the run ended with ${code ?? signal}`);
  const hasPassed = code === 0 && judge(file);
  if (hasPassed && !flags.keep) rmSync(file);
  if (existsSync(file)) console.log(`  to judge it again: npm run test:outside -- --check ${file}`);
  return hasPassed;
}

/**
 * Prints the judgement of one history, adds it to the totals, and returns whether every promise held.
 * @param {string} file
 */
function judge(file) {
  /** @type {import('../test/outside/history.ts').History} */
  const history = JSON.parse(readFileSync(file, 'utf8'));
  const { breaches, exceptions, counts } = check(history);
  const counted = Object.entries(counts);
  console.log(`seed ${history.seed}, with ${history.faults.join(',')}`);
  console.log(`  ${counted.map(([what, count]) => `${count} ${what}`).join(', ')}`);
  for (const [word, findings] of Object.entries({ stated: exceptions, BREACH: breaches }))
    for (const kind of new Set(findings.map((found) => found.kind))) {
      const cases = findings.filter((found) => found.kind === kind);
      console.log(`  ${cases.length} × ${word}: ${kind} (${cases[0]?.detail.slice(0, detailCharactersMax)})`);
      counted.push([`× ${word}: ${kind}`, cases.length]);
    }
  for (const [what, count] of counted) totals.set(what, (totals.get(what) ?? 0) + count);
  return breaches.length === 0;
}

/** @param {'seed' | 'seeds' | 'seconds' | 'jobs'} name */
function whole(name) {
  if (!/^[1-9]\d{0,9}$/.test(flags[name])) refuse(`--${name} needs a whole number from 1`);
  return Number(flags[name]);
}

/** @param {string} reason */
function refuse(reason) {
  console.error(`test:outside: ${reason}`);
  process.exit(2);
}
