#!/usr/bin/env node
/**
 * `npm run screenshots -- VIEW...`: takes pictures of every view from real nodes in a real browser, into a
 * temporary folder. Of those that the manual shows, it copies the missing ones and those of the named views,
 * such as `apps` or `failed-apps`, into docs/images.
 *
 * No two runs give the same picture, and git keeps every one that was committed. So name only the views that
 * have changed, and look at each picture before committing it.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const root = join(import.meta.dirname, '..');
const vitest = join(dirname(createRequire(import.meta.url).resolve('vitest/package.json')), 'vitest.mjs');
const images = join(root, 'docs/images');
const viewOf = (/** @type {string} */ name) => name.replace(/(?:-(?:light|dark|phone))?\.\w+$/, '');
const views = new Set(readdirSync(images).map(viewOf));
const changed = process.argv.slice(2);
if (changed.some((view) => !views.has(view))) {
  console.error(`usage: npm run screenshots -- VIEW...\nThe views are: ${[...views].join(', ')}`);
  process.exit(2);
}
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
for (const name of readdirSync(images)) if (!isShown(name)) rmSync(join(images, name));
for (const name of readdirSync(taken).filter(isShown))
  if (changed.includes(viewOf(name)) || !existsSync(join(images, name)))
    copyFileSync(join(taken, name), join(images, name));
