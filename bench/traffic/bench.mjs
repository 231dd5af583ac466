/**
 * Traffic: what the nodes of a group send while nothing is published, and for one changed value. The groups
 * of all systems and sizes are idle at the same time, each in a network namespace of its own, whose counter
 * has every byte.
 */
import { join } from 'node:path';
import { lackOfNamespaces, runPart } from '../field/bench.mjs';
import { startCluster, stopCluster } from '../group/cluster.mjs';
import { released } from '../lib/builds.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { sleep } from '../lib/time.mjs';
import { openNamespace, whyNoNamespace } from '../network/namespace.mjs';

const dayMs = 24 * 60 * 60_000;
const program = join(import.meta.dirname, 'changes.mjs');
const benches = {
  idle: benchIdle,
  change: (settings) =>
    benchChanges('change', settings, 'IP bytes for one value (KB)', 0.45, [
      'A change lasts until the next one, with its hellos, reports and keep-alives. The figures are medians.',
    ]),
  hub: (settings) => benchChanges('hub', settings, 'processor time for one value (ms)', undefined, []),
};

/**
 * Takes the settings of the group and of this bench, and the names of the parts if not all. Returns a section
 * of the report.
 */
export async function benchTraffic(settings, log, parts = Object.keys(benches)) {
  if (parts.some((part) => !(part in benches)))
    throw new Error(`the parts are: ${Object.keys(benches).join(', ')}`);
  const section = { title: 'Traffic', tables: [], notes: [], data: {} };
  for (const part of parts) {
    log(`traffic: ${part}`);
    const { tables = [], notes, data = null } = await benches[part](settings, log);
    section.tables.push(...tables);
    section.notes.push(...notes);
    section.data[part] = data;
  }
  return section;
}

/** Runs a part of `changes.mjs`. `atMost`: the target for each case, as a share of the release's figure. */
async function benchChanges(part, settings, heading, atMost, notes) {
  const lack = lackOfNamespaces();
  if (lack !== null) return { notes: [`Left out: ${part}. It needs ${lack}`] };
  const data = await runPart(part, settings[part], program);
  if (data === null) {
    process.exitCode = 1;
    return { notes: [`Failed: ${part}.`] };
  }
  const rows = Object.entries(data).map(([name, { grove, [released]: earlier }]) => [
    name,
    ...[earlier, grove, grove / earlier].map(figure),
    atMost === undefined ? '' : verdict(grove / earlier, { atMost }),
  ]);
  return {
    tables: [table([heading, released, 'grove', `grove ÷ ${released}`, 'target'], rows)],
    notes,
    data,
  };
}

async function benchIdle(settings, log) {
  const reason = whyNoNamespace();
  if (reason !== null) return { notes: [`Left out: idle. It needs a network namespace: ${reason}`] };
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
