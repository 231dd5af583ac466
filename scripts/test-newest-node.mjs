#!/usr/bin/env node
/**
 * `npm run test:newest-node`: runs the system tests, or with `-- quick` the quick ones, on the newest Node release, which it installs from
 * conda-forge with micromamba. It works on a copy in the temporary folder, because better-sqlite3 has to be compiled for that release.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { newestNodeCommand } from './newest-node.mjs';

const commandMinutesMax = 50;
const root = fileURLToPath(new URL('..', import.meta.url));
const [suite = 'system', ...others] = process.argv.slice(2);

if (!['system', 'quick'].includes(suite) || others.length > 0) {
  console.error('usage: npm run test:newest-node [-- quick]');
  process.exitCode = 2;
} else if (spawnSync('micromamba', ['--version']).status !== 0) {
  console.error('test:newest-node: micromamba is needed to fetch Node. Install it, and put it on the PATH.');
  process.exitCode = 1;
} else {
  process.exitCode = main();
}

function main() {
  const folder = mkdtempSync(join(tmpdir(), 'grove-newest-node-'));
  try {
    // Some tests start this Node as another user.
    chmodSync(folder, 0o755);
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
      { cwd: project, command: ['node', 'scripts/test.mjs', suite] },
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
