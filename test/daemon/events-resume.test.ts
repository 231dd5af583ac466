/** `events --follow` over the restart of a real node in this process. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { startNode } from '../../src/daemon/node.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';

it('events --follow misses no event of a restart, although it had printed none', async () => {
  const { path: dataDir, remove } = temporaryDirectory();
  const start = () => startNode({ dataDir, listen: ['127.0.0.1:0'] });
  const run = (...words: readonly string[]) => ctl(['--data-dir', dataDir, '--json', ...words]);
  let node = await start();
  const interrupt = new AbortController();
  onTestFinished(async () => {
    interrupt.abort();
    await node.close();
    remove();
  });
  await run('grove', 'init', '--label', 'office');
  const subscribe = vi.spyOn(node.system.events, 'subscribe');
  let printed = '';
  const reader = ctl(['--data-dir', dataDir, '--json', 'events', '--follow'], {
    signal: interrupt.signal,
    onStdout: (text) => {
      printed = text;
    },
  });
  await expect.poll(() => subscribe.mock.calls.length).toBe(1);
  // One more exchange, so that the reader has had the answer to its subscription.
  await run('status');
  expect(printed).toBe('');
  await node.close();
  node = await start();
  await run('grove', 'param', 'set', 'greeting', 'one', '--accept=holding');
  await expect.poll(() => printed).toContain('"seq":2');
  expect(printed).not.toContain('"seq":1');
  interrupt.abort();
  expect((await reader).exitCode).toBe(0);
});
