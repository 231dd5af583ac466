/** The daily work in a large fleet, through the real command line. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builds, noWorse, released } from '../../lib/builds.mjs';
import { figure, table, verdict } from '../../lib/report.mjs';
import { whyNoNamespace } from '../../network/namespace.mjs';
import { buildFleet } from './fleet.mjs';
import { measureBackups, measureBlocks, measureChanges, measureSlowLine, measureStart } from './measures.mjs';
import { measureSmallGrove } from './small-grove.mjs';

const kbits = 256;

/** Returns a section of the report. */
export async function benchDailyWork({ members: [, sites], commands, publishes }, log) {
  const root = mkdtempSync(join(tmpdir(), 'daily-'));
  const noNamespace = whyNoNamespace();
  const measures = {
    earlier: () => measureChanges(root, released, commands),
    changes: () => measureChanges(root, 'grove', commands),
    blocks: () => measureBlocks(root, commands),
    starts: async () => [
      await measureStart(root, 'joined', commands),
      await measureStart(root, 'full', commands),
    ],
    backups: () => measureBackups(root),
    line: () => (noNamespace === null ? measureSlowLine(root, { sites, kbits }) : null),
    small: () => measureSmallGrove(root, builds, publishes),
    many: () => measureSmallGrove(root, builds, publishes / 10, { paramsCount: 1_000 }),
  };
  const data = {};
  try {
    log(`scale: building a fleet of ${sites} sites with a full history`);
    await buildFleet(root, sites, released);
    for (const [name, measure] of Object.entries(measures)) {
      data[name] = await measure();
      log(`scale: daily work, ${name}: ${JSON.stringify(data[name])}`);
    }
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
  const notes = [
    `Daily work: processor time until the node rests, the median of ${commands}. The first \`apply\` and the blocks beside \`set\` are single samples. One site is real and runs the ten recipes, with \`true\` in place of their commands.`,
    ...(noNamespace === null ? [] : [`The slow line is left out: ${noNamespace}`]),
  ];
  return { tables: tablesOf(sites, data), notes, data };
}

function tablesOf(
  sites,
  { earlier, changes, blocks: { set, ...blocks }, starts, backups, line, small, many },
) {
  const changeRow = (name, key) => ratioRow(name, earlier[key], changes[key], noWorse);
  return [
    table(
      [`daily work with ${sites} sites`, `${released} (ms)`, 'grove (ms)', 'ratio'],
      [
        changeRow('`apply` of one changed value, command and leader', 'applyMs'),
        changeRow("the same, first after the leader's start", 'firstApplyMs'),
        ...['leader', 'member'].map((node, index) =>
          ratioRow(`a publish in a grove of two, ${node}`, small[0][index], small[1][index], noWorse),
        ),
      ],
    ),
    table(
      ['a grove of two', `${released} (ms)`, 'grove (ms)', 'ratio'],
      [ratioRow('a change of 1,000 shared params, leader', many[0][0], many[1][0], noWorse)],
    ),
    table(
      ['longest block of the leader', '`set` (ms)', 'this command (ms)', 'ratio'],
      Object.entries(blocks).map(([command, blockMs]) => ratioRow(`\`${command}\``, set, blockMs, 3)),
    ),
    table(
      ['start', 'one version (ms)', 'full history (ms)', 'ratio'],
      [ratioRow('a member', ...starts, 1.5)],
    ),
    table(
      ['peak memory', 'file (MB)', '`backup` (MiB)', '`restore` (MiB)'],
      Object.entries(backups).map(([name, { fileBytes, backupMiB, restoreMiB }]) => [
        name,
        figure(fileBytes / 1e6),
        judged(backupMiB, 160),
        judged(restoreMiB, 160),
      ]),
    ),
    ...(line === null ? [] : [lineTable(line)]),
  ];
}

function lineTable({ reports, seconds, linksLost }) {
  return table(
    [`reports through a hub at ${kbits} kbit/s`, 'seconds', 'links lost'],
    [[`${reports}`, figure(seconds), `${linksLost} ${verdict(linksLost, { atMost: 0 })}`]],
  );
}

const judged = (value, atMost) => `${figure(value)} ${verdict(value, { atMost })}`;
const ratioRow = (name, base, value, atMost) => [
  name,
  figure(base),
  figure(value),
  judged(value / base, atMost),
];
