/**
 * The cost of a node: the time a leader takes to make a publish durable, beside one flushed commit and one
 * signature; and the processor time, wake-ups and memory of idle nodes in a small group, with one process for
 * each node.
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster, stopCluster } from '../group/cluster.mjs';
import { Child } from '../lib/child.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { median, quantile } from '../lib/statistics.mjs';
import { milliseconds, sleep } from '../lib/time.mjs';

const size = 3;
const warmUps = 20;

/** `settings` are those of the group and of this bench. Returns a section of the report. */
export async function benchNode(settings, log) {
  const idle = {};
  const durable = { groveMs: [], floorMs: [] };
  const failures = [];
  const inGroup = async (system, measure) => {
    let cluster = null;
    try {
      cluster = await startCluster(system, size, settings);
      await measure(cluster);
    } catch (error) {
      failures.push(`${system}: ${error.message.split('\n')[0]}`);
    } finally {
      if (cluster !== null) await stopCluster(cluster);
    }
  };
  const publish = async (cluster) => {
    const { groveMs, floorMs } = await publishBesideFloor(cluster, settings, log);
    durable.groveMs.push(...groveMs);
    durable.floorMs.push(...floorMs);
  };
  // The last round of publishes runs in the group that is then measured idle.
  for (let round = 1; round < settings.rounds; round += 1) await inGroup('grove', publish);
  for (const system of settings.systems) {
    log(`node: ${system}, idle for ${settings.idleMs / 1_000} s`);
    await inGroup(system, async (cluster) => {
      if (system === 'grove') await publish(cluster);
      await sleep(settings.settleMs);
      const costs = await Promise.all(
        cluster.workers.map(({ child }) => child.call('idleCost', { forMs: settings.idleMs })),
      );
      idle[system] = worstOf(costs);
    });
  }
  return section({ durable, idle, failures }, settings);
}

/**
 * In turn: milliseconds from the publish call of the leader until it returns, the payload signed and flushed
 * to disk; and milliseconds for one signature and one flushed commit alone.
 */
async function publishBesideFloor(cluster, settings, log) {
  log(`node: ${settings.publishes} publishes, and as many commits and signatures alone`);
  const directory = mkdtempSync(join(tmpdir(), 'floor-'));
  const floor = new Child(new URL('floor.mjs', import.meta.url), { args: [directory] });
  const members = Array.from({ length: size }, (_, index) => ({
    fp: 'f'.repeat(64),
    label: `node-${index}`,
  }));
  const samples = { groveMs: [], floorMs: [] };
  try {
    for (let marker = 1; marker <= warmUps + settings.publishes; marker += 1) {
      await sleep(settings.publishGapMs);
      const { calledNs, returnedNs } = await cluster.workers[0].child.call('publish', { marker });
      await sleep(settings.publishGapMs);
      const floorMs = await floor.call('commit', { marker, documentBytes: settings.documentBytes, members });
      if (marker <= warmUps) continue;
      samples.groveMs.push(milliseconds(calledNs, returnedNs));
      samples.floorMs.push(floorMs);
    }
  } finally {
    await floor.stop();
  }
  return samples;
}

/** The dearest of the nodes, figure by figure: a promise about a node is one about each. */
function worstOf(costs) {
  const keys = ['cpuPercentOfCore', 'wakeUpsPerSecond', 'residentMegabytes'];
  return Object.fromEntries(keys.map((key) => [key, Math.max(...costs.map((cost) => cost[key]))]));
}

function section({ durable, idle, failures }, settings) {
  return {
    title: 'One node',
    tables: [durableTable(durable), idleTable(idle)],
    notes: [
      `A group of ${size} linked nodes, each in a process of its own.`,
      `Durable: ${settings.rounds} × ${settings.publishes} publishes of a document of ${settings.documentBytes} bytes, each from the call until it returns. The leader sends before it answers, so sending is in this time. Each round has new processes. The floor is one Ed25519 signature and one SQLite commit (WAL, synchronous=FULL) of such a payload, in turn with the publishes, on the same file system.`,
      `Idle: over ${settings.idleMs / 1_000} s in which nothing is published; the dearest of the ${size} nodes. Wake-ups are voluntary context switches of the main thread; the share counts all threads.`,
      ...failures.map((failure) => `Failed: ${failure}`),
    ],
    data: { durable, idle, failures },
  };
}

function durableTable({ groveMs, floorMs }) {
  const of = (measure) => (groveMs.length > 0 ? [measure(floorMs), measure(groveMs)] : [null, null]);
  const row = (title, [floor, grove], judge = () => '') => {
    const ratio = floor === null ? null : grove / floor;
    return [title, figure(floor), figure(grove), figure(ratio), judge(ratio)];
  };
  return table(
    ['publish → durable on the leader', 'one flushed commit and one signature', 'grove', 'ratio', 'target'],
    [
      row('median (ms)', of(median), (ratio) => verdict(ratio, { atMost: 2 })),
      row(
        'p99 (ms)',
        of((samples) => quantile(samples, 0.99)),
      ),
    ],
  );
}

function idleTable({ grove, gossipsub }) {
  const rows = [
    ['idle: share of one core (%)', figure(gossipsub?.cpuPercentOfCore), figure(grove?.cpuPercentOfCore), ''],
    [
      'idle: wake-ups of the main thread (/s)',
      figure(gossipsub?.wakeUpsPerSecond),
      figure(grove?.wakeUpsPerSecond),
      verdict(grove?.wakeUpsPerSecond, { atMost: 0.9, unit: '/s' }),
    ],
    [
      'idle: resident memory (MB)',
      figure(gossipsub?.residentMegabytes),
      figure(grove?.residentMegabytes),
      verdict(grove?.residentMegabytes, { atMost: 78, unit: ' MB' }),
    ],
  ];
  return table(['', 'gossipsub', 'grove', 'target'], rows);
}
