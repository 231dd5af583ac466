#!/usr/bin/env node
/**
 * `npm run screenshots`: takes pictures of every view from real nodes in a real browser, and puts those that the manual shows into
 * docs/images. The others stay in a temporary folder. Check each picture before committing it.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const vitest = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs');
const build = spawnSync(process.execPath, [join(root, 'scripts/build.mjs'), '--if-stale'], {
  cwd: root,
  stdio: 'inherit',
});
if (build.status !== 0) process.exit(build.status ?? 1);
const taken = mkdtempSync(join(tmpdir(), 'grove-pictures-'));
const run = spawnSync(process.execPath, [vitest, 'run', 'test/browser/long/screenshots.test.ts'], {
  cwd: root,
  stdio: 'inherit',
  env: { ...process.env, LONG_RUN: '1', GROVE_SCREENSHOTS: taken },
});
console.log(`all pictures are in ${taken}`);
if (run.status !== 0) process.exit(run.status ?? 1);

const pages = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).map((name) =>
  join('docs', name),
);
const manual = ['README.md', ...pages]
  .filter((name) => name.endsWith('.md'))
  .map((name) => readFileSync(join(root, name), 'utf8'))
  .join('\n');
const isShown = (/** @type {string} */ name) => manual.includes(`images/${name}`);
const images = join(root, 'docs/images');
for (const name of readdirSync(images)) if (!isShown(name)) rmSync(join(images, name));
for (const name of readdirSync(taken).filter(isShown)) copyFileSync(join(taken, name), join(images, name));
