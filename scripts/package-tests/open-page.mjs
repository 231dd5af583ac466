/** Opens a machine's page in the real machine's Chromium, which runs in that machine's network. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { chromiumPrograms } from '../system-needs.mjs';

/**
 * @param {import('./machines.mjs').Machine} machine
 * @param {string} view the address after `#/`
 */
export async function openPage(machine, view) {
  const program = chromiumPrograms.find((path) => existsSync(path));
  assert.ok(program, 'this needs Chromium: apt-get install chromium-headless-shell');
  await machine.run('systemd-run --unit page -p StandardOutput=file:/srv/page.url seedling-ctl page');
  await machine.shows('cat /srv/page.url', /^http/);
  const address = /^\S+/.exec(machine.read('/srv/page.url'))?.[0];
  const executablePath = join(machine.root, '../chromium');
  const starter = `#!/bin/sh\nexec nsenter --net=${machine.network} ${program} "$@"\n`;
  writeFileSync(executablePath, starter, { mode: 0o755 });
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] });
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.goto(`${address}#/${view}`);
  return { page, [Symbol.asyncDispose]: () => browser.close() };
}
