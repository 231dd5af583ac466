/** When a list of watched values is first called after a start. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import {
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  restarted,
} from '../daemon/secret-nodes.ts';

const firstCall = (node: OperatedNode) => new Promise((ready) => node.watch(['host'], ready));

/**
 * Whether the node still delays a list's first call. After the start wait, that call comes in the next
 * microtask.
 */
async function waits(node: OperatedNode): Promise<boolean> {
  const called = vi.fn();
  const stop = node.watch(['host'], called);
  await Promise.resolve();
  stop();
  return called.mock.calls.length === 0;
}

async function groveWithHost(): Promise<[OperatedNode, OperatedNode]> {
  const [leader, member] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  await leader.run('set', 'host', 'db-1');
  await expectToFollow(leader, member);
  return [leader, member];
}

/** A process that ends without `close` leaves the write-ahead log of its database behind. */
async function crashed(node: OperatedNode): Promise<OperatedNode> {
  await node.close();
  writeFileSync(join(node.dataDir, 'grove.db-wal'), '');
  return operatedNode({ dataDir: node.dataDir, listen: node.listening });
}

it('gives a list the value that changed while the node was off, and one name the stored value at once', async () => {
  const [leader, member] = await groveWithHost();
  await member.close();
  await leader.run('set', 'host', 'db-2');
  const again = await restarted(member);
  const seen: unknown[] = [];
  again.watch('host', (value) => seen.push(value));
  expect(await firstCall(again)).toEqual({ host: 'db-2' });
  await expect.poll(() => seen).toEqual(['db-1', 'db-2']);
  expect(await waits(await restarted(leader))).toBe(false);
});

it('gives the stored values without a peer, also under fake timers, and when `close` follows at once', async () => {
  const [leader, member] = await groveWithHost();
  await leader.close();
  const brief = await restarted(member);
  const called = vi.fn();
  brief.watch(['host'], called);
  await brief.close();
  expect(called.mock.calls).toEqual([[{ host: 'db-1' }]]);

  vi.useFakeTimers();
  try {
    const alone = await restarted(brief);
    expect(await waits(alone)).toBe(true);
    expect(await firstCall(alone)).toEqual({ host: 'db-1' });
    expect(await waits(alone)).toBe(false);
  } finally {
    vi.useRealTimers();
  }
});

// g[verify trial.watchers]
it('reports a crash in a trial before the first call, and does not hold back a leader outside that trial', async () => {
  const [leader, member] = await groveWithHost();
  member.watch('host', () => {});
  await expect.poll(() => leader.json('params'), { timeout: 30_000 }).toMatchObject([{ followers: 1 }]);
  await leader.run('set', 'host', 'db-2', '--try-on', 'shop', '--bake', '1h');
  await expectToFollow(leader, member);
  const canary = await crashed(member);
  await firstCall(canary);
  await canary.close();
  await expect
    .poll(() => leader.request('/grove/trial'))
    .toMatchObject({ value: { trial: { setbacks: ['shop restarted after a crash'] } } });
  expect(await waits(await crashed(leader))).toBe(false);
});

// g[verify trial.watchers]
it('holds back a leader that crashed in its own trial only until that crash is counted, or has aborted the trial', async () => {
  let [leader] = (await groveOf()) as [OperatedNode];
  await leader.run('set', 'host', 'db-1');
  await firstCall(leader);
  await leader.run('set', 'host', 'db-2', '--try-on', 'office', '--bake', '1h');
  for (const count of [1, 2]) {
    leader = await crashed(leader);
    expect(await waits(leader)).toBe(true);
    const called = firstCall(leader);
    await expect
      .poll(() => leader.request('/grove/trial'))
      .toHaveProperty('value.trial.setbacks.length', count);
    expect(await waits(leader)).toBe(false);
    expect(await called).toEqual({ host: 'db-2' });
  }
  expect(await firstCall(await crashed(leader))).toEqual({ host: 'db-1' });
});
