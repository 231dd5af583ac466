/** Ctrl-C before a change has reached the publisher. In a large grove, its preparation takes seconds. */
import { expect, it, vi } from 'vitest';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode } from './secret-nodes.ts';

async function expectWithdrawn(leader: OperatedNode, signal: AbortSignal): Promise<void> {
  expect(await ctl(['--data-dir', leader.dataDir, 'set', 'greeting', 'hei'], { signal })).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('withdrawn before it was published'),
  });
  expect(await leader.json('params')).toEqual([]);
}

it('a command that is interrupted before it connects sends no change', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  await expectWithdrawn(leader, AbortSignal.abort());
});

// i[verify grove.withdraw]
it('a change that is withdrawn while the leader prepares it is not published', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const interrupt = new AbortController();
  const execute = vi.spyOn(leader.served, 'execute');
  vi.spyOn(leader.system, 'prepare').mockImplementation(async () => {
    interrupt.abort();
    await expect.poll(() => execute.mock.lastCall?.[0].type).toBe('withdraw');
  });
  await expectWithdrawn(leader, interrupt.signal);
});
