/** Start: how long a command of `seedling-ctl` takes from its start to its end, beside a Node process that does nothing. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { builds, fileOf } from '../lib/builds.mjs';
import { formGrove, startDaemon } from '../lib/daemon.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { median } from '../lib/statistics.mjs';

const commands = [['get', 'greeting'], ['status'], ['members']];
const ratioMax = 3;

/** Returns a section of the report. */
export async function benchStart({ rounds }) {
  const node = await startDaemon(mkdtempSync(join(tmpdir(), 'start-')));
  const floor = { argv: ['-e', '0'], ms: [] };
  const runs = commands.map((words) =>
    builds.map((build) => {
      const program = fileURLToPath(fileOf(build, 'src/cli/seedling-ctl.js'));
      return { build, command: words[0], argv: [program, '--data-dir', node.directory, ...words], ms: [] };
    }),
  );
  try {
    await formGrove([node]);
    await node.ask('/grove/params/set', { name: 'greeting', value: 'kia ora', kind: 'text' });
    for (let round = 0; round < rounds; round += 1) {
      for (const run of [floor, ...runs.flat()]) run.ms.push(timeOf(run.argv));
      // This process has to answer the keep-alives of its own connection.
      await node.ask('/server/ping');
    }
  } finally {
    await node.stop();
  }
  const cell = ({ build, ms }) => {
    const ratio = median(ms) / median(floor.ms);
    return build === 'grove' ? `${figure(ratio)} ${verdict(ratio, { atMost: ratioMax })}` : figure(ratio);
  };
  return {
    title: 'The start of a command',
    tables: [
      table(
        ['÷ `node -e 0`', ...builds],
        runs.map((row) => [row[0].command, ...row.map(cell)]),
      ),
    ],
    notes: [
      `Medians of ${rounds} runs in turn. \`node -e 0\` took ${figure(median(floor.ms))} ms. The bench unsets \`NODE_EXTRA_CA_CERTS\`, which would add the same time to every start of Node, and so lower the ratios.`,
    ],
    data: { floorMs: floor.ms, runs: runs.flat().map(({ argv: _, ...run }) => run) },
  };
}

function timeOf(argv) {
  const startedAt = performance.now();
  execFileSync(process.execPath, argv, { stdio: 'ignore' });
  return performance.now() - startedAt;
}
