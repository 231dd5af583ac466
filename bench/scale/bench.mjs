/**
 * What it costs to look at a large node: each request of an operator and of Prometheus, at two sizes ten
 * times apart.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { figure, table, verdict } from '../lib/report.mjs';
import { benchCommands } from './commands/bench.mjs';
import { benchDailyWork } from './daily/bench.mjs';
import { benchOneChange } from './daily/one-change.mjs';
import { benchFeatures } from './features/bench.mjs';
import { leaderOfApps, leaderOfMembers } from './leaders.mjs';
import { benchNotifier } from './notifier.mjs';
import { benchFleet } from './reference-fleet.mjs';

const method = (name, params) => [
  `\`${name}\`${params === undefined ? '' : ` ${JSON.stringify(params)}`}`,
  (leader) => leader.ask(name, params),
];
const path = (name) => [`\`GET ${name}\``, (leader) => leader.http(name)];

let published = 0;
async function publish(leader, place = { name: 'greeting' }) {
  published += 1;
  const value = `value-${published}`;
  await leader.ask('/grove/params/set', { ...place, kind: 'text', value, accept: ['holding'] });
  await leader.settled(value);
}

const groups = { count: 20, values: 10 };
const onGrove = 'a publish';
const onGroup = 'a publish on a group';
/** The ratio of two means needs more samples than a row does. */
const compared = { repeats: 40 };

/** Leaders whose member is in the group `spare`. */
const joined = new Set();
async function changeGroup(leader) {
  const step = joined.delete(leader) ? 'remove' : 'add';
  if (step === 'add') joined.add(leader);
  await leader.ask(`/grove/groups/${step}`, { group: 'spare', members: ['clinic-10'], accept: ['holding'] });
  await leader.settled();
}

const everywhere = [
  ...['/metrics', '/healthz', '/readyz'].map(path),
  ...['/server/status', '/server/audit', '/grove/status', '/grove/params', '/grove/rollout'].map((name) =>
    method(name),
  ),
  method('/server/debug', { seconds: 0 }),
];

/** The publish comes last: afterwards the stored reports are of an earlier version. */
const subjects = {
  members: {
    start: leaderOfMembers,
    requests: [
      ...everywhere,
      ...['/grove/members', '/grove/peers', '/grove/history', '/grove/payload'].map((name) => method(name)),
      ...['/grove/standby/list', '/grove/token/list', '/keys/list'].map((name) => method(name)),
      method('/grove/members', { limit: 50 }),
      method('/grove/apps'),
      method('/grove/members/show', { member: 'clinic-10' }),
      [onGrove, publish, compared],
    ],
  },
  'members in groups': {
    sizes: 'members',
    start: (directory, size) => leaderOfMembers(directory, size, groups),
    requests: [
      ...['/grove/groups', '/grove/values', '/grove/params', '/grove/members', '/grove/status'].map((name) =>
        method(name),
      ),
      method('/grove/rollout'),
      method('/grove/params', { on: 'clinic-10' }),
      method('/grove/params/set', { name: 'setting-1', value: 'other', on: 'region-1', dry_run: true }),
      [onGrove, publish, compared],
      [onGroup, (leader) => publish(leader, { name: 'setting-1', on: 'region-1' }), compared],
      [
        'a publish on a group, then `/grove/values`',
        async (leader) => {
          await publish(leader, { name: 'setting-1', on: 'region-1' });
          await leader.ask('/grove/values');
        },
      ],
      ['a member joins or leaves a group', changeGroup],
    ],
  },
  apps: {
    start: leaderOfApps,
    requests: [
      ...everywhere,
      ...['/apps/list', '/grove/mappings'].map((name) => method(name)),
      ...['/apps/show', '/apps/diff'].map((name) => method(name, { app: 'app-7' })),
      ['a publish, until every file is written', publish, { repeats: 1 }],
    ],
  },
};

/**
 * Returns a section of the report. The part `fleet` is the reference fleet alone, `daily` its daily work, and
 * `notifier` the cost of `notify`. `change`, `commands` and `features` run only when they are named.
 */
