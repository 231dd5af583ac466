/**
 * The page of a leader with many members, in a real Chromium behind a slow line: its first verdict, and what
 * it costs while idle.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { processorNs } from '../lib/process-cost.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { sleep } from '../lib/time.mjs';
import { leaderOfMembers } from '../scale/leaders.mjs';
import { openSlowLine } from './slow-line.mjs';

const browsers = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];
const line = { kbits: 400, roundTripMs: 100 };

export async function measureLargeGrove(settings, log) {
  const executablePath = browsers.find((path) => existsSync(path));
  if (executablePath === undefined) throw new Error('no Chromium: `apt-get install chromium-headless-shell`');
  log(`inspector: a leader of ${settings.members} members`);
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-page-'));
  const leader = await leaderOfMembers(directory, settings.members);
  const slow = await openSlowLine(leader.page, line);
  const browser = await chromium.launch({
    executablePath,
    args: ['--disable-gpu', '--disable-background-networking'],
  });
  const idle = async () => {
    await sleep(settings.settleMs);
    const [bytes, usedNs, fromMs] = [slow.bytes(), processorNs(leader.pid), performance.now()];
    await sleep(settings.idleMs);
    const elapsedMs = performance.now() - fromMs;
    return {
      kilobytesPerMinute: ((slow.bytes() - bytes) / elapsedMs) * 60,
      cpuPercent: ((processorNs(leader.pid) - usedNs) / 1e6 / elapsedMs) * 100,
    };
  };
  try {
    const closed = await idle();
    const page = await browser.newPage({ viewport: { width: 1366, height: 768 } });
    const fromMs = performance.now();
    await page.goto(slow.address, { waitUntil: 'commit' });
    await page.locator('.standing-first', { hasText: /up to date/ }).waitFor();
    const first = { seconds: (performance.now() - fromMs) / 1_000, kilobytes: slow.bytes() / 1_000 };
    const views = {};
    for (const view of settings.views) {
      log(`inspector: the view ${view}, idle for ${settings.idleMs / 1_000} s`);
      await page.locator(`nav a[href="#/${view}"]`).click();
      views[view] = await idle();
      // A page that has lost its node would cost nothing.
      if ((await page.locator('.feed.live').count()) !== 1) throw new Error(`the view ${view} is not live`);
    }
    return { members: settings.members, idleMs: settings.idleMs, closed, first, views };
  } finally {
    await browser.close();
    slow.close();
    await leader.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

export function largeGroveTable({ members, closed, first, views }) {
  const row = (what, value, target) => [
    what,
    figure(value),
    target === undefined ? '' : verdict(value, { atMost: target }),
  ];
  return table(
    [`the page of a leader of ${members} members`, 'measured', 'target'],
    [
      row(`first verdict at ${line.kbits} kbit/s, empty cache (s)`, first.seconds),
      row('loaded until then (KB)', first.kilobytes),
      row('no page: the leader’s share of one core (%)', closed.cpuPercent),
      ...Object.entries(views).flatMap(([view, { kilobytesPerMinute, cpuPercent }]) => [
        row(`${view}, idle: traffic (KB a minute)`, kilobytesPerMinute, 20),
        row(`${view}, idle: the leader’s share of one core (%)`, cpuPercent),
      ]),
    ],
  );
}

export function largeGroveNote({ idleMs }) {
  return `The large grove: every member has a signed report on the leader, and one runs. Chromium loads the page through a relay with ${line.kbits} kbit/s and a round trip of ${line.roundTripMs} ms. Each view is idle for ${idleMs / 1_000} s. Traffic is both directions, without TCP's headers; processor time is the whole process of the leader.`;
}
