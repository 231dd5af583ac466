/**
 * What Prometheus gets to see of a real node, and that the alerts of docs/monitoring fire in a real
 * Prometheus.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ask, type Page, pageOf } from '../inspector/http.ts';
import { createPlace, ctlProgram, type Daemon, type Place } from './support.ts';

const documents = join(import.meta.dirname, '../../docs/monitoring');
const stranger = 'ab'.repeat(32);

let place: Place;
let leader: Daemon;
let page: Page;

beforeAll(async () => {
  place = createPlace();
  leader = await place.start('leader', { argv: ['--inspect', '127.0.0.1:0'] });
  page = pageOf(leader.dataDir);
  await leader.ask('grove', 'init', '--label', 'office');
  await leader.ask('grove', 'invite', stranger, 'clinic-7');
});
afterAll(() => place.clear());

async function scrape(): Promise<string> {
  const { status, text } = await ask(page, '/metrics');
  expect(status).toBe(200);
  return text;
}

describe('a node with --metrics', () => {
  it('answers Prometheus and health checks, and has neither page nor token', async () => {
    const node = await place.start('alone', { argv: ['--metrics', '127.0.0.1:0'] });
    await node.ask('grove', 'init', '--label', 'alone');
    await node.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    const url = String(node.log().find(({ msg }) => msg === 'metrics are served')?.url);
    const figures = await (await fetch(url)).text();
    expect(figures).toContain('\ngrove_seq 2\n');
    expect(figures).toContain('\ngrove_publish_seconds_count 1\n');
    const statusOf = async (path: string) => (await fetch(new URL(path, url))).status;
    const paths = ['/healthz', '/readyz', '/', '/api/about', '/session'];
    expect(await Promise.all(paths.map(statusOf))).toEqual([200, 200, 404, 404, 404]);
    expect(existsSync(join(node.dataDir, 'inspector.token'))).toBe(false);

    const taken = place.start('second', { argv: ['--metrics', new URL(url).host] });
    await expect(taken).rejects.toThrow('name another address with --metrics');
    expect(await node.stop()).toEqual({ code: 0, signal: null });
  });
});

describe('the figures of a node', () => {
  it('keep Prometheus’ conventions, as promtool judges them', async () => {
    const { status, stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], {
      input: await scrape(),
      encoding: 'utf8',
    });
    expect({ status, said: stdout + stderr }).toEqual({ status: 0, said: '' });
  });

  it('are exactly those that the documentation lists, and alerts and dashboard use no other', async () => {
    const names = [...(await scrape()).matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name);
    const read = (name: string) => readFileSync(join(documents, name), 'utf8');
    const figures = read('README.md').split('## Figures')[1] ?? '';
    const rows = figures.split('\n').filter((line) => line.startsWith('| `'));
    const listed = rows.flatMap((row) =>
      [...(row.split('|')[1] ?? '').matchAll(/`(\w+)`/g)].map(([, name = '']) => name),
    );
    expect(listed.toSorted()).toEqual(names.toSorted());
    const used = [...`${read('alerts.yml')}${read('grafana.json')}`.matchAll(/\b(?:grove|process)_[a-z_]+/g)];
    expect(used.length).toBeGreaterThan(15);
    for (const [name] of used) expect(names).toContain(name.replace(/_bucket$/, ''));
  });

  it('tell problems by their code, and on the leader how many members stand how', async () => {
    const text = await scrape();
    expect(text).toMatch(/^grove_build_info\{version="[^"]+",node_version="[^"]+"\} 1$/m);
    expect(text).toMatch(/^grove_problem\{code="no-links"\} 1$/m);
    expect(text).toMatch(/^grove_rollout_members\{state="up-to-date"\} 1$/m);
    expect(text).toMatch(/^grove_rollout_members\{state="invited"\} 1$/m);
    expect(text).toMatch(/^grove_rollout_members\{state="behind"\} 0$/m);
    expect(text).toMatch(/^grove_rollout_lost_members 0$/m);
  });

  it('two consecutive readers get the same metrics', async () => {
    const steady = (text: string) =>
      text.split('\n').filter((line) => /^(process_start_time|grove_publish_seconds|grove_seq)/.test(line));
    const texts = [await scrape(), await scrape(), await scrape(), await scrape()] as const;
    const first = steady(texts[0]);
    expect(first).toContain('grove_publish_seconds_count 1');
    expect(first).toContain('grove_publish_seconds_bucket{le="+Inf"} 1');
    for (const text of texts) expect(steady(text)).toEqual(first);
    // This figure is renewed every 15 seconds, which may happen between two readers.
    const busy = texts.map((text) => /^grove_event_loop_busy_ratio .*/m.exec(text)?.[0]);
    expect(new Set(busy).size).toBeLessThanOrEqual(2);
  });
});

