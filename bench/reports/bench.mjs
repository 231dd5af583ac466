/**
 * What reports cost an idle site. Keep-alives do not depend on its apps, so only reports are counted: the site's own, and those of
 * the leader that it receives. Their sizes are those of real nodes, and their number in a day follows from each build's timers.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { fileOf, released } from '../lib/builds.mjs';
import { formGrove, startDaemon } from '../lib/daemon.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { sleep } from '../lib/time.mjs';

const dayMs = 24 * 60 * 60_000;
const settleSecondsMax = 120;
const siteApps = 30;
/** All bytes of an idle day behind NAT, as the bench `field` measures them. No site has fewer. */
const idleDayBytes = 1e6;

/** Returns a section of the report. */
export async function benchReports(log) {
  const data = [];
  for (const params of [5, 20]) {
    log(`reports: sites whose apps have ${params} params`);
    data.push({
      params,
      before: await measure(released, siteApps, params),
      now: await measure('grove', siteApps, params),
    });
  }
  const rows = data.flatMap(({ params, before, now }) =>
    Object.entries({ reportBytes: "the site's report", dayBytes: 'a day, both ways' }).map(
      ([field, what]) => {
        const ratio = now[field] / before[field];
        return [
          `${params} params an app: ${what}`,
          ...[before[field], now[field], ratio].map(figure),
          field === 'dayBytes'
            ? verdict(1 + (now[field] - before[field]) / idleDayBytes, { atMost: 1.01 })
            : '',
        ];
      },
    ),
  );
  const head = [`bytes, with ${siteApps} apps`, released, 'grove', 'ratio', 'target'];
  const notes = [
    'Attachments cross a link once when it opens, and are not counted.',
    'The target is for a whole idle day of 1 MB.',
  ];
  return { title: 'Reports of an idle site', tables: [table(head, rows)], notes, data };
}

async function measure(build, apps, params) {
  const directory = mkdtempSync(join(tmpdir(), 'grove-bench-reports-'));
  const nodes = [];
  try {
    for (const name of ['leader', 'site']) nodes.push(await startDaemon(join(directory, name), [], build));
    const [leader, site] = nodes;
    await formGrove(nodes);
    const definitions = Array.from({ length: apps }, (_, index) => definitionOf(`service-${index}`, params));
    const set = definitions.flatMap(({ follow }) =>
      Object.values(follow).map((name) => ({ name, kind: 'text', value: '1' })),
    );
    await leader.ask('/grove/params/apply', { set, unset: [] });
    for (const definition of definitions) await site.ask('/apps/apply', { text: JSON.stringify(definition) });
    const reportBytes = await settledBytes(leader, site, apps);
    const leaderBytes = await settledBytes(leader, leader, 0);
    const { relayTimes } = await import(fileOf(build, 'src/protocol/index.js'));
    return {
      reportBytes,
      dayBytes: (reportBytes * dayMs) / relayTimes.pulse + (leaderBytes * dayMs) / relayTimes.leaderPulse,
    };
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
}

function definitionOf(app, params) {
  const names = Array.from({ length: params }, (_, index) => `opt${index}`);
  return {
    app,
    params: names.map((name) => ({ name, required: true })),
    follow: Object.fromEntries(names.map((name) => [name, `${app}-${name}`])),
    confirm: { command: ['true'], for: '1s', every: '1m' },
  };
}

/** The size of the author's report on the leader, once it says that so many apps run. */
async function settledBytes(leader, author, apps) {
  const database = new Database(join(leader.directory, 'grove.db'), { readonly: true });
  try {
    const select = database.prepare('SELECT report_json FROM grove_reports WHERE fingerprint = ?').pluck();
    for (let second = 0; second < settleSecondsMax; second += 1) {
      const text = select.get(author.fingerprint);
      if (text !== undefined && JSON.parse(text).apps.followed === apps) return Buffer.byteLength(text);
      await sleep(1_000);
    }
    throw new Error(`the leader has no report with ${apps} running apps`);
  } finally {
    database.close();
  }
}
