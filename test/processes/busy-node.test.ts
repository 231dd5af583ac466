/** `seedling-ctl` and a node on the same machine that does not answer. A suspended process stands for a busy one. */
import { afterAll, expect, it } from 'vitest';
import { createPlace, ctlProgram, startChild, within } from './support.ts';

const place = createPlace();
afterAll(() => place.clear());

// i[verify local.busy]
it('waits for a node whose process exists, and advises a start only when it is gone', async () => {
  const node = await place.start('a');
  const waiting = `No answer yet: waiting for process ${node.process.pid}.`;

  node.process.kill('SIGSTOP');
  const command = startChild(ctlProgram, ['--data-dir', node.dataDir, 'ping']);
  await expect.poll(() => command.stderr).not.toEqual([]);
  node.process.kill('SIGCONT');
  expect(await within(command.exited, 'its end')).toEqual({ code: 0, signal: null });
  expect(command.stderr).toEqual([waiting]);

  node.process.kill('SIGSTOP');
  const suspended = await node.ctl('--json', 'ping');
  expect(suspended.exitCode).toBe(3);
  expect(JSON.parse(suspended.stderr).error).toMatchObject({
    code: 'unreachable',
    message: expect.stringContaining(`its process ${node.process.pid} may be busy or suspended`),
  });

  await node.stop('SIGKILL');
  const killed = await node.ctl('ping');
  expect(killed.exitCode).toBe(3);
  expect(killed.stderr).toMatch(/^error: .* is seedlingd running\?/);
});
