#!/usr/bin/env node
/**
 * `npm run package`: builds an archive and a Debian package in packages/, each with its own Node and compiled modules, so
 * that a machine needs neither npm nor a compiler.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { bashCompletion, fishCompletion, manualPage, zshCompletion } from './command-pages.mjs';
import { compilerPrefixes, compileSqlite, fetchNode, installModules } from './packaged-node.mjs';

const usage = `npm run package -- [options]
  --arch x64       the processor to build for, may be repeated (default: all of them)
  --revision 1     the Debian revision; a later build of the same version needs a higher one
  --out packages   where the packages go`;

const root = fileURLToPath(new URL('..', import.meta.url));
const debianNames = { x64: 'amd64', arm64: 'arm64' };
/** The release of GCC whose libstdc++6 first had these symbols. */
const libstdcxxReleases = { 28: 10, 29: 11, 30: 12, 31: 13, 32: 13, 33: 14, 34: 15 };

/** @typedef {keyof typeof debianNames} Processor */

const options = readOptions();
checkNeeds();
execFileSync(process.execPath, [join(root, 'scripts/build.mjs'), '--if-stale'], { stdio: 'inherit' });
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
mkdirSync(options.out, { recursive: true });
for (const processor of options.processors) await build(processor);

function readOptions() {
  try {
    const { values } = parseArgs({
      options: {
        arch: { type: 'string', multiple: true, default: Object.keys(debianNames) },
        revision: { type: 'string', default: '1' },
        out: { type: 'string', default: join(root, 'packages') },
        help: { type: 'boolean', short: 'h' },
      },
    });
    if (values.help) {
      console.log(usage);
      process.exit(0);
    }
    const unknown = values.arch.find((name) => !Object.hasOwn(debianNames, name));
    if (unknown !== undefined)
      throw new Error(`--arch ${unknown}: must be ${Object.keys(debianNames).join(' or ')}`);
    if (!/^[0-9][0-9A-Za-z.+~]*$/.test(values.revision))
      throw new Error(
        `--revision ${values.revision}: must begin with a digit and have only letters, digits, . + and ~`,
      );
    const processors = /** @type {readonly Processor[]} */ (values.arch);
    return { processors, revision: values.revision, out: resolve(values.out) };
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${usage}`);
    process.exit(2);
  }
}

function checkNeeds() {
  const needs = ['dpkg-deb', ...options.processors.map((processor) => `${compilerPrefixes[processor]}-g++`)];
  const missing = needs.filter((name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0);
  if (missing.length === 0) return;
  console.error(
    `package: this needs ${missing.join(', ')}. On Debian: apt-get install g++ g++-aarch64-linux-gnu`,
  );
  process.exit(1);
}

/** @param {Processor} processor */
async function build(processor) {
  const name = `grove-node-${manifest.version}-linux-${processor}`;
  const place = join(tmpdir(), `grove-package-${process.pid}`);
  const tree = join(place, name);
  try {
    const binaries = copyPrograms(join(tree, 'lib/grove'), processor);
    writeLaunchers(join(tree, 'bin'));
    await writePages(join(tree, 'share'));
    copyDocuments(join(tree, 'share/doc/grove-node'));
    copyInto(join(tree, 'lib/systemd/system'), 'packaging/seedlingd.service');
    const archive = join(options.out, `${name}.tar.gz`);
    const owner = ['--owner=0', '--group=0', '--numeric-owner', '--sort=name'];
    execFileSync('tar', ['--create', '--gzip', '--file', archive, ...owner, '--directory', place, name]);
    console.log(archive);
    console.log(buildDebian(place, tree, processor, binaries));
  } finally {
    rmSync(place, { recursive: true, force: true });
  }
}

/**
 * Copies the programs with Node and the modules they need, and returns the files that the processor runs.
 *
 * @param {string} target
 * @param {Processor} processor
 */
function copyPrograms(target, processor) {
  const node = join(target, 'bin/node');
  const sqlite = join(target, 'node_modules/better-sqlite3');
  const compiled = join(sqlite, 'build/Release/better_sqlite3.node');
  mkdirSync(dirname(node), { recursive: true });
  cpSync(join(fetchNode(processor), 'bin/node'), node);
  cpSync(join(fetchNode(processor), 'LICENSE'), join(target, 'bin/LICENSE'));
  for (const part of ['dist', 'migrations', 'package.json'])
    cpSync(join(root, part), join(target, part), { recursive: true });
  cpSync(installModules(processor), join(target, 'node_modules'), {
    recursive: true,
    verbatimSymlinks: true,
  });
  // SQLite sources are needed only for compiling.
  for (const part of ['deps', 'src', 'build']) rmSync(join(sqlite, part), { recursive: true, force: true });
  mkdirSync(dirname(compiled), { recursive: true });
  cpSync(compileSqlite(processor), compiled);
  removeOtherLibsodiumBuilds(join(target, 'node_modules/sodium-native/prebuilds'), processor);
  return [node, compiled];
}

/**
 * `sodium-native` contains a build for every system and runtime that it supports.
 *
 * @param {string} builds
 * @param {Processor} processor
 */
function removeOtherLibsodiumBuilds(builds, processor) {
  const ours = `linux-${processor}`;
  for (const system of readdirSync(builds))
    if (system !== ours) rmSync(join(builds, system), { recursive: true });
  rmSync(join(builds, ours, 'sodium-native.bare'));
}

/** @param {string} target */
function writeLaunchers(target) {
  const launcher = readFileSync(join(root, 'packaging/launcher.sh'), 'utf8');
  mkdirSync(target, { recursive: true });
  for (const [name, program] of Object.entries(manifest.bin)) {
    writeFileSync(join(target, name), launcher.replace('PROGRAM', program));
    chmodSync(join(target, name), 0o755);
  }
}

/**
 * Manual pages and completions, from the commands' own descriptions.
 *
 * @param {string} share
 */
async function writePages(share) {
  const { describePrograms } = await import('./describe-programs.mjs');
  const programs = await describePrograms();
  for (const { command, section } of programs) {
    const name = command.name();
    const seeAlso = programs
      .filter((other) => other.command !== command)
      .map((other) => `${other.command.name()}(${other.section})`);
    const page = manualPage(command, { section, version: manifest.version, seeAlso });
    write(join(share, `man/man${section}/${name}.${section}.gz`), gzipSync(page));
    write(join(share, `bash-completion/completions/${name}`), bashCompletion(command));
    write(join(share, `zsh/vendor-completions/_${name}`), zshCompletion(command));
    write(join(share, `fish/vendor_completions.d/${name}.fish`), fishCompletion(command));
  }
}

/** @param {string} target */
function copyDocuments(target) {
  for (const name of ['README.md', 'CHANGELOG.md', 'docs']) copyInto(target, name);
  write(join(target, 'copyright'), readFileSync(join(root, 'LICENSE'), 'utf8'));
}

/**
 * @param {string} place
 * @param {string} tree
 * @param {Processor} processor
 * @param {readonly string[]} binaries
 */
function buildDebian(place, tree, processor, binaries) {
  const architecture = debianNames[processor];
  const version = `${manifest.version.replace('-', '~')}-${options.revision}`;
  const staged = join(place, 'debian');
  const control = join(staged, 'DEBIAN');
  mkdirSync(staged);
  execFileSync('cp', ['--recursive', '--link', tree, join(staged, 'usr')]);
  for (const script of ['postinst', 'prerm', 'postrm']) {
    copyInto(control, `packaging/debian/${script}`);
    chmodSync(join(control, script), 0o755);
  }
  const kilobytes = execFileSync('du', ['--summarize', '--apparent-size', '--block-size=1024', staged], {
    encoding: 'utf8',
  }).split('\t')[0];
  const fields = {
    Package: 'grove-node',
    Version: version,
    Architecture: architecture,
    Maintainer: 'The Grove maintainers <grove-node@localhost>',
    'Installed-Size': kilobytes,
    Depends: ['passwd', ...systemLibraries(binaries)].join(', '),
    Section: 'net',
    Priority: 'optional',
    Description: `shares signed settings between small servers\n ${manifest.description}.`,
  };
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\n`);
  write(join(control, 'control'), lines.join(''));
  const file = join(options.out, `grove-node_${version}_${architecture}.deb`);
  // Unpacks on every system that has the libraries, several times as fast as xz.
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zzstd', '-z9', '--build', staged, file], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  return file;
}