describe('a real Prometheus', () => {
  let prometheus: ChildProcess | null = null;
  let address: string;
  beforeAll(async () => {
    const rules = readFileSync(join(documents, 'alerts.yml'), 'utf8');
    // An alert waits for minutes before it fires; a test does not.
    const path = (name: string) => join(place.path, name);
    writeFileSync(path('alerts.yml'), rules.replace(/^( +for:) .*$/gm, '$1 0s'));
    writeFileSync(
      path('prometheus.yml'),
      JSON.stringify({
        global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '500ms' },
        rule_files: ['alerts.yml'],
        scrape_configs: [{ job_name: 'grove', static_configs: [{ targets: [page.host] }] }],
      }),
    );
    const started = spawn(
      'prometheus',
      [
        `--config.file=${path('prometheus.yml')}`,
        `--storage.tsdb.path=${path('tsdb')}`,
        '--web.listen-address=127.0.0.1:0',
      ],
      { stdio: ['ignore', 'ignore', 'pipe'] },
    );
    prometheus = started;
    address = await listeningAddress(started);
  });
  afterAll(async () => {
    if (prometheus === null || prometheus.exitCode !== null) return;
    const gone = new Promise((resolve) => prometheus?.once('exit', resolve));
    prometheus.kill('SIGTERM');
    await gone;
  });

  it('answers each query of the dashboard with figures of the node', async () => {
    const { panels, templating } = JSON.parse(
      readFileSync(join(documents, 'grafana.json'), 'utf8'),
    ) as Dashboard;
    const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
    expect(queries.length).toBeGreaterThan(10);
    // Grafana replaces these before it asks.
    const filled = queries.map((query) =>
      query.replaceAll('$job', 'grove').replaceAll('$__rate_interval', '1m'),
    );
    for (const query of filled) {
      expect(query).not.toContain('$');
      await expect.poll(() => countSeries(address, query), { message: query }).toBeGreaterThan(0);
    }
    const jobs = templating.list.find(({ name }) => name === 'job')?.query;
    expect(jobs).toMatchObject({ query: 'label_values(grove_build_info, job)' });
    await expect.poll(() => countSeries(address, 'count by (job) (grove_build_info)')).toBe(1);
  });

  it('names the site whose app fails and the site that is off, and so does the script for cron', async () => {
    const path = (name: string) => join(place.path, name);
    const site = await place.start('nelson');
    const { invite } = (await leader.ask('invite', site.fingerprint, 'nelson')) as { invite: string };
    await site.ask('join', invite);
    const definitions = [
      { app: 'shop', on_change: ['false'] },
      { app: 'till', confirm: { command: ['false'], every: '100ms' } },
    ];
    for (const definition of definitions) {
      writeFileSync(path('app.json'), JSON.stringify(definition));
      await site.ask('apps', 'apply', path('app.json'));
    }
    await leader.ask('restart', 'shop', '--on', 'nelson', '--accept', 'unknown-app');
    const summaries = async () =>
      (await alerts(address))
        .flatMap(({ labels, annotations }) => ('member' in labels ? [annotations.summary] : []))
        .sort();
    await expect.poll(summaries).toEqual(['shop on nelson fails', 'till on nelson is unhealthy']);

    expect([mailed(), mailed()]).toEqual(['nelson: failing shop till\n', '']);
    await site.stop();
    await expect.poll(summaries).toContain('nelson is off');
    expect(mailed()).toContain('nelson: off');
    await leader.ask('revoke', 'nelson');
    await expect.poll(summaries).toEqual([]);
    expect(mailed()).toBe('All members are well again.\n');
  });

  it('takes the alert file, and its alerts fire for a node without links, a paused or aborted trial, a hand-over and a node that is gone', async () => {
    expect(spawnSync('promtool', ['check', 'rules', join(documents, 'alerts.yml')]).status).toBe(0);
    await expect.poll(() => firing(address)).toContainEqual(['GroveNoLinks', page.host]);
    expect(await firing(address)).not.toContainEqual(['GroveTrialPaused', page.host]);
    await leader.ask('grove', 'invite', '7e'.repeat(32), 'canary');
    await leader.ask('grove', 'param', 'set', 'release', '1.6', '--try-on', 'canary', '--accept=untried');
    await leader.ask('grove', 'revoke', 'canary');
    await expect.poll(() => firing(address)).toContainEqual(['GroveTrialPaused', page.host]);
    expect(mailed()).toMatch(/^Trial \d+ is paused/);
    expect((await firing(address)).join()).not.toMatch(/GroveTrialAborted|GroveNoLeaderWatched/);
    await leader.ask('trial', 'abort');
    await expect.poll(() => firing(address)).toContainEqual(['GroveTrialAborted', page.host]);
    expect(mailed()).toMatch(/^Trial \d+ was aborted at 2.*: \w/m);

    const next = await place.start('picton');
    const { invite } = (await leader.ask('invite', next.fingerprint, 'picton')) as { invite: string };
    await next.ask('join', invite);
    await leader.ask('hand-over', 'picton', '--accept=holding,never-linked');
    await expect.poll(async () => (await firing(address)).join()).toContain('GroveNoLeaderWatched');
    expect(mailed()).toMatch(/^This script watches no leader.*\n$/);
    await leader.stop();
    await expect.poll(() => firing(address)).toContainEqual(['GroveNodeDown', page.host]);
  });
});

