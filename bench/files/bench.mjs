/**
 * Files that a signed app carries. Each part measures in namespaces that end with it; this file prints the
 * rows.
 */
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { lackOfNamespaces, runPart } from '../field/bench.mjs';
import { noWorse, released } from '../lib/builds.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { releasesOf } from './releases.mjs';

const title = 'Files';
const program = join(import.meta.dirname, 'part.mjs');

const row = (name, value, target) => [
  name,
  figure(value),
  target === undefined ? '' : verdict(value, target),
];
const rows = (figures, name, target) =>
  Object.entries(figures).map(([key, value]) => row(name(key), value, target));
const timeRows = (seconds) => rows(seconds, (subject) => `${subject} (s)`);
const total = (costs, field) => Object.values(costs).reduce((sum, cost) => sum + cost[field], 0);
const processorSeconds = (costs) => total(costs, 'processorMs') / 1_000;
const writtenMegabytes = (costs) => total(costs, 'writtenBytes') / 1e6;

/**
 * Takes the largest ratio to rsync for each release. A second release without one has no target for its
 * upload either.
 */
const besideRsync =
  (...targets) =>
  (releases) =>
    releases.flatMap(({ grove, upload, rsync }, index) => [
      ...rows(
        { grove: grove / 1e6, upload: upload / 1e6, rsync: rsync / 1e6 },
        (subject) => `release ${index + 1}, ${subject} (MB)`,
      ),
      row(`release ${index + 1}, grove ÷ rsync`, grove / rsync, targets[index] && { atMost: targets[index] }),
      index === 0
        ? row('release 1, upload ÷ grove', upload / grove, { atMost: 1.25 })
        : row(
            'release 2, upload above 100 kB ÷ rsync',
            Math.max(0, upload - 1e5) / rsync,
            targets[index] && { atMost: 0.75 },
          ),
    ]);

/** One figure of both builds, and their ratio. */
const bothBuilds = (figures, name, read, atMost) => [
  ...Object.entries(figures).map(([build, one]) => row(`${name}, ${build}`, read(one))),
  row(`grove ÷ ${released}`, read(figures.grove) / read(figures[released]), atMost && { atMost }),
];

