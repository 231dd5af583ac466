/** A leader that asks a site for a diagnosis through a hub. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { diagnoseMember } from '../../../../src/deploy/operate/fleet/diagnose.ts';
import {
  type DiagnosisMessage,
  openDiagnosis,
  parseMessage,
  sealDiagnosis,
  signDiagnosis,
  utf8Bytes,
} from '../../../../src/node/protocol/index.ts';
import { TestGrove, type TestNode, until } from '../../../actors/test-grove.ts';
import { appOf, create } from './app-fixture.ts';

const output = 'disk full of takahe';

let grove: TestGrove;
let leader: TestNode;
let hub: TestNode;
let site: TestNode;
/** What the hub has passed on. */
let passed: DiagnosisMessage[];

beforeEach(async () => {
  grove = new TestGrove();
  [leader, hub, site] = (await grove.formed(3)) as [TestNode, TestNode, TestNode];
  await create(
    site,
    appOf('web', { diagnose: { command: ['look'], timeout_ms: 600_000, working_directory: null } }),
  );
  grove.network.cut(leader.transport, site.transport);
  grove.advance(60_000);
  site.hooks.manner = () => ({ output, ms: 2_000 });
  passed = [];
  hub.transport.onSend = (line) => {
    const read = parseMessage(line);
    if (read.ok && read.value.type === 'diagnosis') passed.push(read.value);
  };
});
afterEach(() => grove.close());

const ask = (app = 'web') =>
  diagnoseMember({ ...leader, ownFingerprint: leader.fingerprint }, site.fingerprint, app);
const diagnose = (app?: string) => until(grove, ask(app));
const pass = (ms: number) => until(grove, new Promise((resolve) => leader.clock.setTimeout(resolve, ms)));
const runsCount = () => site.hooks.runs.filter(({ command }) => command[0] === 'look').length;
const refused = (cause: string) => ({ reason: { details: { cause } } });

function sendFromHub(to: TestNode, message: object): void {
  for (const link of hub.transport.links)
    if (link.fingerprint === to.fingerprint) link.send(utf8Bytes(JSON.stringify(message)));
  grove.advance(100);
}

// g[verify diagnose.route] g[verify diagnose.sealed]
it('the output crosses the hub once, encrypted, and appears in no event or store', async () => {
  const seen: unknown[] = [];
  for (const { system } of [leader, hub, site])
    system.supervisor.system.inspect((step) => step.type === '@xstate.event' && seen.push(step.event));
  expect(await diagnose()).toEqual({
    ok: true,
    value: { output, is_cut: false, exit_code: 0, failure: null },
  });
  grove.advance(120_000);
  expect(passed.map(({ step }) => step)).toEqual(['open', 'challenge', 'run', 'answer']);
  expect(openDiagnosis(passed[3] as DiagnosisMessage, hub.signer)).toBeNull();
  expect(JSON.stringify(seen)).toContain('diagnose.ended');
  expect(JSON.stringify(seen)).not.toContain('takahe');
  for (const { store } of [leader, hub, site])
    expect(Buffer.from(store.image()).includes('takahe')).toBe(false);
});

// g[verify diagnose.exchange]
it('a replayed request runs nothing, and neither does one that the hub signs', async () => {
  await diagnose();
  const [open, , run] = passed as [DiagnosisMessage, DiagnosisMessage, DiagnosisMessage];
  const challenges: string[] = [];
  site.transport.onSend = (line) => {
    const read = parseMessage(line);
    if (read.ok && read.value.type === 'diagnosis') challenges.push(read.value.body);
  };
  for (const message of [run, open, run]) sendFromHub(site, message);
  const [body = ''] = challenges;
  sendFromHub(site, { ...run, body });
  sendFromHub(site, signDiagnosis(run, 'run', body, hub.signer));
  sendFromHub(site, signDiagnosis({ ...open, route: open.route.slice(1) }, 'open', '', hub.signer));
  expect([runsCount(), challenges.length]).toEqual([1, 1]);
});

it('a request that is repeated while its command runs, and an answer that the hub makes, are ignored', async () => {
  const answer = ask();
  await pass(500);
  const run = passed[2] as DiagnosisMessage;
  sendFromHub(site, run);
  const sealed = sealDiagnosis({ ok: false, reason: 'no-app' }, run, new Uint8Array(32).fill(7));
  sendFromHub(leader, signDiagnosis(run, 'answer', sealed, hub.signer));
  expect(await until(grove, answer)).toMatchObject({ value: { output } });
});

// g[verify message.diagnosis]
it('the longest output fits a line, and a message with a wrong field is refused', async () => {
  site.hooks.manner = () => ({ output: '\u0001'.repeat(20_000) });
  expect(await diagnose()).toMatchObject({ value: { output: '\u0001'.repeat(16_384), is_cut: true } });
  const wrong = [
    { id: '../x' },
    { app: 'a b' },
    { route: [hub.fingerprint, hub.fingerprint] },
    { route: [1] },
    { body: 'x'.repeat(65) },
    { key: '0'.repeat(64) },
    { signature: '' },
  ];
  for (const field of wrong)
    expect(parseMessage(utf8Bytes(JSON.stringify({ ...passed[0], ...field })))).toMatchObject({ ok: false });
});

// g[verify diagnose.rate]
it('a member runs one diagnosis of an app at a time and six in a minute, and logs each', async () => {
  expect(await until(grove, Promise.all([ask(), ask()]))).toMatchObject([{ ok: true }, refused('running')]);
  for (let count = 1; count < 6; count += 1) await diagnose();
  expect([await diagnose(), runsCount()]).toMatchObject([refused('too-often'), 6]);
  expect(site.warnings.filter((line) => line.includes('diagnose'))).toHaveLength(6);
  grove.advance(60_000);
  expect(await diagnose()).toMatchObject({ ok: true });
});

// g[verify diagnose.command]
it('the command runs beside a change that hangs, and for a minute at most', async () => {
  site.hooks.manner = ({ command }) => (command[0] === 'look' ? { output } : { ms: 900_000 });
  await site.askApp('web', { what: 'run' });
  grove.advance(100);
  expect(await diagnose()).toMatchObject({ value: { output } });
  expect(site.hooks.runs.at(-2)?.state).toBe('running');
  site.hooks.manner = () => ({ ms: 900_000 });
  const answer = ask();
  await pass(30_000);
  expect(await until(grove, answer)).toMatchObject({
    value: { failure: expect.stringContaining('longer than 60 s') },
  });
});

it('a request fails when the member crashes during the command, and a later request says that the member is off', async () => {
  expect(await diagnose('shop')).toMatchObject(refused('no-app'));
  const answer = ask();
  await pass(500);
  await site.crash();
  expect(await diagnose()).toMatchObject(refused('silent'));
  grove.advance(80_000);
  expect(await answer).toMatchObject(refused('lost'));
  expect(await ask()).toMatchObject({ reason: { message: expect.stringContaining('node-3 is off since') } });
});

it('a leader that stops answers the waiting request', async () => {
  const answer = ask();
  await pass(500);
  await leader.stop();
  expect(await answer).toMatchObject(refused('busy'));
});
