#!/usr/bin/env node
/**
 * A step of `npm run types`: checks the page and the pure layers with the library that the supported browsers
 * have. `tsconfig.browser.json` lists those files. The compiler also checks every server module whose types
 * they import. Such a module may use all that Node has, and the main project checks it, so its errors do not
 * count here.
 */
import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { join, normalize } from 'node:path';
import project from '../tsconfig.browser.json' with { type: 'json' };

const root = join(import.meta.dirname, '..');
const browserFiles = new Set(
  project.include.flatMap((pattern) => {
    const found = globSync(pattern, { cwd: root });
    if (found.length === 0) throw new Error(`tsconfig.browser.json: no file matches ${pattern}`);
    return found;
  }),
);

const compiler = join(root, 'node_modules/typescript/bin/tsc');
const flags = ['-p', 'tsconfig.browser.json', '--singleThreaded', '--pretty', 'false'];
const { status, stdout } = spawnSync(process.execPath, [compiler, ...flags], {
  cwd: root,
  encoding: 'utf8',
  stdio: ['ignore', 'pipe', 'inherit'],
});
// The further lines of an error are indented.
const errors = stdout.split(/\n(?! )/).filter((error) => error.trim() !== '');
const counted = errors.filter((error) => {
  const file = /^(\S+\.tsx?)\(\d+,\d+\): /.exec(error)?.[1];
  return file === undefined || browserFiles.has(normalize(file));
});
for (const error of counted) console.error(error);
if (counted.length > 0) console.error('These files may use only what the supported browsers have (ES2024).');
const hasCrashed = status === null || (status !== 0 && errors.length === 0);
process.exitCode = counted.length > 0 || hasCrashed ? 1 : 0;
