/**
 * The line that a health check prints after `status: `. The members are real nodes, whose time passes when a
 * test says so.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { noticesOf } from '../../actors/notice-board.ts';
import { appDefinitionSchema } from '../../src/deploy/apps/index.ts';
import { chunksOf } from '../../src/node/protocol/index.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import type { TestNode } from '../actors/test-grove.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;

let node: OperatorNode;
let nelson: TestNode;

const run = async (words: string) => (await ctl(['--data-dir', node.directory, ...words.split(' ')])).stdout;
const shown = async (label = 'nelson') =>
  JSON.parse(await run(`--json members ${label}`)).apps.find(({ app }: { app: string }) => app === 'backup');
const ageMs = async () => node.own.clock.now() - Date.parse((await shown()).status_as_of);

async function install(member: TestNode, fields: object = {}, app = 'backup'): Promise<void> {
  const confirm = { command: ['check'], for: '1s', every: '1m' };
  const definition = appDefinitionSchema.parse({ app, tell_leader: true, confirm, ...fields });
  expect(await member.askApp(app, { what: 'apply', definition })).toMatchObject({ ok: true });
  node.grove.advance(10_000);
}

function print(member: TestNode, output: string | (() => string), exitCode = 0): void {
  member.hooks.manner = () => ({ exitCode, output: typeof output === 'string' ? output : output() });
}

function reportOf(author: TestNode, holder = node.own) {
  const known = noticesOf(holder.system.supervisor.system).reports?.known.get(author.fingerprint);
  if (known === undefined) throw new Error('there is no report');
  return known.report;
}

beforeEach(async () => {
  node = await startNode();
  await run('init --label office');
  nelson = await node.addMember('nelson');
  print(nelson, 'patient 7\nstatus: first\nstatus: last good 9 Jan, 38 MB\r\n status: indented\n');
  await install(nelson);
});
afterEach(() => node.stop());

// g[verify report.status]
it('the leader shows the last status line and no other output, and keeps it while the site is off', async () => {
  for (const words of ['apps fleet backup', 'members nelson']) {
    expect(await run(words)).toMatch(/STATUS +AS OF\n.* last good 9 Jan, 38 MB +\S.* ago/);
    expect(await run(`--json ${words}`)).not.toMatch(/patient|first|indented/);
  }
  await nelson.stop();
  node.grove.advance(3 * hourMs);
  expect(await shown()).toMatchObject({ state: 'not-heard', status: 'last good 9 Jan, 38 MB' });
  expect(await ageMs()).toBeGreaterThanOrEqual(3 * hourMs);
});

// g[verify report.status]
it("no key that only reads sees a line, and the leader's own line reaches no member", async () => {
  print(node.own, 'status: last good today\n');
  await install(node.own);
  node.grove.advance(10 * minuteMs);
  expect(await shown('office')).toMatchObject({ status: 'last good today' });
  expect(reportOf(node.own, nelson)).not.toHaveProperty('attached');
  expect(JSON.stringify([reportOf(nelson), chunksOf(reportOf(nelson)), node.own.events])).not.toContain(
    'last good',
  );

  const key = createEphemeralIdentity();
  await run(`keys authorise ${key.fingerprint} viewer --role read`);
  const reader = await node.connect(key);
  for (const answer of [
    await reader.request('/grove/apps', {}),
    await reader.request('/grove/members/show', { member: 'nelson' }),
    await reader.request('/grove/members/show', { member: 'office' }),
    await reader.request('/apps/show', { app: 'backup' }),
  ]) {
    expect(JSON.stringify(answer)).toContain('backup');
    expect(JSON.stringify(answer)).not.toMatch(/last good|status_as_of/);
  }
});

it('a line is harmless text of 120 characters, without a piece of the secret of another app', async () => {
  await run('set password KERERU-TOTARA-KOWHAI --kind password');
  await install(nelson, { params: [{ name: 'word', secret: true }], follow: { word: 'password' } }, 'shop');
  print(nelson, `status: \u001b[2J${'я'.repeat(100)}KERERU-TOTARA-KOWHAI${'😀'.repeat(50)}\n`);
  node.grove.advance(hourMs + minuteMs);
  const { status } = await shown();
  expect(status).toMatch(/^\\u\{1b\}\[2Jя{100}[^A-Z]*…$/u);
  expect([...status]).toHaveLength(120);
});

it('a line ends when the check no longer prints one, and without tell_leader', async () => {
  await install(nelson, { tell_leader: false });
  node.grove.advance(2 * minuteMs);
  expect(await shown()).not.toHaveProperty('status');
  await install(nelson);
  node.grove.advance(hourMs);
  expect(await shown()).toHaveProperty('status');
  print(nelson, 'all is well\n');
  node.grove.advance(hourMs + minuteMs);
  expect(await run('apps fleet backup')).not.toContain('STATUS');
});

it('the line of the last passed check stays while checks fail, and ages although the site reports', async () => {
  print(nelson, 'status: broken\n', 1);
  node.grove.advance(3 * hourMs - 5 * minuteMs);
  expect(await shown()).toMatchObject({ state: 'unhealthy', status: 'last good 9 Jan, 38 MB' });
  expect((await ageMs()) / minuteMs).toBeCloseTo(175, -0.5);
});

// g[verify report.status-paced]
it('a changed line is reported at once, but lines cause only one report an hour, and an unchanged one keeps its seal', async () => {
  const reportsWithin = (ms: number) => {
    const reports = new Set([reportOf(nelson)]);
    for (let passed = 0; passed < ms; passed += 30_000) {
      node.grove.advance(30_000);
      reports.add(reportOf(nelson));
    }
    return [...reports].slice(1);
  };
  const quiet = reportsWithin(3 * hourMs);
  expect(quiet).toHaveLength(3);
  expect(new Set(quiet.flatMap((report) => Object.keys(chunksOf(report)))).size).toBe(1);

  let checks = 0;
  print(nelson, () => `status: check ${++checks}\n`);
  node.grove.advance(minuteMs);
  expect(await shown()).toMatchObject({ status: 'check 1' });
  expect(reportsWithin(3 * hourMs - minuteMs)).toHaveLength(3 + 2);
  nelson.system.reportFacts();
  expect(reportsWithin(30_000)).toEqual([]);
});

it('a new leader shows no line of a site that is off, and that of any other site at once', async () => {
  const [standby, westport] = [await node.addMember('standby'), await node.addMember('westport')];
  print(westport, 'status: still here\n');
  await install(westport);
  await nelson.stop();
  await node.own.change({ kind: 'hand-over', fp: standby.fingerprint }, { force: true });
  node.grove.advance(minuteMs);
  const linesOf = (site: TestNode) =>
    standby.system.reporter.statusLines.of(site.fingerprint, reportOf(site, standby));
  expect([linesOf(nelson), linesOf(westport)]).toEqual([[], [{ app: 'backup', text: 'still here' }]]);
});

it('a leader that restarts still has the line of a site that is off', async () => {
  const directory = node.grove.directory();
  const next = node.grove.node(7, { directory });
  await run(`invite ${next.fingerprint} next`);
  await next.join(node.own);
  node.grove.advance(minuteMs);
  await node.own.change({ kind: 'hand-over', fp: next.fingerprint }, { force: true });
  node.grove.advance(minuteMs);
  await nelson.stop();
  await node.own.stop();
  node.grove.advance(10_000);
  await next.stop();
  const again = node.grove.node(7, { directory });
  node.grove.advance(10_000);
  expect(again.system.reporter.statusLines.of(nelson.fingerprint, reportOf(nelson, again))).toMatchObject([
    { app: 'backup', text: 'last good 9 Jan, 38 MB' },
  ]);
});

it('a site whose lists of apps are attachments too reports a line for each app', async () => {
  print(nelson, `status: ${'x'.repeat(120)}\n`);
  for (let count = 1; count < 40; count += 1) await install(nelson, {}, `app-with-a-long-name-${count}`);
  node.grove.advance(hourMs);
  expect(reportOf(nelson)).toHaveProperty('attached.states');
  expect((await run('members nelson')).match(/x{120}/g)).toHaveLength(40);
});