/**
 * The system's libraries, in the oldest releases that have what the files use.
 *
 * @param {readonly string[]} binaries
 */
function systemLibraries(binaries) {
  const text = binaries.map((file) => readFileSync(file, 'latin1'));
  const newest = (/** @type {RegExp} */ symbol) =>
    Math.max(...text.flatMap((one) => [...one.matchAll(symbol)].map((match) => Number(match[1]))));
  const release = newest(/GLIBCXX_3\.4\.(\d+)\0/g);
  const compiler = Object.entries(libstdcxxReleases).find(([symbols]) => Number(symbols) >= release)?.[1];
  if (compiler === undefined) throw new Error(`no known release of libstdc++6 has GLIBCXX_3.4.${release}`);
  return [
    `libc6 (>= 2.${newest(/GLIBC_2\.(\d+)(?:\.\d+)?\0/g)})`,
    `libstdc++6 (>= ${compiler})`,
    'libatomic1',
  ];
}

/**
 * @param {string} directory
 * @param {string} source
 */
function copyInto(directory, source) {
  const name = source.slice(source.lastIndexOf('/') + 1);
  cpSync(join(root, source), join(directory, name), { recursive: true });
}

/**
 * @param {string} file
 * @param {string | Uint8Array} content
 */
function write(file, content) {
  if (existsSync(file)) throw new Error(`${file} would be written twice`);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
}
