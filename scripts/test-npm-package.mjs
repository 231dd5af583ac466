#!/usr/bin/env node
/**
 * `npm run test:npm-package`: installs this commit with the commands of docs/embedding.md under each
 * supported npm, each time as a plain user in an empty home. Run as root it becomes the user nobody. Then
 * that user runs the README's commands for a fresh clone.
 *
 * The part `cure` compiles SQLite, and so needs Python 3, make and a C++ compiler.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { PageBlocks } from './package-tests/page-blocks.mjs';
import { simulationExample } from './simulation-example.mjs';

/** @typedef {{ readonly [name: string]: string }} Variables */

const usage = `npm run test:npm-package -- [--npm 12]... [PART...]
  --npm 12     the release of npm for the installations (default: 11 and 12)
  file         installs the file of npm pack into a project, and runs the test of docs/simulation.md and the follower of docs/following.md there
  git          installs a git URL into a project
  global       installs the programs alone
  cure         removes SQLite's binaries, and runs the command that the error names
  clone        the README's commands in a fresh clone, with this machine's npm`;
const example = `import { startNode } from 'grove-node';
const node = await startNode({ dataDir: './node', listen: ['127.0.0.1:0'] });
console.log(node.fingerprint);
await node.close();
`;

const root = join(import.meta.dirname, '..');
const nobody = 65_534;
const isRoot = process.getuid?.() === 0;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { npm: { type: 'string', multiple: true, default: ['11', '12'] } },
});
const installations = { file: tryFile, git: tryGit, global: tryGlobal, cure: tryCure };
if (positionals.some((part) => part !== 'clone' && !Object.hasOwn(installations, part))) {
  console.error(usage);
  process.exit(1);
}
const isChosen = (/** @type {string} */ part) => positionals.length === 0 || positionals.includes(part);

const place = mkdtempSync(join(tmpdir(), 'grove-npm-'));
const packed = join(place, 'packed');
const repository = join(place, 'grove.git');
const commit = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).trim();
try {
  chmodSync(place, 0o755);
  // Git reads no other user's repository.
  execFileSync('git', ['clone', '--quiet', '--bare', '--no-hardlinks', root, repository]);
  giveToUser(repository);
  tryInstallations();
  if (isChosen('clone')) await tryClone();
} finally {
  rmSync(place, { recursive: true, force: true });
}

function tryInstallations() {
  const chosen = Object.entries(installations).filter(([part]) => isChosen(part));
  if (chosen.length === 0) return;
  mkdirSync(packed);
  prepare('npm', 'pack', '--loglevel=error', '--pack-destination', packed);
  for (const release of options.npm) {
    const tools = fetchNpm(release);
    for (const [part, tryPart] of chosen) {
      const user = newUser(tools);
      cpSync(packed, user.cwd, { recursive: true });
      writeFileSync(join(user.cwd, 'example.mjs'), example);
      const version = run(user, 'npm --version');
      assert.ok(`${version}.`.startsWith(`${release}.`), `npm ${version} is of release ${release}`);
      tryPart(user);
      console.log(`ok: ${part}, with npm ${version} on Node ${run(user, 'node --version')}`);
      rmSync(user.cwd, { recursive: true });
    }
  }
}

/** @typedef {ReturnType<typeof newUser>} User */

