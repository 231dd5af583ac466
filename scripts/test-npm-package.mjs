#!/usr/bin/env node
/**
 * `npm run test:npm-package`: installs this commit from the file that `npm pack` makes, and from a git URL, each time as a plain
 * user in an empty home. The programs run, and `import { startNode } from 'grove-node'` starts a node. Run as root it becomes
 * the user nobody. Where no prebuilt better-sqlite3 can be fetched, npm compiles it. Then the same user runs the README's
 * commands for a fresh clone.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { PageBlocks } from './package-tests/page-blocks.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const nobody = 65_534;
const isRoot = process.getuid?.() === 0;

const place = mkdtempSync(join(tmpdir(), 'grove-npm-'));
try {
  chmodSync(place, 0o755);
  tryInstallation('the file of npm pack', packed());
  const url = committed();
  tryInstallation('a git URL', url);
  await tryClone(url);
} finally {
  rmSync(place, { recursive: true, force: true });
}

function packed() {
  const target = join(place, 'packed');
  mkdirSync(target);
  execFileSync('npm', ['pack', '--loglevel=error', '--pack-destination', target], {
    cwd: root,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  return join(target, readdirSync(target)[0] ?? '');
}

/** The URL of a repository of the user's own, because git reads no other user's. */
function committed() {
  const repository = join(place, 'grove.git');
  execFileSync('git', ['clone', '--quiet', '--bare', root, repository]);
  giveToUser(repository);
  const commit = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).trim();
  return `git+file://${repository}#${commit}`;
}

/**
 * @param {string} title
 * @param {string} source
 */
function tryInstallation(title, source) {
  const home = mkdtempSync(join(place, 'home-'));
  giveToUser(home);

  /**
   * Runs a command as the user, who has nothing but a PATH and an empty home.
   *
   * @param {readonly string[]} words
   */
  const run = (...words) => {
    const [program = '', ...argv] = words;
    return execFileSync(program, argv, {
      cwd: home,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
      env: environment(home),
      ...(isRoot ? { uid: nobody, gid: nobody } : {}),
    }).trim();
  };

  run('npm', 'install', source);
  const version = run('seedling-ctl', '--version');
  assert.match(version, /^\d+\.\d+\.\d+/);
  assert.equal(run('seedlingd', '--version'), version);
  run('grove-sim', '--nodes', '3', '--publishes', '1');

  const example = `import { startNode } from 'grove-node';
const node = await startNode({ dataDir: './node', listen: ['127.0.0.1:0'] });
console.log(node.fingerprint);
await node.close();
`;
  writeFileSync(join(home, 'example.mjs'), example);
  assert.match(run(process.execPath, 'example.mjs'), /^[0-9a-f]{64}$/);
  console.log(
    `ok: installed from ${title}: the programs run, and a program that imports grove-node runs a node`,
  );
}

/** @param {string} url of the repository, with the commit after `#` */
async function tryClone(url) {
  const readme = new PageBlocks('README.md');
  const [start = '', ...others] = readme.take('in a clone').trim().split('\n');
  assert.match(others.join('\n'), /^npm ci && npm test +#.*$/, 'the only other command is the test suite');
  const home = mkdtempSync(join(place, 'home-'));
  giveToUser(home);
  const user = {
    env: environment(home),
    ...(isRoot ? { uid: nobody, gid: nobody } : {}),
  };
  const clone = 'git clone --quiet --no-checkout "$0" grove; git -C grove checkout --quiet "$1"';
  execFileSync('sh', ['-ec', clone, ...url.replace('git+', '').split('#')], { ...user, cwd: home });
  const inClone = { ...user, cwd: join(home, 'grove') };
  await interruptAfter(start, inClone, /http:\/\/127\.0\.0\.1:\S+/, async (address) => {
    const { status } = await fetch(address, { redirect: 'manual' });
    assert.ok(status < 400, `the page of npm start answers with ${status}`);
  });
  const [daemon = '', simulation = ''] = readme.take('in a clone, after npm ci').split('\n');
  await interruptAfter(daemon, inClone, /^ready fingerprint=/);
  execFileSync('bash', ['-c', simulation], inClone);
  execFileSync(
    'sh',
    ['-ec', 'npm_config_prefix=$HOME npm link; ~/bin/seedling-ctl --version; ~/bin/seedlingd --version'],
    inClone,
  );
  console.log('ok: in a fresh clone, the inspector, the daemon, a simulation and npm link work');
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

/** @param {string} home */
function environment(home) {
  const own = Object.entries(process.env).filter(([name]) =>
    /^(?:https?_proxy|no_proxy|npm_config_nodedir)$/i.test(name),
  );
  return {
    ...Object.fromEntries(own),
    HOME: home,
    PATH: [join(home, 'node_modules/.bin'), dirname(process.execPath), '/usr/bin:/bin'].join(':'),
    // A tenth of the time to compile, and it is only tried here.
    CFLAGS: '-O0',
    CXXFLAGS: '-O0',
  };
}
