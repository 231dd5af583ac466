/** A root helper that does not answer, behind a socket that stays open as systemd's does. */
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { appDefinitionSchema } from '../../../src/deploy/apps/index.ts';
import { createHelperClient, type HelperAnswer } from '../../../src/deploy/helper/index.ts';
import { rolloutOf } from '../../../src/deploy/operate/fleet/rollout.ts';
import { runTurns } from '../../../src/node/protocol/index.ts';
import { codesOf, groveOf, type OperatedNode, operatedNode } from '../../daemon/secret-nodes.ts';
import { ManualClock } from '../../machines/manual-clock.ts';
import { temporaryDirectory } from '../apps/fixture.ts';
import { helperPlace, ownUser } from './helper-fixture.ts';

/** A real helper with this app. While `instead` is set, it gets the new connections. */
function socketFor(app: object) {
  const place = helperPlace();
  const definition = { app: 'shop', user: ownUser, ...app };
  place.install(definition);
  const real = place.start();
  const serve = (socket: Socket) =>
    void socket.pipe(connect(real).on('error', () => socket.destroy())).pipe(socket);
  const path = join(temporaryDirectory(), 'helper.sock');
  const front = { path, serve, definition, instead: null as ((socket: Socket) => void) | null };
  const server = createServer((socket) =>
    (front.instead ?? serve)(socket.on('error', () => socket.destroy())),
  ).listen(path);
  onTestFinished(() => void server.close());
  return front;
}

function clientOf({ path }: { readonly path: string }) {
  const [clock, news] = [new ManualClock(), [] as (string | null)[]];
  const client = createHelperClient(path, { clock, changed: (silence) => news.push(silence) });
  onTestFinished(client.close);
  return { clock, news, client };
}

it('the leader, doctor and diagnose name a silent helper, and no app is blamed', async () => {
  const front = socketFor({
    confirm: { command: ['/bin/true'], every: '100ms', for: '0s', within: '2s' },
    diagnose: ['/bin/true'],
  });
  const [leader] = (await groveOf()) as [OperatedNode];
  const site = await operatedNode({ helper: front.path });
  await site.run('join', (await leader.json('invite', site.fingerprint, 'site')).invite);
  const row = () => rolloutOf(leader.served).members.find(({ label }) => label === 'site');
  const health = () => site.system.healthRecords?.recordOf('shop')?.verdict;
  await expect.poll(() => [row()?.state, health()]).toEqual(['up-to-date', 'healthy']);
  expect((await site.attempt('doctor')).stdout).toContain('the root helper answers');

  const queued: Socket[] = [];
  front.instead = (socket) => void queued.push(socket);
  await expect.poll(() => queued.length).toBe(1);
  const silent = 'root helper does not answer';
  const [doctor, diagnosis] = await Promise.all([
    site.attempt('doctor'),
    leader.attempt('diagnose', 'shop', '--on', 'site'),
  ]);
  expect(doctor.stdout).toContain(silent);
  expect(diagnosis.stderr).toContain(silent);
  await expect.poll(row).toMatchObject({
    state: 'failing',
    problems: ['helper-silent'],
    reason: expect.stringContaining(silent),
  });
  expect(codesOf(leader)).toContain('helper-silent');
  const [advice] = row()?.actions ?? [];
  expect(await leader.run(advice?.command ?? '', ...(advice?.args ?? []))).toMatch(
    /helper-silent: .*last warnings:.*root helper/s,
  );

  front.instead = null;
  for (const socket of queued) front.serve(socket);
  await expect.poll(() => row()?.state).toBe('up-to-date');
  expect(await site.run('events')).not.toContain('AppUnhealthy');
});

it('a helper whose command runs for long is not silent', async () => {
  const front = socketFor({ diagnose: ['/usr/bin/tail', '-f', '/dev/null'] });
  const { clock, news, client } = clientOf(front);
  const answers: HelperAnswer[] = [];
  const request = { id: 'long', definition: appDefinitionSchema.parse(front.definition), values: {} };
  client.perform({ method: 'diagnose', request }, (answer) => {
    answers.push(answer);
    return null;
  });
  for (let round = 0; round < 6; round += 1) {
    await expect.poll(() => client.state?.()).toBe('answering');
    clock.advance(20_000);
  }
  expect([news, answers]).toEqual([[], []]);
});

it('a helper that drops connections is silent only after ten seconds, and is found again without a call', async () => {
  const front = socketFor({});
  const { clock, news, client } = clientOf(front);
  front.instead = (socket) => void socket.destroy();
  await client.installed();
  expect(news).toEqual([]);
  front.instead = null;
  clock.advance(10_000);
  await expect.poll(() => news).toEqual([expect.stringContaining('journalctl'), null]);
});

it('a helper that answers pings and ends at each call is silent until a call succeeds', async () => {
  const front = socketFor({});
  const { client } = clientOf(front);
  front.instead = (socket) =>
    void socket.on('data', (lines) => {
      for (const { task, call } of String(lines)
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)))
        if (call === 'ping') socket.write(`${JSON.stringify({ task, answer: { type: 'pong' } })}\n`);
        else socket.end();
    });
  for (let call = 0; call < 3; call += 1) await client.installed();
  expect(client.state?.()).toBe('silent');
  front.instead = null;
  await expect.poll(client.installed).toHaveProperty('apps');
  expect(client.state?.()).toBe('answering');
});

describe('a run', () => {
  const turnOf = (turn: number) => ({ id: crypto.randomUUID(), turn, body: '', member: 'ab'.repeat(32) });
  const refusal = { ok: false, reason: expect.stringContaining('root helper does not work') };

  it('is refused without any wait when no helper listens', async () => {
    const { client } = clientOf({ path: join(temporaryDirectory(), 'none.sock') });
    const answered = vi.fn();
    client.passRun(turnOf(runTurns.challenge), answered);
    await expect.poll(() => answered.mock.calls).toEqual([[refusal]]);
  });

  it('is refused when its helper is silent, unless it has begun and can repeat its turn', async () => {
    const front = socketFor({});
    front.instead = (socket) => void socket.resume();
    const { clock, client } = clientOf(front);
    const [begun, fresh] = [vi.fn(), vi.fn()];
    client.passRun(turnOf(runTurns.order + 1), begun);
    client.passRun(turnOf(runTurns.challenge), fresh);
    clock.advance(120_000);
    await expect.poll(() => fresh.mock.calls).toEqual([[refusal]]);
    expect(begun).not.toHaveBeenCalled();
  });
});
