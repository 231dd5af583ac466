#!/usr/bin/env node
/**
 * Packs the daemon and the command line of the last release for the tests, which link them with today's: the
 * sources without types and comments, the migrations, package.json, and the units and scripts of the Debian
 * package. They run with today's packages.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { transformSync } from 'esbuild';
import { released, releasedCommit } from './releases.mjs';

const root = join(import.meta.dirname, '..');
/** Not needed to run a node or a command. */
const leftOut = /^src\/(demo|simulation|inspector\/(web|charts))\//;
const copied = /^(migrations\/.*|package.json|packaging\/(debian\/|seedling).*)$/;
/** The package's own entry of the command line loads bundles, which the archive lacks. */
const ctlEntry = "#!/usr/bin/env node\nimport { main } from './main.ts';\nawait main();";

const place = mkdtempSync(join(tmpdir(), 'grove-released-'));
try {
  const parts = ['src', 'machines', 'actors', 'migrations', 'package.json', 'packaging'];
  const archive = execFileSync('git', ['archive', releasedCommit, ...parts], { cwd: root, maxBuffer: 1e9 });
  const [sources, packed] = [join(place, 'sources'), join(place, 'packed')];
  mkdirSync(sources);
  execFileSync('tar', ['-x', '-C', sources], { input: archive });
  for (const path of readdirSync(sources, { recursive: true, encoding: 'utf8' })) {
    const isSource = path.endsWith('.ts');
    if (leftOut.test(path) || !(isSource || copied.test(path))) continue;
    const text = readFileSync(join(sources, path), 'utf8');
    const target = isSource ? join(packed, 'dist', path.replace(/\.ts$/, '.js')) : join(packed, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, isSource ? plain(text) : text);
  }
  writeFileSync(join(packed, 'dist/src/cli/seedling-ctl.js'), plain(ctlEntry));
  const file = join(root, 'test/released', `seedlingd-${released}.tar.gz`);
  // Options that make the archive of a commit reproducible.
  const same = ['--sort=name', '--mtime=2000-01-01', '--owner=0', '--group=0', '--numeric-owner'];
  const tar = execFileSync('tar', ['-c', ...same, '-C', packed, '.'], { maxBuffer: 1e9 });
  writeFileSync(file, execFileSync('gzip', ['-9', '-n'], { input: tar, maxBuffer: 1e9 }));
  console.log(file);
} finally {
  rmSync(place, { recursive: true, force: true });
}

/** @param {string} source */
function plain(source) {
  const { code } = transformSync(source, { loader: 'ts', target: 'esnext', minifyWhitespace: true });
  return code.replaceAll(/((?:from|import)\s*\(?\s*["']\.{1,2}\/[^"']+)\.ts(["'])/g, '$1.js$2');
}
