#!/usr/bin/env node
/**
 * `npm run test:newest-node`: runs the projects `quick` and `host` on the newest Node release, which it installs from conda-forge with
 * micromamba (Linux on x64 only). It works on a copy in the temporary folder, because better-sqlite3 has to be
 * compiled for that release. The tests on a virtual clock are omitted, because they do not depend on
 * the Node release.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { newestNodeCommand } from './newest-node.mjs';

const commandMinutesMax = 25;
const root = fileURLToPath(new URL('..', import.meta.url));

if (process.platform !== 'linux' || process.arch !== 'x64') {
  console.log('test:newest-node: there is no packaged Node for this platform, nothing was run');
} else if (spawnSync('micromamba', ['--version']).status !== 0) {
  console.error('test:newest-node: micromamba is needed to fetch Node. Install it, and put it on the PATH.');
  process.exitCode = 1;
} else {
  process.exitCode = main();
}

function main() {
  const folder = mkdtempSync(join(tmpdir(), 'grove-newest-node-'));
  try {
    const node = join(folder, 'node');
    const project = join(folder, 'project');
    const environment = {
      ...process.env,
      PATH: [join(node, 'bin'), process.env.PATH].join(delimiter),
      npm_config_nodedir: node,
    };
    copyProject(project);
    const commands = [
      { cwd: folder, command: newestNodeCommand(node) },
      { cwd: project, command: ['npm', 'rebuild', 'better-sqlite3'] },
      { cwd: project, command: ['node', '--version'] },
      { cwd: project, command: ['node', 'scripts/test.mjs', 'newest-node'] },
    ];
    return commands.every(({ cwd, command }) => run(command, cwd, environment)) ? 0 : 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** @param {string} target */
function copyProject(target) {
  const left = new Set(['.git', 'coverage', '.grove-demo']);
  const cache = join(root, 'node_modules', '.cache');
  cpSync(root, target, {
    recursive: true,
    verbatimSymlinks: true,
    // The cache may hold a whole Debian system, with devices that cannot be copied.
    filter: (source) => source !== cache && (!left.has(basename(source)) || source.includes('node_modules')),
  });
  // The copied build belongs to the current Node version. The rebuild below replaces it.
  rmSync(join(target, 'node_modules/better-sqlite3/build'), { recursive: true, force: true });
}

/**
 * @param {readonly string[]} command
 * @param {string} cwd
 * @param {NodeJS.ProcessEnv} env
 */
function run(command, cwd, env) {
  const [program = '', ...options] = command;
  const { status, error } = spawnSync(program, options, {
    cwd,
    env,
    stdio: ['ignore', 'inherit', 'inherit'],
    timeout: commandMinutesMax * 60_000,
  });
  if (status !== 0) {
    console.error(
      `test:newest-node: \`${command.join(' ')}\` failed${error === undefined ? '' : `: ${error.message}`}`,
    );
  }
  return status === 0;
}
