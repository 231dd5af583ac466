/** Runs the demo of `npm start` until the test ends. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';

const program = join(import.meta.dirname, '../../src/demo/main.ts');

/** Resolves with the second address that the demo prints: the statecharts of a member. */
export function startDemo(): Promise<string> {
  const options = ['--publishes', '1', '--timeout', '60'];
  const demo = spawn(process.execPath, [program, ...options], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(demo, 'exit');
  onTestFinished(async () => {
    demo.kill('SIGTERM');
    await ended;
  });
  return new Promise((resolve, reject) => {
    createInterface({ input: demo.stdout })
      .on('line', (line) => line.endsWith('#/machines') && resolve(line.trim()))
      .on('close', () => reject(new Error('the demo ended without the address of its page')));
  });
}
