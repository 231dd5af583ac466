/**
 * Traffic: what the nodes of a group send while nothing is published. The groups of all systems and sizes are idle at the same
 * time, each in a network namespace of its own, whose counter has every byte.
 */
import { startCluster, stopCluster } from '../group/cluster.mjs';
import { released } from '../lib/builds.mjs';
import { figure, table } from '../lib/report.mjs';
import { sleep } from '../lib/time.mjs';
import { openNamespace, whyNoNamespace } from '../network/namespace.mjs';

const dayMs = 24 * 60 * 60_000;

/** Takes the settings of the group and of this bench, and returns a section of the report. */
export async function benchTraffic(settings, log) {
  const title = 'Traffic of an idle group';
  const reason = whyNoNamespace();
  if (reason !== null)
    return { title, tables: [], notes: [`Left out. It needs a network namespace: ${reason}`], data: [] };
  const groups = [];
  const failures = [];
  try {
    for (const size of settings.sizes) {
      for (const system of settings.systems) {
        log(`traffic: ${size} nodes of ${system} start`);
        const namespace = await openNamespace();
        const within = { ...settings, address: namespace.address, enter: namespace.enter };
        const cluster = await startCluster(system, size, within).catch((error) => {
          failures.push(`${system}, ${size} nodes: ${error.message.split('\n')[0]}`);
          return null;
        });
        if (cluster === null) namespace.close();
        else groups.push({ system, size, namespace, cluster });
      }
    }
    log(`traffic: all groups idle for ${(settings.calmMs + settings.idleMs) / 1_000} s`);
    await sleep(settings.calmMs);
    const before = groups.map(({ namespace }) => namespace.sentBytes());
    await sleep(settings.idleMs);
    const sent = groups.map(({ system, size, namespace }, index) => {
      const bytes = namespace.sentBytes() - before[index];
      return { system, size, megabytesADay: (bytes * dayMs) / settings.idleMs / size / 1e6 };
    });
    return {
      title,
      tables: [trafficTable(sent, settings)],
      notes: [
        `What one node sends, on average over ${settings.idleMs / 60_000} minutes in which nothing is published.`,
        ...failures.map((failure) => `Failed: ${failure}`),
      ],
      data: sent,
    };
  } finally {
    for (const { cluster, namespace } of groups) {
      await stopCluster(cluster);
      namespace.close();
    }
  }
}

function trafficTable(sent, { sizes }) {
  const others = ['gossipsub', released];
  const rows = sizes.map((size) => {
    const of = (name) => sent.find((group) => group.size === size && group.system === name)?.megabytesADay;
    const ratioTo = (name) =>
      of(name) === undefined || of('grove') === undefined ? null : of('grove') / of(name);
    return [`${size} nodes`, ...[...others.map(of), of('grove'), ...others.map(ratioTo)].map(figure)];
  });
  return table(['MB a day and node', ...others, 'grove', ...others.map((name) => `grove ÷ ${name}`)], rows);
}
