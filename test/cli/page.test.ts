/** `seedling-ctl page` against a real node that was started without `--inspect`. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { withHostVariables } from '../../src/cli/host-variables.ts';
import { startNode } from '../../src/daemon/index.ts';
import { feedCloseCodes } from '../../src/inspector/contract.ts';
import { loadUserKey, type OperatorRole } from '../../src/node/operator/index.ts';
import { ask, call, openFeed, signIn } from '../inspector/http.ts';
import { isLongRun } from '../long-run.ts';
import { ctl, deadlineMs } from '../processes/support.ts';
import { quickDirectory } from '../support/quick-directory.ts';
import { servePage } from './served-page.ts';

const greeting = { name: 'greeting', kind: 'text', value: 'kia ora' };
const patient = { timeout: deadlineMs };

async function startLeader(quic = true) {
  const directory = quickDirectory('page-');
  const options = { dataDir: join(directory, 'node'), listen: ['127.0.0.1:0'], quic };
  let node = await startNode(options);
  onTestFinished(async () => {
    await node.close();
    rmSync(directory, { recursive: true });
  });
  const local = ['--data-dir', options.dataDir];
  const run = async (...words: string[]) =>
    expect(await ctl([...local, ...words])).toMatchObject({ exitCode: 0 });
  await run('grove', 'init', '--label', 'office');
  const env = { HOME: directory, SEEDLING_HOST: node.listening[0], SEEDLING_FINGERPRINT: node.fingerprint };
  const giveRole = (role: OperatorRole) =>
    run('keys', 'authorise', loadUserKey(env).fingerprint, 'ana', '--role', role);
  return {
    ...{ node, local, env, run, giveRole },
    startAgain: async () => {
      node = await startNode(options);
    },
    pageAs: async (role: OperatorRole) => {
      await giveRole(role);
      const page = await servePage([], env);
      return { page, session: await signIn(page) };
    },
  };
}

describe('seedling-ctl page', () => {
  // i[verify server.caller]
  it('acts with the name and the present role of the key, and ends when the key is revoked', async () => {
    const { pageAs, giveRole, run } = await startLeader();
    const { page, session } = await pageAs('admin');
    const body = JSON.stringify({
      method: '/grove/params/set',
      params: greeting,
      actor: { kind: 'web', id: 'ben', display: 'ben' },
    });
    await ask(page, '/api/request', { headers: { ...session, 'content-type': 'application/json' }, body });
    expect(await call(page, session, '/grove/history', { limit: 1 })).toMatchObject({
      result: [{ seq: 2, actor: { display: 'ana' } }],
    });

    const earlier = await openFeed(page, session);
    await earlier.frame(({ type }) => type === 'hello');
    await giveRole('read');
    earlier.say({ type: 'query', id: 1, method: '/server/caller' });
    await earlier.closed;
    expect(earlier.frames).toHaveLength(1);
    const feed = await openFeed(page, session);
    feed.say({ type: 'query', id: 1, method: '/server/caller' });
    expect(await feed.frame(({ type }) => type === 'answer')).toMatchObject({
      patch: { is: { result: { role: 'read' } } },
    });
    const about = JSON.parse((await ask(page, '/api/about', { headers: session })).text);
    expect(about).toMatchObject({ read_only: true, methods: expect.arrayContaining(['/grove/history']) });
    expect(about.methods).not.toContain('/grove/params/set');
    expect(await call(page, session, '/grove/params/set', greeting)).toMatchObject({
      error: { code: 'unauthorized' },
    });

    await run('keys', 'revoke', 'ana');
    expect(await page.exited).toBe(3);
  });

  it('needs its own token, and refuses other sites, a taken port and an unknown key', async () => {
    const { pageAs, env } = await startLeader();
    await expect(servePage([], env)).rejects.toThrow(/exit code 3.*keys authorise/s);
    const { page, session } = await pageAs('admin');
    const status = async (headers = {}) => (await ask(page, '/api/about', { headers })).status;
    expect(await status()).toBe(401);
    expect(await status(await signIn(await servePage([], env)))).toBe(401);
    expect(await status({ ...session, origin: 'http://other.example' })).toBe(403);
    expect(await status({ ...session, host: 'other.example' })).toBe(403);
    await expect(openFeed(page, {})).rejects.toThrow('HTTP 401');
    await expect(servePage(['--port', new URL(page.origin).port], env)).rejects.toThrow(
      /exit code 2.*--port/s,
    );
  });

  it('shows the last publish and the next one, and leaves no observer in the node', async () => {
    const { node, pageAs, run } = await startLeader();
    const { system } = node.system.supervisor;
    const { inspect } = system;
    const stops: unknown[] = [];
    vi.spyOn(system, 'inspect').mockImplementation((observer) => {
      const subscription = inspect(observer);
      stops.push(vi.spyOn(subscription, 'unsubscribe'));
      return subscription;
    });
    const { page, session } = await pageAs('read');
    await run('set', 'greeting', 'kia ora');
    const feed = await openFeed(page, session);
    feed.say({ type: 'subscribe', channel: 'machines' });
    const { past } = await feed.frame((frame) => frame.type === 'actors');
    expect(past?.records).toContainEqual(
      expect.objectContaining({ from: null, event: expect.objectContaining({ type: 'publish' }) }),
    );
    await run('set', 'greeting', 'mōrena');
    await feed.frame(
      (frame) => frame.type === 'records' && JSON.stringify(frame).includes('payload.verified'),
    );
    expect(await page.stop()).toBe(0);
    expect(stops).not.toEqual([]);
    for (const stop of stops) await vi.waitFor(() => expect(stop).toHaveBeenCalled(), patient);
  });

  it.each([
    ['QUIC', true],
    ['TCP', false],
  ])('carries a large answer over %s, and frees the feed of each closed page', async (_carrier, quic) => {
    const { page, session } = await (await startLeader(quic)).pageAs('publish');
    const value = 'ā'.repeat(20_000);
    await call(page, session, '/grove/params/set', { ...greeting, value });
    for (let count = 0; count < (isLongRun ? 34 : 2); count += 1) {
      const feed = await openFeed(page, session);
      feed.say({ type: 'query', id: 1, method: '/grove/values' });
      expect(JSON.stringify(await feed.frame(({ type }) => type === 'answer'))).toContain(value);
      feed.close();
      await feed.closed;
    }
  });

  it('keeps its address and its session over a restart of the node', async () => {
    const { node, local, startAgain } = await startLeader();
    const page = await servePage(local);
    const session = await signIn(page);
    const feed = await openFeed(page, session);
    await feed.frame(({ type }) => type === 'hello');
    await node.close();
    expect(await feed.closed).toBe(feedCloseCodes.goingAway);
    expect(await call(page, session, '/server/ping')).toMatchObject({ error: { code: 'unreachable' } });
    await startAgain();
    await expect.poll(() => call(page, session, '/server/ping'), patient).toEqual({ result: {} });
    await (await openFeed(page, session)).frame(({ type }) => type === 'hello');
  });
});

// i[verify hosts.variables]
it.each([
  [{}, { host: 'a:1', fingerprint: 'aa' }],
  [{ host: 'a:1' }, { host: 'a:1', fingerprint: 'aa' }],
  [{ fingerprint: 'bb' }, { host: 'a:1', fingerprint: 'bb' }],
  [{ host: 'b:1' }, { host: 'b:1' }],
  [{ dataDir: 'here' }, { dataDir: 'here' }],
])('the variables for a host complete the flags %j to %j', (flags, options) => {
  expect(withHostVariables(flags, { SEEDLING_HOST: 'a:1\r', SEEDLING_FINGERPRINT: 'aa' })).toEqual(options);
});
