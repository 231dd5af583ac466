/**
 * From one program's call to the last of four watching programs: Grove's library, its release, etcd and NATS,
 * on loopback and on a bad line. Also the follow socket: its time beside the library's, and its cost beside
 * that of etcd's server.
 */
import { spawnSync } from 'node:child_process';
import { publish, startCluster, stopCluster } from '../group/cluster.mjs';
import { builds, noWorse, released } from '../lib/builds.mjs';
import { processorNs } from '../lib/process-cost.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { mean, median, quantile } from '../lib/statistics.mjs';
import { sleep } from '../lib/time.mjs';
import { openNamespace } from '../network/namespace.mjs';

const servers = { etcd: 'etcd', nats: 'nats-server' };
const systems = [...Object.keys(servers), ...builds];
const allParts = ['loopback', 'line', 'socket', 'replicas'];
const followers = {
  grove: 'four embedded nodes',
  'shared-socket': 'four replicas on one daemon',
  socket: 'four daemons with one replica each',
};
/** As shares of an embedded watcher's time, and of the processor time of etcd's server. */
const socketTargets = { time: 1.15, cost: 0.5 };

/** Returns a section of the report. */
export async function benchWatch({ loopback, line, crowd, ...settings }, log, parts = allParts) {
  const comparesAll = parts.includes('loopback') || parts.includes('line');
  const needed = comparesAll ? Object.values(servers) : parts.includes('replicas') ? [servers.etcd] : [];
  const versions = needed.map(versionOf);
  const data = {};
  const tables = [];
  const notes = [
    `Five programs, each a process. One sets a value of ${settings.documentBytes} bytes, ${loopback.gapMs} ms after the last watcher had the one before: ${loopback.rounds * loopback.publishes} times on loopback, and ${line.rounds * line.publishes} times on the line.`,
    'grove: a node in each program, from `node.request` to `node.watch`. etcd: a member beside each program, of which the first leads. nats: a key-value bucket on one server beside the first program, which signs and flushes nothing.',
  ];
  if (parts.includes('loopback')) {
    log('watch: loopback');
    data.loopback = (await measureInTurn({ ...settings, ...loopback })).times;
    tables.push(tableOf('loopback', data.loopback, noWorse));
  }
  if (parts.includes('line')) {
    log('watch: the line');
    // The line decides these times, and not the processor, so the systems run at once.
    const each = await Promise.all(systems.map((one) => measureInTurn({ ...settings, ...line }, [one])));
    data.line = Object.assign({}, ...each.map(({ times }) => times));
    tables.push(
      tableOf(`a round trip of ${2 * line.link.delayMs} ms, ${line.link.lossPercent} % loss`, data.line),
    );
  }
  if (parts.includes('socket')) {
    log('watch: the follow socket');
    data.socket = (await measureInTurn({ ...settings, ...loopback }, Object.keys(followers))).times;
    tables.push(socketTable(data.socket));
    notes.push(
      'A replica is a process with `grove-node/follow`, and has a value when its `apply` is called.',
    );
  }
  if (parts.includes('replicas')) {
    log(`watch: ${crowd.replicas} replicas`);
    data.replicas = await measureInTurn({ ...settings, ...crowd }, ['etcd', 'socket']);
    tables.push(costTable(crowd, data.replicas));
    notes.push(
      `${crowd.replicas} replicas: one process holds that many connections to a member that does not lead. The processor time is all that this server used during ${crowd.rounds * crowd.publishes} changes, and the pauses between them. Grove's replicas answer each change, and etcd's do not.`,
    );
  }
  if (versions.length > 0) notes.push(`${versions.join('; ')}.`);
  return { title: 'From a call to its watchers', tables, notes, data };
}

function versionOf(command) {
  const { error, stdout } = spawnSync(command, ['--version'], { encoding: 'utf8' });
  if (error !== undefined) throw new Error(`${command} is missing: install etcd-server and nats-server`);
  return stdout.split('\n')[0];
}

/**
 * The groups of a round run side by side and take turns with each change, so that a busy machine slows all
 * alike. With `settings.replicas`, `serverMs` has each round's processor time for one change, of the last
 * program's server.
 */
async function measureInTurn(settings, measured = systems) {
  const times = Object.fromEntries(measured.map((system) => [system, []]));
  const serverMs = Object.fromEntries(measured.map((system) => [system, []]));
  for (let round = 0; round < settings.rounds; round += 1) {
    const { address, enter, close } = await openNamespace(settings.link);
    const clusters = [];
    try {
      const within = { ...settings, address, enter, asPrograms: true, processesMax: settings.programs };
      for (const system of measured) clusters.push(await startCluster(system, settings.programs, within));
      const change = async (marker) => {
        for (const cluster of marker % 2 === 0 ? clusters : clusters.toReversed()) {
          await sleep(settings.gapMs);
          const tookMs = await publish(cluster, marker);
          if (tookMs === null) throw new Error(`a watcher of ${cluster.system} has missed change ${marker}`);
          if (marker > settings.warmUps) times[cluster.system].push(tookMs);
        }
      };
      for (let marker = 1; marker <= settings.warmUps; marker += 1) await change(marker);
      const pids = await Promise.all((settings.replicas === undefined ? [] : clusters).map(lastServerPid));
      const beforeNs = pids.map(processorNs);
      for (let count = 1; count <= settings.publishes; count += 1) await change(settings.warmUps + count);
      for (const [index, pid] of pids.entries())
        serverMs[measured[index]].push((processorNs(pid) - beforeNs[index]) / 1e6 / settings.publishes);
    } finally {
      await Promise.all(clusters.map(stopCluster));
      close();
    }
  }
  return { times, serverMs };
}

function lastServerPid({ workers, size }) {
  return workers.at(-1).child.call('serverPid', { index: size - 1 });
}

function tableOf(title, times, atMost) {
  const rows = Object.entries(times).map(([system, tookMs]) => {
    const ratio = median(times.grove) / median(tookMs);
    const judged = system === released && atMost !== undefined ? ` ${verdict(ratio, { atMost })}` : '';
    return [system, figure(median(tookMs)), figure(quantile(tookMs, 0.95)), `${figure(ratio)}${judged}`];
  });
  return table([title, 'median (ms)', 'p95 (ms)', 'grove ÷ this, by the median'], rows);
}

function socketTable(times) {
  const rows = Object.entries(times).map(([system, tookMs]) => {
    const ratio = median(tookMs) / median(times.grove);
    const judged = system === 'grove' ? '' : ` ${verdict(ratio, { atMost: socketTargets.time })}`;
    const spread = [median(tookMs), quantile(tookMs, 0.95)].map(figure);
    return [followers[system], ...spread, `${figure(ratio)}${judged}`];
  });
  return table(['the follow socket, on loopback', 'median (ms)', 'p95 (ms)', 'this ÷ embedded nodes'], rows);
}

function costTable({ replicas }, { times, serverMs }) {
  const rows = Object.entries({ etcd: 'etcd', socket: 'seedlingd' }).map(([system, server]) => {
    const ratio = mean(serverMs[system]) / mean(serverMs.etcd);
    const judged = system === 'etcd' ? '' : ` ${verdict(ratio, { atMost: socketTargets.cost })}`;
    return [
      server,
      figure(median(times[system])),
      figure(mean(serverMs[system])),
      `${figure(ratio)}${judged}`,
    ];
  });
  const headings = ['until the last one, median (ms)', "the server's processor time (ms)", 'this ÷ etcd'];
  return table([`one change for ${replicas} replicas`, ...headings], rows);
}
