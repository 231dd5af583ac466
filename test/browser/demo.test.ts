/** The pages of `npm start`, as a newcomer meets them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'vitest';
import { eventWords } from './machines-page.ts';
import { pageTest as it } from './page-test.ts';

it('shows all four messages after one click', async ({ place, browser }) => {
  const program = join(import.meta.dirname, '../../src/demo/main.ts');
  const options = ['--publishes', '1', '--timeout', '60', '--dir', join(place.path, 'demo')];
  const demo = spawn(process.execPath, [program, ...options], { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(demo, 'exit');
  try {
    const lines = createInterface({ input: demo.stdout });
    const address = await new Promise<string>((resolve, reject) => {
      lines.on('line', (line) => line.endsWith('#/machines') && resolve(line.trim()));
      lines.on('close', () => reject(new Error('the demo ended without the address of its page')));
    });
    const page = await browser.openAt(address);
    await page.getByRole('button', { name: 'Four messages' }).click();
    const shown = async () => {
      const rows = await page.locator('.event').evaluateAll(eventWords);
      return new Set(rows.map((row) => row.split(': ').at(-1)));
    };
    await expect.poll(shown).toEqual(new Set(['hello', 'version', 'peers', 'abort (grove_mismatch)']));
  } finally {
    await browser.closePages();
    demo.kill('SIGTERM');
    await ended;
  }
});
