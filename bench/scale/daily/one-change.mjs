/**
 * What one change costs, beside the release. Each build runs a fleet of its own, and they take turns, so that
 * a busy machine slows both alike.
 */
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builds, noWorse, released } from '../../lib/builds.mjs';
import { figure, table, verdict } from '../../lib/report.mjs';
import { median } from '../../lib/statistics.mjs';
import { sleep } from '../../lib/time.mjs';
import { buildFleet, startLinked, withFleet } from './fleet.mjs';
import { applyOne, setOwn, setShared } from './measures.mjs';
import { measureSmallGrove } from './small-grove.mjs';

/** A node flushes, reports and writes its record within this time. */
const settleMs = 1_500;
const warmUps = 2;
/** A `set` runs more checks than in the release. */
const reviewedSetMax = 1.1;

const setUnfollowed = (round) => ['set', 'note', `note-${round}`, '--accept=holding'];
/**
 * nginx follows this value and each site's own name, so beside its trial all sites are checked against both
 * releases.
 */
const setUpstream = (round) => ['set', 'site-upstream', `127.0.0.1:${9_000 + round}`, '--accept=holding'];
const previewRollback = ['apps', 'rollback', 'chrony', '--dry-run'];

/** Returns a section of the report. */
export async function benchOneChange({ members: [, sites], repeats, commands, publishes }, log) {
  const root = mkdtempSync(join(tmpdir(), 'change-'));
  try {
    log(`scale: building two fleets of ${sites} sites`);
    const roots = builds.map((build) => join(root, build));
    const fill = ({ leader }) => leader.ctl(...setUnfollowed('first'));
    await Promise.all(roots.map((one) => buildFleet(one, sites, released, { fill })));
    log('scale: changes in both fleets');
    const data = await measureFleets(roots, builds, { repeats, commands });
    log('scale: five daemons');
    const small = await measureSmallGrove(root, builds, publishes / 5, { size: 5, standing: 10 });
    data.small = small.map((nodes) => nodes.reduce((sum, ms) => sum + ms));
    const notes = [
      `One change: processor time through the command line and the ${settleMs} ms after it, the median of ${repeats}, or ${commands} for \`apply\` and the rollback. The five daemons are summed.`,
    ];
    return { tables: [tableOf(sites, data)], notes, data };
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

/** For each kind of change, the median processor times of the `leader` and the `member` of each build. */
export function measureFleets([oneRoot, otherRoot], [one, other], { repeats, commands }) {
  return withFleet(oneRoot, { build: one }, (first) =>
    withFleet(otherRoot, { build: other }, async (second) => {
      const fleets = [first, second];
      await Promise.all(fleets.map((fleet) => startLinked(fleet)));
      const alone = {
        shared: await costsOf(fleets, repeats, setShared),
        own: await costsOf(fleets, repeats, setOwn),
        unfollowed: await costsOf(fleets, repeats, setUnfollowed),
        apply: await costsOf(fleets, commands, (round, fleet) => applyOne(fleet, round)),
      };
      await Promise.all(fleets.map(publishOrdered));
      const rollback = await costsOf(fleets, commands, () => previewRollback);
      // The site is off, so the trial outlasts the measurement.
      const tried = { try_on: ['site-9'], accept: ['holding', 'untried', 'unwatched'] };
      await Promise.all(fleets.map((fleet) => publishRelease(fleet, 'nginx', '# On trial.', tried)));
      return { ...alone, rollback, besideTrial: await costsOf(fleets, repeats, setUpstream) };
    }),
  );
}

/** The sites that are off lack these releases and all versions of the earlier rows. */
async function publishOrdered(fleet) {
  await publishRelease(fleet, 'nginx', 'after: [chrony]');
  await publishRelease(fleet, 'chrony', '# The next release.');
  await publishRelease(fleet, 'nginx', '# The next release.');
}

async function publishRelease({ leader, place }, app, addedLine, options = { accept: ['holding'] }) {
  const file = join(place, `repository/${app}.yaml`);
  appendFileSync(file, `${addedLine}\n`);
  await leader.ctl('apps', 'sign', file, '--key', join(place, 'repository/key'));
  const value = readFileSync(`${file}.signed`, 'utf8');
  await leader.ask('/grove/params/set', { name: `app-${app}`, kind: 'app', value, on: 'sites', ...options });
}

/** Medians, because the checks of a member's apps fall into some rounds. */
async function costsOf(fleets, repeats, wordsOf) {
  const nodes = fleets.flatMap(({ leader, member }) => [leader, member]);
  const spentMs = new Map(nodes.map((node) => [node, []]));
  for (let round = -warmUps; round < repeats; round += 1) {
    const beforeMs = nodes.map(({ usedMs }) => usedMs);
    for (const fleet of round % 2 === 0 ? fleets : fleets.toReversed())
      await fleet.leader.ctl(...wordsOf(warmUps + round, fleet));
    await sleep(settleMs);
    if (round >= 0)
      for (const [index, node] of nodes.entries()) spentMs.get(node).push(node.usedMs - beforeMs[index]);
  }
  await Promise.all(nodes.map((node) => node.rest()));
  const middle = (role) => fleets.map((fleet) => median(spentMs.get(fleet[role])));
  return { leader: middle('leader'), member: middle('member') };
}

function tableOf(sites, { shared, besideTrial, own, unfollowed, apply, rollback, small }) {
  const rows = [
    ['a shared `set`, leader', shared.leader, reviewedSetMax],
    [
      "a shared `set` beside a trial of a release that also follows each site's value",
      besideTrial.leader,
      1.3,
    ],
    ["one site's `set`, leader", own.leader, reviewedSetMax],
    ['a value that no app follows, leader', unfollowed.leader, noWorse],
    ['the same, member', unfollowed.member, noWorse],
    ['`apply` with one changed value, leader', apply.leader, noWorse],
    ['the preview of a rollback for which a later app waits, leader', rollback.leader, 2],
    ['a change among five daemons with ten params', small, noWorse],
  ];
  return table(
    [`one change with ${sites} sites`, `${released} (ms)`, 'grove (ms)', 'ratio'],
    rows.map(([name, [base, ms], atMost]) => [
      name,
      figure(base),
      figure(ms),
      `${figure(ms / base)} ${verdict(ms / base, { atMost })}`,
    ]),
  );
}
