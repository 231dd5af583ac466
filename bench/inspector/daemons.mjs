/** Groups of real `seedlingd` processes, and a process that reads pages' feeds. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Child } from '../lib/child.mjs';
import { formGrove, startDaemon } from '../lib/daemon.mjs';
import { nowNs, within } from '../lib/time.mjs';

const applyLimitMs = 20_000;

/** A leader and members that are linked to it. */
export async function startDaemons(size, argv, build = 'grove') {
  const base = mkdtempSync(join(tmpdir(), 'grove-bench-inspector-'));
  const nodes = [];
  for (let index = 0; index < size; index += 1)
    nodes.push(await startDaemon(join(base, String(index)), argv, build));
  await formGrove(nodes);
  const [leader] = nodes;
  const last = nodes[size - 1];
  const waiting = new Map();
  await last.client.subscribe(null, (event) => {
    if (event.type === 'grove.payload-applied') waiting.get(event.seq)?.(nowNs());
  });
  return {
    pids: nodes.map(({ pid }) => pid),
    pages: nodes.map(({ directory }) => pageOf(directory)).filter((page) => page !== null),
    /** Resolves with the moment the last member applied it. */
    publish: async (marker) => {
      const value = `value ${marker}`.padEnd(512, '.');
      const { current_seq } = await leader.ask('/grove/status');
      const applied = new Promise((resolve) => waiting.set(current_seq + 1, resolve));
      await leader.ask('/grove/params/set', { name: 'greeting', kind: 'text', value });
      const atNs = await within(applied, applyLimitMs, `publish ${marker}`);
      waiting.clear();
      return atNs;
    },
    stop: async () => {
      await Promise.all(nodes.map((node) => node.stop()));
      rmSync(base, { recursive: true, force: true });
    },
  };
}

function pageOf(directory) {
  try {
    return readFileSync(join(directory, 'inspector.url'), 'utf8').trim();
  } catch {
    return null;
  }
}

/** Opens `each` pages on each node, all read by a separate process. */
export async function openPages(urls, each) {
  const child = new Child(new URL('pages.mjs', import.meta.url));
  await child.call('open', { urls, each });
  return { frames: () => child.call('frames'), close: () => child.stop() };
}
