/**
 * `grove-node/follow` beside a real node. test/processes/following.test.ts has the ends of whole processes.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { type Config, follow } from '../../src/library/follow/index.ts';
import { temporaryDirectory } from '../cli/ctl.ts';
import { operatedNode, restarted } from '../daemon/secret-nodes.ts';

const patiently = { timeout: 30_000 };

function socketPath() {
  const { path, remove } = temporaryDirectory();
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => {
    warnings.mockRestore();
    remove();
  });
  return { socket: join(path, 'socket'), warnings };
}

async function setUp() {
  const { socket, warnings } = socketPath();
  const options = { followSockets: [socket] };
  const node = await operatedNode(options);
  await node.run('init', '--label', 'office');
  await node.run('set', 'mode', 'one');
  /** What a wait for this change prints as its failure. */
  const refusal = async (name: string, value: string) => {
    const { exitCode, stdout, stderr } = await node.attempt('set', name, value, '--wait');
    expect(exitCode).toBe(4);
    return stdout + stderr;
  };
  return { socket, warnings, options, node, refusal, config: follow({ socket }).config };
}

/** Stops the config at the end of the test. */
async function kept<Values>(ready: Promise<Config<Values>>): Promise<Config<Values>> {
  const config = await ready;
  onTestFinished(config.stop);
  return config;
}

describe('grove-node/follow', () => {
  it('checks and types each match of a pattern, unless a more exact key has it', async () => {
    const { node, refusal, config } = await setUp();
    await node.run('set', 'flag-limit', '5');
    await node.run('set', 'flag-new', 'yes');
    const flags = await kept(
      config({ 'flag-*': z.stringbool(), 'flag-limit': z.coerce.number(), mode: z.string() }),
    );
    expect(flags.current).toEqual({ 'flag-limit': 5, 'flag-new': true, mode: 'one' });
    expectTypeOf(flags.current['flag-new']).toEqualTypeOf<boolean | undefined>();
    expectTypeOf(flags.current['flag-limit']).toEqualTypeOf<number>();
    // @ts-expect-error: no key matches this name.
    expect(flags.current.other).toBeUndefined();
    expect(await refusal('flag-dark', 'perhaps')).toContain('flag-dark: Invalid');
    await node.run('unset', 'flag-dark');
    expect(await refusal('flag-limit', ' ')).toContain('flag-limit: it is empty');
    expect(flags.current).toEqual({ 'flag-limit': 5, 'flag-new': true, mode: 'one' });
  });

  it('refuses values at `timeoutMs`, and returns to the accepted ones when the late call succeeds', async () => {
    const { refusal, config } = await setUp();
    const late = Promise.withResolvers<void>();
    const log: string[] = [];
    const apply = async ({ mode }: { mode: string }, { signal }: { signal: AbortSignal }) => {
      if (mode === 'slow') await late.promise;
      log.push(signal.aborted ? `late ${mode}` : mode);
      return () => log.push(`left ${mode}`);
    };
    const shop = await kept(config({ mode: z.string() }, apply, { timeoutMs: 200 }));
    expect(await refusal('mode', 'slow')).toContain('it did not take them within 0.2 s');
    late.resolve();
    await expect
      .poll(() => log.slice(0, 5), patiently)
      .toEqual(['one', 'late slow', 'one', 'left one', 'left slow']);
    expect(shop.current).toEqual({ mode: 'one' });
  });

  it('gets the node to allow for a `timeoutMs` above its own limit', async () => {
    const { node, config } = await setUp();
    await kept(config({ mode: z.string() }, undefined, { name: 'shop', timeoutMs: 90_000 }));
    expect(node.served.system.reporter.configs.get('shop')?.().takesSeconds).toBe(180);
  });

  it('waits for a node that is down, and is not called again for the same values after its restart', async () => {
    const { node, options, warnings, config } = await setUp();
    await node.close();
    const apply = vi.fn();
    const ready = kept(config({ mode: z.string() }, apply));
    await expect.poll(() => warnings.mock.calls.join(), patiently).toContain('it waits for the node');
    const second = await restarted(node, options);
    await ready;
    const third = await restarted(second, options);
    await third.run('set', 'motd', 'hello', '--wait');
    await third.run('set', 'mode', 'two', '--wait');
    expect(apply.mock.calls.map(([{ mode }]) => mode)).toEqual(['one', 'two']);
  });

  it('rejects a secret that is not granted, a name in use, and an aborted wait', async () => {
    const { node, config } = await setUp();
    await node.run('set', 'api-key', 'k8Zq-Vw3x', '--kind', 'password', '--for-all');
    await expect(config({ 'api-key': z.string() })).rejects.toThrow(
      'api-key is a secret that this socket does not grant',
    );
    await kept(config({ mode: z.string() }));
    await expect(config({ motd: z.string() })).rejects.toThrow('has a config named program');
    const waiting = new AbortController();
    const ready = config({ motd: z.string() }, undefined, { name: 'motd', signal: waiting.signal });
    waiting.abort();
    await expect(ready).rejects.toThrow('the wait was aborted before motd had values');
  });

  it('refuses wrong arguments before it connects', async () => {
    const { config } = follow(socketPath());
    expect(() => follow({ socket: process.env.NO_SUCH_VARIABLE as string })).toThrow(
      'follow takes { socket }',
    );
    await expect(config({ 'flag*': z.string() })).rejects.toThrow('is no name');
    await expect(config(z.object({ 'flag-*': z.string() }))).rejects.toThrow(
      'a pattern needs a plain object',
    );
    await expect(config({ mode: z.string() }, undefined, { timeoutMs: 0 })).rejects.toThrow(
      'timeoutMs is a number',
    );
  });

  it('answers for a check that hangs, shortens a long error, and says `bye` before a clean-up that hangs', async () => {
    const { socket } = socketPath();
    await using server = createServer().listen(socket);
    const never = () => new Promise<boolean>(() => {});
    const apply = ({ mode }: { mode: string }) => {
      if (mode === 'bad') throw new Error('\0'.repeat(100_000));
      return never;
    };
    const ready = follow({ socket }).config({ mode: z.string() }, apply, { healthy: never, timeoutMs: 200 });
    const [connection] = await once(server, 'connection');
    const lines = createInterface(connection)[Symbol.asyncIterator]();
    const ask = async (question: object) => {
      connection.write(`${JSON.stringify(question)}\n`);
      return (await lines.next()).value;
    };
    await lines.next();
    expect(await ask({ id: 1, values: { mode: 'one' } })).toBe('{"id":1}');
    expect(await ask({ id: 2, health: true })).toBe('{"id":2,"error":"it did not answer within 0.2 s"}');
    expect((await ask({ id: 3, values: { mode: 'bad' } }))?.length).toBeLessThan(65_536);
    await (await ready).stop();
    expect((await lines.next()).value).toBe('{"bye":true}');
    expect((await lines.next()).done).toBe(true);
  });
});
