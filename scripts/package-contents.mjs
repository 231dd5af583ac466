/** What a package says about the software that it bundles, and which of the bundled binaries it leaves out. */
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmdirSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

/** `e_machine` of ELF. */
const machines = { x64: 62, arm64: 183 };
/** How ELF, the PE of Windows and the kinds of Mach-O begin. */
const binaryStart = /^(?:7f454c46|4d5a|c[ef]faedfe|cafebabe)/;
/** Packages that hold only a binary, and the packages whose licence is theirs. */
const parents = [
  [/^@koromix\/koffi-/, 'koffi'],
  [/^@matrixai\/quic-/, '@matrixai/quic'],
];

/**
 * Modules bring builds for every system and runtime that they support. Returns the binaries that stay.
 *
 * @param {string} directory
 * @param {keyof typeof machines} processor
 * @returns {string[]}
 */
export function removeForeignBinaries(directory, processor) {
  const kept = readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return removeForeignBinaries(path, processor);
    const start = entry.isFile() ? startOf(path) : Buffer.alloc(0);
    if (!binaryStart.test(start.toString('hex'))) return [];
    const isOurs = processorOf(path) === processor;
    if (isOurs && path.endsWith('.node') && !/\/[^/]*(?:android|musl|bsd)[^/]*\/[^/]+$/.test(path))
      return [path];
    rmSync(path);
    return [];
  });
  if (readdirSync(directory).length === 0) rmdirSync(directory);
  return kept;
}

/**
 * The processor that an ELF file is for; null for any other file or processor.
 *
 * @param {string} path
 */
export function processorOf(path) {
  const start = startOf(path);
  const processors = /** @type {(keyof typeof machines)[]} */ (Object.keys(machines));
  return processors.find((name) => start[0] === 0x7f && start.readUInt16LE(18) === machines[name]) ?? null;
}

/** @param {string} path */
function startOf(path) {
  const start = Buffer.alloc(20);
  const file = openSync(path, 'r');
  readSync(file, start);
  closeSync(file);
  return start;
}

/**
 * The licences of Node, of every module, of what the page is built from, and of the libraries inside compiled modules.
 * Throws for a package without a licence.
 *
 * @param {string} modules the package's node_modules
 * @param {{ readonly directory: string, readonly version: string }} node
 */
export function bundledLicences(modules, node) {
  const inside = join(root, 'packaging/licences');
  const packages = [...installedIn(modules), ...pagePackages()].map((directory) => {
    const { name, version } = manifestOf(directory);
    const parent = parents.find(([pattern]) => name.match(pattern))?.[1];
    return {
      title: `${name} ${version}`,
      text: licenceIn(parent ? join(modules, String(parent)) : directory),
    };
  });
  const parts = [
    { title: `Node.js ${node.version}`, text: licenceIn(node.directory) },
    ...new Map(packages.map((part) => [part.title, part])).values(),
    ...readdirSync(inside).map((name) => ({
      title: name.replace('.txt', ''),
      text: read(join(inside, name)),
    })),
  ];
  return parts
    .map(({ title, text }) => `${'='.repeat(80)}\n${title}\n${'='.repeat(80)}\n\n${text.trim()}\n`)
    .join('\n');
}

/**
 * @param {string} modules
 * @returns {string[]}
 */
function installedIn(modules) {
  const names = existsSync(modules) ? readdirSync(modules).filter((name) => !name.startsWith('.')) : [];
  return names.flatMap((name) => {
    const directory = join(modules, name);
    return name.startsWith('@')
      ? installedIn(directory)
      : [directory, ...installedIn(join(directory, 'node_modules'))];
  });
}

/** The page is bundled from packages that are not installed with the programs. */
function pagePackages() {
  const web = join(root, 'src/inspector/web');
  const sources = readdirSync(web, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /\.(tsx?|css)$/.test(name),
  );
  const text = sources.map((name) => read(join(web, name))).join('\n');
  const named = Object.keys(manifestOf(root).devDependencies).filter((name) =>
    new RegExp(`(?:from |import[ (]|url\\(|node_modules/)['"]?${name}['"/]`).test(text),
  );
  const directories = new Set(named.map((name) => join(root, 'node_modules', name)));
  for (const directory of directories)
    for (const name of Object.keys(manifestOf(directory).dependencies ?? {}))
      directories.add(join(root, 'node_modules', name));
  return directories;
}

/** @param {string} directory */
function licenceIn(directory) {
  const names = readdirSync(directory).filter((name) => /^(?:licen[cs]e|copying|notice)/i.test(name));
  if (names.length === 0) throw new Error(`${directory} has no file with its licence`);
  return names.map((name) => read(join(directory, name))).join('\n');
}

/** @param {string} directory */
function manifestOf(directory) {
  return JSON.parse(read(join(directory, 'package.json')));
}

/** @param {string} file */
function read(file) {
  return readFileSync(file, 'utf8');
}
