/**
 * `seedling-ctl` and a node on the same machine that does not answer. A suspended process stands for a busy
 * one.
 */
import { afterAll, expect, it } from 'vitest';
import { createPlace, ctlProgram, startChild, within } from './support.ts';

const place = createPlace();
afterAll(() => place.clear());

// i[verify local.busy]
it('waits for a node whose process exists, and advises a start only when it is gone', async () => {
  const node = await place.start('a');

  node.process.kill('SIGSTOP');
  const command = startChild(ctlProgram, ['--data-dir', node.dataDir, 'ping']);
  await expect.poll(() => command.stderr).not.toEqual([]);
  node.process.kill('SIGCONT');
  expect(await within(command.exited, 'its end')).toEqual({ code: 0, signal: null });
  expect(command.stderr).toEqual(['No answer yet: the node may be busy. Trying once more.']);

  node.process.kill('SIGSTOP');
  const suspended = await node.ctl('--json', 'ping');
  expect(suspended.exitCode).toBe(3);
  expect(JSON.parse(suspended.stderr).error).toMatchObject({
    code: 'unreachable',
    message: expect.stringContaining(`may be busy or suspended (lock.pid names process ${node.process.pid})`),
  });

  const late = startChild(ctlProgram, ['--data-dir', node.dataDir, 'ping']);
  await expect.poll(() => late.stderr).not.toEqual([]);
  await node.stop('SIGKILL');
  expect(await within(late.exited, 'its end')).toEqual({ code: 3, signal: null });
  expect(late.stderr.at(-1)).toContain('is seedlingd running?');

  // A node that is known to be gone gets no second try.
  expect((await node.ctl('ping')).stderr).toMatch(/^error: .* is seedlingd running\?/);
});
