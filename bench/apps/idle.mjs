/**
 * What apps cost a node at rest: two nodes side by side, one with apps whose files and mappings are all as
 * declared. Linux.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startDaemon } from '../lib/daemon.mjs';
import { processorNs } from '../lib/process-cost.mjs';
import { sleep } from '../lib/time.mjs';

const groveParams = 5;

/** Over `idleMs`, which is to hold at least one of the comparisons that a node makes every five minutes. */
export async function measureIdle({ apps, mappings, idleSettleMs, idleMs }, log) {
  log(`apps: a node with ${apps} apps beside one without, at rest for ${idleMs / 1_000} s`);
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-idle-'));
  const nodes = [];
  try {
    for (const name of ['without', 'with']) {
      const node = await startDaemon(join(directory, name));
      nodes.push(node);
      await node.ask('/grove/init', { label: name });
      const set = Array.from({ length: groveParams }, (_, index) => ({
        name: `param-${index}`,
        kind: 'text',
        value: 'kia ora',
      }));
      await node.ask('/grove/params/apply', { set, unset: [], accept: ['holding'] });
    }
    const [, withApps] = nodes;
    for (let number = 0; number < apps; number += 1)
      await withApps.ask('/apps/apply', { text: definitionOf(number, mappings / apps, directory) });
    await sleep(idleSettleMs);
    const inSync = (await withApps.ask('/grove/mappings')).filter(({ state }) => state === 'in-sync').length;
    if (inSync !== mappings) throw new Error(`${inSync} of ${mappings} mappings are in sync`);
    const before = nodes.map(({ pid }) => costOf(pid));
    await sleep(idleMs);
    const [base, loaded] = nodes.map(({ pid }, index) => since(before[index], costOf(pid), idleMs));
    return { without: base, with: loaded };
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
}

function definitionOf(number, params, directory) {
  const names = Array.from({ length: params }, (_, index) => `param-${index % groveParams}`);
  return JSON.stringify({
    app: `app-${number}`,
    params: names.map((name) => ({ name })),
    follow: Object.fromEntries(names.map((name) => [name, name])),
    render: [{ target: join(directory, `file-${number}`), template: '{{param-0}}\n' }],
  });
}

/**
 * The processor time of all threads in nanoseconds, and the number of times the main thread went to sleep.
 */
function costOf(pid) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return {
    cpuNs: processorNs(pid),
    sleeps: Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1]),
  };
}

function since(before, after, elapsedMs) {
  return {
    cpuPercentOfCore: ((after.cpuNs - before.cpuNs) / 1e6 / elapsedMs) * 100,
    wakeUpsPerSecond: ((after.sleeps - before.sleeps) * 1_000) / elapsedMs,
  };
}
