/** From one program's call to the last of four watching programs: Grove's library, its release, etcd and NATS, on loopback and on a bad line. */
import { spawnSync } from 'node:child_process';
import { publish, startCluster, stopCluster } from '../group/cluster.mjs';
import { builds, noWorse, released } from '../lib/builds.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { median, quantile } from '../lib/statistics.mjs';
import { sleep } from '../lib/time.mjs';
import { openNamespace } from '../network/namespace.mjs';

const servers = { etcd: 'etcd', nats: 'nats-server' };
const systems = [...Object.keys(servers), ...builds];

/** Returns a section of the report. */
export async function benchWatch({ loopback, line, ...settings }, log, parts = ['loopback', 'line']) {
  const versions = Object.values(servers).map(versionOf);
  const data = {};
  const tables = [];
  if (parts.includes('loopback')) {
    log('watch: loopback');
    data.loopback = await measureInTurn({ ...settings, ...loopback });
    tables.push(tableOf('loopback', data.loopback, noWorse));
  }
  if (parts.includes('line')) {
    log('watch: the line');
    // The line decides these times, and not the processor, so the systems run at once.
    const each = await Promise.all(systems.map((one) => measureInTurn({ ...settings, ...line }, [one])));
    data.line = Object.assign({}, ...each);
    tables.push(
      tableOf(`a round trip of ${2 * line.link.delayMs} ms, ${line.link.lossPercent} % loss`, data.line),
    );
  }
  const notes = [
    `Five programs, each a process. One sets a value of ${settings.documentBytes} bytes, ${loopback.gapMs} ms after the last watcher had the one before: ${loopback.rounds * loopback.publishes} times on loopback, and ${line.rounds * line.publishes} times on the line.`,
    'grove: a node in each program, from `node.request` to `node.watch`. etcd: a member beside each program, of which the first leads. nats: a key-value bucket on one server beside the first program, which signs and flushes nothing.',
    `${versions.join('; ')}.`,
  ];
  return { title: 'From a call to its watchers', tables, notes, data };
}

function versionOf(command) {
  const { error, stdout } = spawnSync(command, ['--version'], { encoding: 'utf8' });
  if (error !== undefined) throw new Error(`${command} is missing: install etcd-server and nats-server`);
  return stdout.split('\n')[0];
}

/** The groups of a round run side by side and take turns with each change, so that a busy machine slows all alike. */
export async function measureInTurn(settings, measured = systems) {
  const times = Object.fromEntries(measured.map((system) => [system, []]));
  for (let round = 0; round < settings.rounds; round += 1) {
    const { address, enter, close } = await openNamespace(settings.link);
    const clusters = [];
    try {
      const within = { ...settings, address, enter, asPrograms: true, processesMax: settings.programs };
      for (const system of measured) clusters.push(await startCluster(system, settings.programs, within));
      for (let marker = 1; marker <= settings.warmUps + settings.publishes; marker += 1)
        for (const cluster of marker % 2 === 0 ? clusters : clusters.toReversed()) {
          await sleep(settings.gapMs);
          const tookMs = await publish(cluster, marker);
          if (tookMs === null) throw new Error(`a watcher of ${cluster.system} has missed change ${marker}`);
          if (marker > settings.warmUps) times[cluster.system].push(tookMs);
        }
    } finally {
      await Promise.all(clusters.map(stopCluster));
      close();
    }
  }
  return times;
}

function tableOf(title, times, atMost) {
  const rows = Object.entries(times).map(([system, tookMs]) => {
    const ratio = median(times.grove) / median(tookMs);
    const judged = system === released && atMost !== undefined ? ` ${verdict(ratio, { atMost })}` : '';
    return [system, figure(median(tookMs)), figure(quantile(tookMs, 0.95)), `${figure(ratio)}${judged}`];
  });
  return table([title, 'median (ms)', 'p95 (ms)', 'grove ÷ this, by the median'], rows);
}
