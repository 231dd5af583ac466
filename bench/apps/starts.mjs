/**
 * Measures the time from setting a param on the leader until the command of an app on a member starts, with
 * real nodes.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formGrove, startDaemon } from '../lib/daemon.mjs';
import { sleep } from '../lib/time.mjs';

const waitMsMax = 10_000;

/** Milliseconds of each change. */
export async function measureStarts({ changes, gapMs }, build) {
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-apps-'));
  const nodes = [];
  try {
    for (const name of ['leader', 'member']) nodes.push(await startDaemon(join(directory, name), [], build));
    const [leader, member] = nodes;
    await formGrove(nodes);
    const notes = join(directory, 'notes');
    await member.ask('/apps/create', {
      app: 'web',
      params: [{ name: 'greeting' }],
      on_change: ['/bin/sh', '-c', 'echo "$NEW_VALUE $(date +%s%N)" >> "$0"', notes],
    });
    await leader.ask('/grove/params/set', {
      name: 'greeting',
      kind: 'text',
      value: 'first',
      accept: ['holding'],
    });
    await sleep(500);
    await member.ask('/grove/map', { app: 'web', app_param: 'greeting', grove_param: 'greeting' });
    const samples = [];
    for (let number = 1; number <= changes; number += 1) {
      await sleep(gapMs);
      const at = performance.timeOrigin + performance.now();
      await leader.ask('/grove/params/set', { name: 'greeting', kind: 'text', value: `${number}` });
      samples.push((await startOf(notes, number)) - at);
    }
    return samples;
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Milliseconds since the epoch. */
async function startOf(notes, number) {
  const end = performance.now() + waitMsMax;
  while (performance.now() < end) {
    const line = existsSync(notes)
      ? readFileSync(notes, 'utf8')
          .split('\n')
          .find((text) => text.startsWith(`${number} `))
      : undefined;
    if (line !== undefined) return Number(line.split(' ')[1]) / 1e6;
    await sleep(2);
  }
  throw new Error(`the command did not start for change ${number}`);
}
