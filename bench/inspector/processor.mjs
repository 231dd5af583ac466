/**
 * The processor time of a publish in a grove whose nodes have `--inspect` and no page, beside one whose nodes
 * have not.
 */
import { builds } from '../lib/builds.mjs';
import { processorNs } from '../lib/process-cost.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { sleep } from '../lib/time.mjs';
import { startDaemons } from './daemons.mjs';

const size = 3;
const sides = { plain: [], inspected: ['--inspect', '127.0.0.1:0'] };
const ratioMax = 1.25;

/**
 * By build and side: milliseconds of a node for one publish. All groves run at the same time and take turns.
 */
export async function measureProcessor({ warmUps, publishes, publishGapMs }, log) {
  log(`inspector: processor time of ${publishes} publishes`);
  const groves = [];
  const publishInTurn = async (first, count) => {
    for (let marker = first; marker < first + count; marker += 1) {
      for (const { daemons } of marker % 2 === 0 ? groves : groves.toReversed()) {
        await daemons.publish(marker);
        await sleep(publishGapMs);
      }
    }
  };
  const usedNs = ({ daemons }) => daemons.pids.map(processorNs).reduce((sum, ns) => sum + ns);
  try {
    for (const build of builds) {
      for (const [side, argv] of Object.entries(sides))
        groves.push({ build, side, daemons: await startDaemons(size, argv, build) });
    }
    await publishInTurn(0, warmUps);
    const before = groves.map(usedNs);
    await publishInTurn(warmUps, publishes);
    const costs = Object.fromEntries(builds.map((build) => [build, {}]));
    for (const [index, grove] of groves.entries())
      costs[grove.build][grove.side] = (usedNs(grove) - before[index]) / 1e6 / publishes / size;
    return costs;
  } finally {
    await Promise.all(groves.map(({ daemons }) => daemons.stop()));
  }
}

export function processorTable(costs) {
  const rows = Object.entries(costs).map(([build, { plain, inspected }]) => [
    build,
    ...[plain, inspected, inspected / plain].map(figure),
    build === 'grove' ? verdict(inspected / plain, { atMost: ratioMax }) : '',
  ]);
  return table(
    ['processor time of a publish (ms a node)', 'without', 'with `--inspect` and no page', 'ratio', 'target'],
    rows,
  );
}
