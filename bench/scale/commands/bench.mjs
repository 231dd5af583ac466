/** What each command, a program and the page cost in a small and in a large grove, beside the release. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builds, released } from '../../lib/builds.mjs';
import { figure, table } from '../../lib/report.mjs';
import { withFleet } from '../daily/fleet.mjs';
import { buildGrove } from './grove.mjs';
import { measureCommands } from './measures.mjs';

/** Returns a section of the report. */
export async function benchCommands({ groves, commands }, log) {
  const data = groves.map(() => ({}));
  for (const [index, size] of groves.entries())
    for (const build of builds) {
      log(`scale: commands of ${build} with ${size.sites} members`);
      const root = mkdtempSync(join(tmpdir(), 'commands-'));
      try {
        await buildGrove(root, build, size);
        data[index][build] = await withFleet(root, { build }, (fleet) =>
          measureCommands({ ...fleet, build }, commands, log),
        );
      } finally {
        rmSync(root, { recursive: true, force: true });
      }
    }
  const headings = groves.flatMap(({ sites }) => [`${sites} members (ms)`, `÷ ${released}`]);
  const rows = Object.keys(data[0].grove).map((name) => [
    name,
    ...data.flatMap(({ grove, [released]: earlier }) => [
      figure(grove[name]),
      figure(earlier[name] && grove[name] / earlier[name]),
    ]),
  ]);
  const sizes = groves.map(({ params, secrets, versions }) => `${params}, ${secrets} and ${versions}`);
  return {
    tables: [table(['processor time', ...headings], rows)],
    notes: [
      `Commands: the command and its node together, until the node rests. The groves are those of the daily work, with further params, secrets and versions: ${sizes.join('; ')}. A row with "first", a restore and a change of leader are single samples. A conflict and the idle rows are the median of ${commands}, and the others the mean.`,
    ],
    data,
  };
}
