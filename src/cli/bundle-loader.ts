/**
 * Loads the bundles of `seedling-ctl` from code that V8 compiled earlier, because compiling takes a third of
 * a command's time.
 *
 * V8 trusts a cache: it runs that of another text of the same length, and crashes on a damaged one. So a
 * cache begins with a checksum of Node's release, the bundle's text and the compiled code. A bundle whose
 * cache is missing or fails that check is compiled as usual, and so is one whose cache V8 refuses for other
 * flags. A cache is code, so no command writes one.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const folder = join(import.meta.dirname, 'bundled');
const requireByNode = createRequire(join(folder, 'main.cjs'));
const modules = new Map<string, { exports: unknown }>();
const checksumBytes = 4;

/** Runs the bundle of `main.ts`. */
export function main(): Promise<void> {
  // Only Node's own loader reads source maps.
  const load = process.sourceMapsEnabled ? requireByNode : requireWithCache;
  return (load('./main.cjs') as typeof import('./main.ts')).main();
}

export function writeCaches(): void {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.cjs'))) {
    const file = join(folder, name);
    const text = readFileSync(file);
    // V8 would compile a function only at its first call.
    setFlagsFromString('--no-lazy');
    const script = compile(file, text);
    // A cache counts only under the flags with which it was written.
    setFlagsFromString('--lazy');
    const code = script.createCachedData();
    writeFileSync(`${file}.cache`, Buffer.concat([checksumOf(text, code), code]), { mode: 0o644 });
  }
}

/** The `require` of the bundles. They lie in one folder, and name each other by relative paths. */
function requireWithCache(name: string): unknown {
  if (!name.startsWith('./')) return requireByNode(name);
  const known = modules.get(name);
  if (known !== undefined) return known.exports;
  const file = join(folder, name);
  const text = readFileSync(file);
  const run = compile(file, text, readCache(file, text)).runInThisContext();
  const loading = { exports: {} };
  // Bundles may require each other in a circle.
  modules.set(name, loading);
  try {
    run(loading.exports, requireWithCache, loading, file, folder);
  } catch (error) {
    // The next attempt must fail too, and not get half a module.
    modules.delete(name);
    throw error;
  }
  return loading.exports;
}

function compile(filename: string, text: Buffer, cachedData?: Buffer): Script {
  const source = `(function (exports, require, module, __filename, __dirname) {${text}\n})`;
  return new Script(source, { filename, cachedData });
}

function readCache(file: string, text: Buffer): Buffer | undefined {
  let cache: Buffer;
  try {
    cache = readFileSync(`${file}.cache`);
  } catch {
    // The cache only saves time, so the command runs without one that cannot be read.
    return undefined;
  }
  const code = cache.subarray(checksumBytes);
  return checksumOf(text, code).equals(cache.subarray(0, checksumBytes)) ? code : undefined;
}

function checksumOf(text: Buffer, code: Buffer): Buffer {
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32BE(crc32(code, crc32(text, crc32(`${process.version} ${process.arch}`))));
  return checksum;
}