/** @param {User} user */
function tryFile(user) {
  run(user, documented('in your project, from a packed file', 'docs/embedding.md'));
  checkPrograms(user);
  checkImport(user);
  run(user, documented('in your project', 'README.md'));
  run(user, `node --input-type=module --eval "import 'grove-node'; import 'zod'"`);
  writeFileSync(join(user.cwd, 'gossip.test.mts'), simulationExample);
  run(user, 'npm install --ignore-scripts typescript @types/node@26');
  run(user, 'tsc --strict --module nodenext --types node gossip.test.mts');
  assert.match(run(user, 'node --test --test-reporter=tap gossip.test.mjs'), /^# pass 1$/m);
  checkFollower(user);
}

/**
 * Compiles the guide's follower, and runs it beside the package's own daemon until it has its values.
 *
 * @param {User} user
 */
function checkFollower(user) {
  const program = new PageBlocks('docs/following.md').takeAfter('// till.mjs\n');
  const own = program.replace('/run/seedling-follow/shop/socket', join(user.cwd, 'socket'));
  writeFileSync(join(user.cwd, 'till.mts'), `${own}await Promise.all([database.stop(), flags.stop()]);`);
  run(user, 'tsc --strict --module nodenext --types node till.mts');
  const printed = run(
    user,
    `export SEEDLING_DATA_DIR=$PWD/followed; mkfifo ready
    seedlingd --listen 127.0.0.1:0 --follow-socket "$PWD/socket:db-password" >ready &
    trap "kill $!; wait" EXIT
    read -r line <ready
    { seedling-ctl init; seedling-ctl set flag-checkout on
      printf k8Zq-Vw3x | seedling-ctl set db-password - --kind password --for-all; } >&2
    timeout 60 node till.mjs`,
  );
  assert.equal(printed, 'password: 9 characters\ncheckout: on');
}

/** @param {User} user */
function tryGit(user) {
  run(
    user,
    documented('in your project, from a git URL').replace(/git\+\S+/, `git+file://${repository}#${commit}`),
  );
  checkPrograms(user);
  checkImport(user);
}

/** @param {User} user */
function tryGlobal(user) {
  run(user, `export npm_config_prefix=$HOME\n${documented('the programs alone')}`);
  checkPrograms(user);
}

/** @param {User} user */
function tryCure(user) {
  run(user, 'npm init --yes; npm install ./grove-node-*.tgz; rm -r node_modules/better-sqlite3/prebuilds');
  run(user, cureOf(user, 'node example.mjs'));
  checkImport(user);
}

/**
 * @param {string} comment
 * @param {string} [page]
 */
function documented(comment, page = 'docs/reference/embedding.md') {
  return new PageBlocks(page).take(comment);
}

/**
 * The command that the error of a failing command advises.
 *
 * @param {User} user
 * @param {string} command
 */
function cureOf(user, command) {
  const { stderr } = spawnSync('sh', ['-c', `exec ${command}`], {
    ...user,
    encoding: 'utf8',
    timeout: 60_000,
  });
  return /build it with `(.*?)`/.exec(stderr)?.[1] ?? assert.fail(`${command} names no cure: ${stderr}`);
}

/** @param {User} user */
function checkPrograms(user) {
  const version = run(user, 'seedling-ctl --version');
  assert.match(version, /^\d+\.\d+\.\d+/);
  assert.equal(run(user, 'seedlingd --version'), version);
  const caches = 'find "$(dirname "$(readlink -f "$(command -v seedling-ctl)")")" -name "*.cache"';
  assert.equal(run(user, caches), '', 'the package brings no compiled code');
  run(
    user,
    'cd "$(mktemp -d -p .)" && seedling-ctl apps new web --from web-service && seedling-ctl check web.yaml',
  );
  run(user, 'grove-sim --nodes 3 --publishes 1');
}

/** @param {User} user */
function checkImport(user) {
  assert.match(run(user, 'node example.mjs'), /^[0-9a-f]{64}$/);
}

/**
 * Returns the variables that select this release of npm.
 *
 * @param {string} release
 * @returns {Variables}
 */
function fetchNpm(release) {
  const prefix = join(place, `npm-${release}`);
  prepare('npm', 'install', '--loglevel=error', '--no-audit', '--prefix', prefix, `npm@${release}`);
  return { PATH: join(prefix, 'node_modules/.bin') };
}

async function tryClone() {
  const readme = new PageBlocks('README.md');
  const [start = '', ...others] = readme.take('in a clone').trim().split('\n');
  assert.match(others.join('\n'), /^npm ci && npm test +#.*$/, 'the only other command is the test suite');
  const user = newUser();
  const clone = 'git clone --quiet --no-checkout "$0" grove; git -C grove checkout --quiet "$1"';
  execFileSync('sh', ['-ec', clone, `file://${repository}`, commit], user);
  const inClone = { ...user, cwd: join(user.cwd, 'grove') };
  await interruptAfter(start, inClone, /http:\/\/127\.0\.0\.1:\S+/, async (address) => {
    const { status } = await fetch(address, { redirect: 'manual' });
    assert.ok(status < 400, `the page of npm start answers with ${status}`);
  });
  const [daemon = '', simulation = ''] = readme.take('in a clone, after npm ci').split('\n');
  await interruptAfter(daemon, inClone, /^ready fingerprint=/);
  execFileSync('bash', ['-c', simulation], inClone);
  await tryGroveOfTwo(readme, inClone);
  console.log('ok: in a fresh clone, the inspector, the daemon, a simulation and a grove of two work');
}

/**
 * @param {PageBlocks} readme
 * @param {User} inClone
 */
async function tryGroveOfTwo(readme, inClone) {
  const [install, first, second] = readme.take('in a clone, to start two nodes').split('\n');
  run(inClone, `export npm_config_prefix=$HOME\n${install}`);
  await interruptAfter(`${first} wait`, inClone, /^ready /, () =>
    interruptAfter(`${second} wait`, inClone, /^ready /, async () => {
      assert.match(run(inClone, readme.take('in the same terminal')), /\nHello$/);
    }),
  );
}

/**
 * Runs a command until it prints the pattern, hands the match to `use`, and then presses Ctrl-C.
 *
 * @param {string} command
 * @param {import('node:child_process').SpawnOptions} options
 * @param {RegExp} pattern
 * @param {(match: string) => Promise<void>} [use]
 */
async function interruptAfter(command, options, pattern, use = async () => {}) {
  const child = spawn('bash', ['-c', command], {
    ...options,
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  let isPrinted = false;
  for await (const line of createInterface({ input: child.stdout })) {
    const match = pattern.exec(line)?.[0];
    if (match === undefined || isPrinted) continue;
    isPrinted = true;
    // Ctrl-C signals the whole process group.
    await use(match).finally(() => process.kill(-Number(child.pid), 'SIGINT'));
  }
  await closed;
  assert.ok(isPrinted, `${command} prints ${pattern}`);
}

/** @param {string} path */
function giveToUser(path) {
  if (isRoot) execFileSync('chown', ['--recursive', `${nobody}:${nobody}`, path]);
}

/**
 * The options for processes of a plain user with an empty home.
 *
 * @param {Variables} tools their `PATH` comes before this machine's programs
 */
function newUser(tools = {}) {
  const home = mkdtempSync(join(place, 'home-'));
  giveToUser(home);
  const passedOn = Object.entries(process.env).filter(([name]) =>
    /^(?:https?_proxy|no_proxy|NODE_EXTRA_CA_CERTS|npm_config_nodedir)$/i.test(name),
  );
  const path = [
    `${home}/node_modules/.bin`,
    `${home}/bin`,
    tools.PATH ?? [],
    dirname(process.execPath),
    '/usr/bin:/bin',
  ];
  const env = {
    // Unoptimised, SQLite compiles in a tenth of the time.
    CFLAGS: '-O0',
    CXXFLAGS: '-O0',
    ...Object.fromEntries(passedOn),
    ...tools,
    HOME: home,
    PATH: path.flat().join(':'),
  };
  return { cwd: home, env, ...(isRoot ? { uid: nobody, gid: nobody } : {}) };
}

/**
 * @param {User} user
 * @param {string} script
 */
function run(user, script) {
  return execFileSync('sh', ['-ec', script], { ...user, encoding: 'utf8', stdio: 'pipe' }).trim();
}

/**
 * Runs a command with the rights and the environment of this script.
 *
 * @param {readonly string[]} words
 */
function prepare(...words) {
  const [program = '', ...argv] = words;
  execFileSync(program, argv, { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });
}