const besideSsh = (target) => (directions) =>
  Object.entries(directions).flatMap(([direction, { ssh, ...carriers }]) => [
    row(`${direction}, ssh -C (s)`, ssh.seconds),
    ...Object.entries(carriers).flatMap(([carrier, { seconds, bytes }]) => [
      row(`${direction}, run over ${carrier} (s)`, seconds),
      row(`${direction} over ${carrier}, throughput ÷ ssh -C`, ssh.seconds / seconds, target),
      row(`${direction} over ${carrier}, bytes ÷ ssh -C`, bytes / ssh.bytes, { atMost: 1.15 }),
    ]),
  ]);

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
  'many-changed': ({ grove, [released]: earlier }) => [
    ...rows(earlier.flushes, (node) => `flushes of the ${node}, ${released}`),
    ...rows(grove.flushes, (node) => `flushes of the ${node}`, { atMost: 50 }),
    row('processor time (s)', processorSeconds(grove.file)),
    row(`processor time ÷ ${released}`, processorSeconds(grove.file) / processorSeconds(earlier.file), {
      atMost: noWorse,
    }),
    row(
      `the leader's processor time ÷ ${released}`,
      grove.file.leader.processorMs / earlier.file.leader.processorMs,
      { atMost: noWorse },
    ),
    row('written (MB)', writtenMegabytes(grove.file)),
    row(`written ÷ ${released}`, writtenMegabytes(grove.file) / writtenMegabytes(earlier.file), {
      atMost: noWorse,
    }),
    row(`written for a changed value, ${released} (MB)`, writtenMegabytes(earlier.value)),
    row('written for a changed value (MB)', writtenMegabytes(grove.value), { atMost: 2 }),
  ],
  'many-files': ({ few, many, refusalSeconds }, { files }) => [
    row(`processor time for ${files} files (s)`, processorSeconds(many)),
    row(`that ÷ the time for ${files / 10}`, processorSeconds(many) / processorSeconds(few), { atMost: 12 }),
    ...Object.entries(many).map(([name, { peakMiB }]) =>
      row(`memory, ${name} (MiB)`, peakMiB, { atMost: 300 }),
    ),
    row('refusal of one file above the limit (s)', refusalSeconds),
  ],
  program: besideRsync(1.25, 0.5),
  'large-program': besideRsync(1.25, 0.75),
  site: besideRsync(1, 0.5),
  modules: besideRsync(0.9, 0.5),
  pnpm: besideRsync(1, 0.1),
  python: besideRsync(1, 0.5),
  image: besideRsync(1.25, 0.5),
  upgrade: ([first, second]) => [
    ...besideRsync()([first, second]),
    row('release 2, grove ÷ the package', second.grove / second.size, { atMost: 0.5 }),
  ],
  'hub-turns': (blockMs) => [
    ...rows(blockMs, (build) => `longest block of the hub, ${build} (ms)`),
    row(`grove ÷ ${released}`, blockMs.grove / blockMs[released], { atMost: 1.25 }),
  ],
  batches: (figures) => [
    ...['leader', 'hub', 'site'].flatMap((node) =>
      bothBuilds(
        figures,
        `release 1, longest block of the ${node} (ms)`,
        ({ blockMs }) => blockMs[node],
        1.25,
      ),
    ),
    ...bothBuilds(figures, 'release 1 (MB)', ({ firstBytes }) => firstBytes / 1e6),
    ...bothBuilds(figures, 'release 2 (KB)', ({ secondBytes }) => secondBytes / 1_000, 1.02),
  ],
  value: (costs) =>
    Object.entries(costs).flatMap(([subject, { bytes, seconds }]) => [
      row(`${subject}, for each site (KB)`, bytes / 1_000),
      row(`${subject} (s)`, seconds),
    ]),
  dump: besideSsh({ atLeast: 0.8 }),
  'clean-dump': besideSsh(),
  'idle-site': (figures, { changes }) => [
    ...bothBuilds(figures, 'anonymous memory when idle (MiB)', ({ idleMiB }) => idleMiB, 0.77),
    ...bothBuilds(figures, 'the same after a restart of the node (MiB)', ({ anonymousMiB }) => anonymousMiB),
    ...bothBuilds(
      figures,
      `the same after ${changes} changes and a deploy (MiB)`,
      ({ usedMiB }) => usedMiB,
      0.7,
    ),
    ...bothBuilds(figures, 'the collection after those (ms)', ({ collectionMs }) => collectionMs).slice(
      0,
      -1,
    ),
    ...bothBuilds(figures, 'idle processor time (ms)', ({ processorMs }) => processorMs, noWorse),
    ...bothBuilds(figures, 'a change (ms)', ({ changeMs }) => changeMs, noWorse),
    ...bothBuilds(figures, 'a deploy (ms)', ({ deployMs }) => deployMs, noWorse),
    ...bothBuilds(
      figures,
      'the first deploy after a collection (ms)',
      ({ firstDeployMs }) => firstDeployMs,
      noWorse,
    ),
    ...bothBuilds(figures, 'mean resident memory (MiB)', ({ meanMiB }) => meanMiB, noWorse),
    ...bothBuilds(figures, 'most resident memory in a release (MiB)', ({ releaseMiB }) => releaseMiB),
  ],
  'idle-users': (figures) => [
    row('processes', figures.grove.processes),
    ...bothBuilds(figures, 'anonymous memory when idle (MiB)', ({ anonymousMiB }) => anonymousMiB, noWorse),
  ],
  loopback: ({ streamRate, fetchRate, placingSeconds, moreMiB }) => [
    row("the transport's stream (MB/s)", streamRate),
    row('the fetch (MB/s)', fetchRate),
    row('fetch ÷ stream', fetchRate / streamRate, { atLeast: 0.5 }),
    row('placing afterwards (s)', placingSeconds),
    ...rows(moreMiB, (name) => `more memory, ${name} (MiB)`, { atMost: 64 }),
  ],
};

const possibleParts = (settings) =>
  Object.keys(rowsOf).filter((part) => !settings[part].needsRoot || process.getuid() === 0);

/** Takes all settings, and the names of the parts if not all. Returns a section of the report. */
export async function benchFiles({ files: settings }, log, parts = possibleParts(settings)) {
  if (parts.some((part) => !(part in rowsOf)))
    throw new Error(`the parts are: ${Object.keys(rowsOf).join(', ')}`);
  const lack = lackOfNamespaces();
  if (lack !== null) return { title, tables: [], notes: [`Left out. It needs ${lack}`], data: null };
  // All releases are built first, so that a failed download stops the run before anything is measured.
  const releases = parts.map((part) => settings[part].software && releasesOf(settings[part].software));
  const [data, cells] = [{}, []];
  for (const [index, part] of parts.entries()) {
    log(`files: ${part}`);
    data[part] = await runPart(part, { ...settings[part], releases: releases[index] }, program);
    if (data[part] === null) process.exitCode = 1;
    const measured = data[part] === null ? [['failed', '', '']] : rowsOf[part](data[part], settings[part]);
    cells.push(...measured.map(([name, ...rest]) => [`\`${part}\`: ${name}`, ...rest, figure(loadavg()[0])]));
  }
  const notes = [
    "One sample each, except for `dump`, which has the medians of five lines. On a line, Grove's time lasts from the leader's publish until the file is at its target. That of curl includes its connection, and that of Syncthing begins when its devices are connected.",
    'Copies are all IP bytes that the leader sent, with headers, handshakes, versions and reports. Those files are random bytes.',
    'Releases and values count the IP bytes of a site in both directions, until the sender knows the result. An upload counts those of a laptop that runs `apps upload`.',
    'On loopback the fetch lasts from its first block to its last, and memory is the peak above that with a file of 1 MiB.',
  ];
  return { title, tables: [table(['', 'measured', 'target', 'load'], cells)], notes, data };
}
