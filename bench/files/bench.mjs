/** Files that a signed app carries. Each part measures in namespaces that end with it; this file prints the rows. */
import { loadavg } from 'node:os';
import { fileURLToPath } from 'node:url';
import { lackOfNamespaces, runPart } from '../field/bench.mjs';
import { released } from '../lib/builds.mjs';
import { figure, table, verdict } from '../lib/report.mjs';

const title = 'Files';
const program = fileURLToPath(new URL('part.mjs', import.meta.url));

const row = (name, value, target) => [
  name,
  figure(value),
  target === undefined ? '' : verdict(value, target),
];
const rows = (figures, name, target) =>
  Object.entries(figures).map(([key, value]) => row(name(key), value, target));
const timeRows = (seconds) => rows(seconds, (subject) => `${subject} (s)`);

const rowsOf = {
  clean: (seconds) => [
    ...timeRows(seconds),
    row('grove ÷ curl', seconds.grove / seconds.curl, { atMost: 1.15 }),
  ],
  'mobile-10': (seconds) => [
    ...timeRows(seconds),
    row('grove ÷ the faster', seconds.grove / Math.min(seconds.curl, seconds.Syncthing), { atMost: 0.5 }),
  ],
  drops: ({ copies, drops }) => [
    row(`copies on the line, with ${drops} lost links and a kill`, copies, { atMost: 1.25 }),
  ],
  hub: ({ copies }, { sites }) => [
    row(`copies that the leader sends for ${sites} sites`, copies, { atMost: 1.2 }),
  ],
  'one-changed': ({ sentBytes, neededBytes }) => [
    row('the file and the manifest (KB)', neededBytes / 1_000),
    row('sent ÷ those', sentBytes / neededBytes, { atMost: 1.2 }),
  ],
  version: (roundTrips) =>
    rows(roundTrips, (carrier) => `median over ${carrier}, in round trips`, { atMost: 10 }),
  'no-files': (ratios) => rows(ratios, (name) => `${name} ÷ ${released}`, { atMost: 1.05 }),
  loopback: ({ streamRate, fetchRate, placingSeconds, moreMiB }) => [
    row("the transport's stream (MB/s)", streamRate),
    row('the fetch (MB/s)', fetchRate),
    row('fetch ÷ stream', fetchRate / streamRate, { atLeast: 0.5 }),
    row('placing afterwards (s)', placingSeconds),
    ...rows(moreMiB, (name) => `more memory, ${name} (MiB)`, { atMost: 64 }),
  ],
};

/** Takes all settings, and the names of the parts if not all. Returns a section of the report. */
export async function benchFiles({ files: settings }, log, parts = Object.keys(rowsOf)) {
  if (parts.some((part) => !(part in rowsOf)))
    throw new Error(`the parts are: ${Object.keys(rowsOf).join(', ')}`);
  const lack = lackOfNamespaces();
  if (lack !== null) return { title, tables: [], notes: [`Left out. It needs ${lack}`], data: null };
  const [data, cells] = [{}, []];
  for (const part of parts) {
    log(`files: ${part}`);
    data[part] = await runPart(part, settings[part], program);
    if (data[part] === null) process.exitCode = 1;
    const measured = data[part] === null ? [['failed', '', '']] : rowsOf[part](data[part], settings[part]);
    cells.push(...measured.map(([name, ...rest]) => [`\`${part}\`: ${name}`, ...rest, figure(loadavg()[0])]));
  }
  const notes = [
    "One sample each. On a line, Grove's time lasts from the leader's publish until the file is at its target. That of curl includes its connection, and that of Syncthing begins when its devices are connected.",
    'Copies are all IP bytes that the leader sent, with headers, handshakes, versions and reports. The files are random bytes.',
    'On loopback the fetch lasts from its first block to its last, and memory is the peak above that with a file of 1 MiB.',
  ];
  return { title, tables: [table(['', 'measured', 'target', 'load'], cells)], notes, data };
}
