/**
 * What trials, reviewed changes of members, status lines and the follow socket cost in a small and in a large
 * grove, beside the release. Each size has a fleet for each build, and all fleets take turns.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builds, released } from '../../lib/builds.mjs';
import { figure, table } from '../../lib/report.mjs';
import { median } from '../../lib/statistics.mjs';
import { buildFleet, startLinked, withFleet } from '../daily/fleet.mjs';
import { fillGrove, measureFeatures, statusLines } from './measures.mjs';

/** Returns a section of the report. */
export async function benchFeatures({ features: { sizes, rounds } }, log) {
  const root = mkdtempSync(join(tmpdir(), 'features-'));
  const plans = sizes.flatMap((sites) =>
    builds.map((build) => ({ sites, build, root: join(root, `${build}-${sites}`) })),
  );
  try {
    // The release builds all fleets, so that both builds have the same recipes.
    for (const { sites, build, root } of plans) {
      log(`scale: building a fleet of ${sites} members for ${build}`);
      await buildFleet(root, sites, released, { fill: fillGrove, statusLines });
    }
    const data = {};
    await withRunning(plans, (fleets) => measureFeatures(timerOf(fleets, rounds, data, log)));
    const notes = [
      `Features: the command and the leader together, or only the member where a row says so, until the nodes rest. A row with "the first" is a single sample, and the others are the median of ${rounds}. Each site that does not run reports ${statusLines.length} status lines, which ${released} ignores.`,
    ];
    return { tables: [tableOf(sizes, data)], notes, data };
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

function withRunning([plan, ...others], work, running = []) {
  if (plan === undefined) return work(running);
  return withFleet(plan.root, plan, async (fleet) => {
    const socket = plan.build === released ? null : join(fleet.place, 'follow');
    await startLinked(fleet, ['--inspect', '127.0.0.1:0'], socket ? ['--follow-socket', socket] : []);
    return withRunning(others, work, [...running, { ...plan, ...fleet, socket }]);
  });
}

/**
 * Returns `timed`, which puts a row's median into `data`, by size and build. `work` may resolve with the
 * result of a command, whose time is added to that of the node `on`. `before` and `after` surround each
 * round, and are not timed. The release cannot do a row that `isNew`.
 */
function timerOf(all, usualRounds, data, log) {
  return async (name, work, { on = 'leader', rounds = usualRounds, isNew = false, before, after } = {}) => {
    const fleets = all.filter(({ build }) => !isNew || build !== released);
    const inTurn = async (step, round) => {
      const results = [];
      for (const fleet of fleets) results.push(await step(fleet, round));
      await Promise.all(fleets.flatMap(({ leader, member }) => [leader.rest(), member.rest()]));
      return results;
    };
    const samplesMs = fleets.map(() => []);
    for (let round = 0; round < rounds; round += 1) {
      if (before) await inTurn(before, round);
      const beforeMs = fleets.map((fleet) => fleet[on].usedMs);
      const results = await inTurn(work, round);
      for (const [index, fleet] of fleets.entries())
        samplesMs[index].push(fleet[on].usedMs - beforeMs[index] + (results[index]?.commandMs ?? 0));
      if (after) await inTurn(after, round);
    }
    data[name] = {};
    for (const [index, { sites, build }] of fleets.entries()) {
      data[name][sites] = { ...data[name][sites], [build]: median(samplesMs[index]) };
      log(`scale: ${name}, ${build} with ${sites} members: ${samplesMs[index].map(figure).join('; ')} ms`);
    }
  };
}

function tableOf(sizes, data) {
  const headings = sizes.flatMap((sites) => [`${sites} members (ms)`, `÷ ${released}`]);
  const rows = Object.entries(data).map(([name, bySize]) => [
    name,
    ...Object.values(bySize).flatMap(({ grove, [released]: earlier }) => [
      figure(grove),
      figure(earlier && grove / earlier),
    ]),
  ]);
  return table(['processor time', ...headings], rows);
}
