/**
 * What apps cost: how long it takes from setting a param on the leader until the command of an app starts on
 * a member, and what a payload costs a node that has two hundred apps with a thousand mappings.
 */

import { benchLossyApps } from '../convergence/bench.mjs';
import { released } from '../lib/builds.mjs';
import { figure, table } from '../lib/report.mjs';
import { median, quantile, summarise } from '../lib/statistics.mjs';
import { measureCommits } from './commits.mjs';
import { measureComparisons } from './compared.mjs';
import { measureIdle } from './idle.mjs';
import { measureStarts } from './starts.mjs';

/** `groups` are the settings of the groups over lossy links. Returns a section of the report. */
export async function benchApps(settings, groups, log) {
  const lossy = await benchLossyApps(groups, log);
  log(`apps: ${settings.changes} changes until a command starts`);
  const startMs = await measureStarts(settings, 'grove');
  const releasedStartMs = await measureStarts(settings, released);
  log(`apps: ${settings.commits} commits without and with mappings`);
  const commits = await measureCommits(settings);
  const compared = await measureComparisons(settings);
  const idle = settings.idleMs > 0 ? await measureIdle(settings, log) : null;
  const rows = [
    ['`grove param set` → `on_change` starts, median (ms)', figure(median(startMs))],
    [`the same, ${released} (ms)`, figure(median(releasedStartMs))],
    [`grove ÷ ${released}`, figure(median(startMs) / median(releasedStartMs))],
    ['`grove param set` → `on_change` starts, p99 (ms)', figure(quantile(startMs, 0.99))],
    ['commit of a payload, no mappings, median (ms)', figure(median(commits.without))],
    [
      `the same, ${settings.mappings} mappings, ${commits.touched} of them touched (ms)`,
      figure(median(commits.with)),
    ],
    ['finding what waits among them, median (ms)', figure(median(commits.finding))],
    [`the files of ${settings.apps} apps compared at a start (ms of processor time)`, figure(compared.first)],
    ['the same at the next start (ms)', figure(compared.next)],
    ...(idle === null ? [] : idleRows(idle, settings)),
  ];
  return {
    title: 'Apps',
    tables: [...lossy.tables, table(['', 'grove'], rows)],
    notes: [
      ...lossy.notes,
      'There every member has an app without a command that follows the document. It has its value at the event `ParamSet`.',
      `Starts: a leader and a member, each a process of its own; from the request to the leader until the command has read the clock. ${settings.changes} changes, ${settings.gapMs} ms apart.`,
      `Commits: one param of ${commits.params} changes. SQLite runs in memory, so the times include no disk write. ${settings.apps} apps.`,
      ...(idle === null
        ? []
        : [
            `At rest: two leaders side by side for ${settings.idleMs / 1_000} s; wake-ups are those of the main thread.`,
          ]),
    ],
    data: { lossy: lossy.data, start: summarise(startMs), startMs, releasedStartMs, commits, compared, idle },
  };
}

function idleRows(idle, settings) {
  return [
    ['at rest, no apps: share of a core (%)', figure(idle.without.cpuPercentOfCore)],
    [
      `the same, ${settings.apps} apps with files and ${settings.mappings} mappings (%)`,
      figure(idle.with.cpuPercentOfCore),
    ],
    ['at rest, no apps: wake-ups a second', figure(idle.without.wakeUpsPerSecond)],
    ['the same, with the apps', figure(idle.with.wakeUpsPerSecond)],
  ];
}