export async function benchScale(settings, log, part) {
  if (part?.includes('commands')) return { title: 'Scale', ...(await benchCommands(settings, log)) };
  if (part?.includes('features')) return { title: 'Scale', ...(await benchFeatures(settings, log)) };
  if (part?.includes('change')) return { title: 'Scale', ...(await benchOneChange(settings, log)) };
  if (part?.includes('notifier')) return { title: 'Scale', ...(await benchNotifier(settings, log)) };
  const daily = await benchDailyWork(settings, log);
  if (part?.includes('daily')) return { title: 'Scale', ...daily };
  const sizes = await benchFleet(settings, log);
  const fleet = {
    title: 'Scale',
    tables: [...daily.tables, ...sizes.tables],
    notes: [...daily.notes, ...sizes.notes],
    data: { ...sizes.data, daily: daily.data },
  };
  if (part?.includes('fleet')) return fleet;
  const notifier = await benchNotifier(settings, log);
  const data = {};
  for (const [name, subject] of Object.entries(subjects)) {
    data[name] = [];
    for (const size of settings[subject.sizes ?? name]) {
      log(`scale: a leader with ${size} ${name}`);
      data[name].push(await measureLeader(subject, size, settings));
    }
  }
  const memory = Object.entries(data).map(([name, [, { size, scrapedMiB }]]) => [
    `${size} ${name}`,
    `${figure(scrapedMiB)} ${verdict(scrapedMiB, { atMost: 200 })}`,
  ]);
  return {
    title: 'Scale',
    tables: [
      ...fleet.tables,
      ...Object.entries(data).map(([name, sizes]) => requestsTable(name, sizes)),
      ...notifier.tables,
      groupsTable(data.members[1], data['members in groups'][1]),
      table(['leader with', `peak memory during ${settings.scrapes} scrapes (MiB)`], memory),
    ],
    notes: [
      ...fleet.notes,
      ...notifier.notes,
      `Processor time is the leader's, the mean of ${settings.repeats} requests, or ${compared.repeats} publishes to members, after the first two. Growth is the ratio of the two sizes, counted from 1 ms.`,
      'Longest block and peak memory are those of the first two requests at the larger size. A block counts only time in which the main thread ran.',
      'Members: one runs and is linked; the signed reports of the others, with five apps each, were put into the store. The history has over 100 versions, and 8 members were just revoked.',
      `Members in groups: the same leader, with every member in one of ${groups.count} groups that have ${groups.values} values each.`,
      'Apps: each writes one file and follows the published param.',
    ],
    data: { ...data, fleet: fleet.data, notifier: notifier.data },
  };
}

async function measureLeader({ start, requests }, size, settings) {
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-scale-'));
  let leader = null;
  try {
    leader = await start(directory, size);
    const { members_count: membersCount, room } = await leader.ask('/grove/status');
    const costs = {};
    let scrapedMiB = null;
    for (const [name, request, own] of requests) {
      costs[name] = await measureRequest(leader, request, { ...settings, ...own });
      // After the first request, which is the first scrape, and before the others leave their garbage.
      scrapedMiB ??= (await watched(leader, () => leader.http('/metrics'), settings.scrapes)).peakMiB;
    }
    return { size, membersCount, room, scrapedMiB, costs };
  } finally {
    await leader?.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Processor time is taken apart from the blocks, because the probe's timer costs some. */
async function measureRequest(leader, request, { repeats }) {
  const first = await watched(leader, request, 2);
  const before = await leader.probe.call('processorMs');
  for (let done = 0; done < repeats; done += 1) await request(leader);
  return { ...first, processorMs: ((await leader.probe.call('processorMs')) - before) / repeats };
}

async function watched(leader, request, times) {
  await leader.probe.call('watch');
  for (let done = 0; done < times; done += 1) await request(leader);
  return leader.probe.call('watched');
}

function groupsTable(plain, grouped) {
  const plainMs = plain.costs[onGrove].processorMs;
  const rows = [onGrove, onGroup].map((request) => {
    const { processorMs } = grouped.costs[request];
    const ratio = processorMs / plainMs;
    return [
      request,
      `${grouped.room.bytes_left}`,
      figure(plainMs),
      figure(processorMs),
      `${figure(ratio)} ${verdict(ratio, { atMost: 2 })}`,
    ];
  });
  const subject = `${grouped.membersCount} members in ${groups.count} groups with ${groups.values} values each`;
  return table([subject, 'room left (bytes)', 'without groups (ms)', 'with groups (ms)', 'ratio'], rows);
}

function requestsTable(name, [small, large]) {
  const rows = Object.entries(large.costs).map(([request, { processorMs, blockMs, peakMiB }]) => {
    const smallMs = small.costs[request].processorMs;
    const growth = Math.max(1, processorMs) / Math.max(1, smallMs);
    return [
      request,
      figure(smallMs),
      figure(processorMs),
      `${figure(growth)} ${verdict(growth, { atMost: 12 })}`,
      figure(blockMs),
      figure(peakMiB),
    ];
  });
  const times = [small, large].map(({ size }) => `${size} ${name} (ms)`);
  return table(['request', ...times, 'growth', 'longest block (ms)', 'peak memory (MiB)'], rows);
}