/** Runs the guide's script for cron on the first leader. */
function mailed(): string {
  const script = /```sh\n(#!.*?)```/s.exec(readFileSync(join(documents, 'README.md'), 'utf8'))?.[1];
  const programs = `mail() { cat; }; seedling-ctl() { '${process.execPath}' '${ctlProgram}' --data-dir '${leader.dataDir}' "$@"; }`;
  const env = { ...process.env, HOME: place.path };
  return spawnSync('bash', ['-ec', `${programs}\n${script}`], { env, encoding: 'utf8' }).stdout;
}

interface Dashboard {
  readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[];
  readonly templating: { readonly list: readonly { readonly name: string; readonly query: unknown }[] };
}

/** Throws when Prometheus refuses the query. */
async function countSeries(address: string, query: string): Promise<number> {
  const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(query)}`);
  // Until its database is open it answers 503.
  if (response.status === 503) return 0;
  const answer = (await response.json()) as {
    readonly error?: string;
    readonly data?: { readonly result: readonly unknown[] };
  };
  if (answer.data === undefined) throw new Error(`${query}: ${answer.error}`);
  return answer.data.result.length;
}

/** The address from the log line of a started server. Later log lines are ignored. */
async function listeningAddress(started: ChildProcess): Promise<string> {
  if (started.stderr === null) throw new Error('its log is not read');
  const said: string[] = [];
  const lines = createInterface({ input: started.stderr });
  return new Promise((resolve, reject) => {
    lines.on('line', (line) => {
      said.push(line);
      const [, address] = /msg="Listening on" address=(\S+)/.exec(line) ?? [];
      if (address !== undefined) resolve(address);
    });
    started.once('error', reject);
    started.once('exit', () => reject(new Error(`prometheus ended: ${said.join('\n')}`)));
  });
}

interface Alert {
  readonly state: string;
  readonly annotations: { readonly summary: string };
  readonly labels: { readonly alertname: string; readonly instance: string };
}

async function firing(address: string): Promise<readonly (readonly [name: string, instance: string])[]> {
  return (await alerts(address)).map(({ labels: { alertname, instance } }) => [alertname, instance] as const);
}

async function alerts(address: string): Promise<readonly Alert[]> {
  const response = await fetch(`http://${address}/api/v1/alerts`);
  // Until its database is open it answers 503.
  if (!response.ok) return [];
  const { data } = (await response.json()) as { readonly data: { readonly alerts: readonly Alert[] } };
  return data.alerts.filter(({ state }) => state === 'firing');
}
