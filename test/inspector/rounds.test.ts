/** The pace of the pages' queries, on a clock that the test moves. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { methods } from '../../src/daemon/methods/index.ts';
import type { FeedFrame } from '../../src/inspector/contract.ts';
import { PageQueries } from '../../src/inspector/queries/page-queries.ts';
import { Rounds, type RoundsOptions } from '../../src/inspector/queries/rounds.ts';
import type { Clock, EventDelivery } from '../../src/node/ports/index.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A node whose answers take `costMs` each. */
function createNode(costMs: number) {
  const state = { reads: 0, emit: (_type: string) => {} };
  const subscribe = (_: null, deliver: (delivery: EventDelivery) => boolean) => {
    state.emit = (type) => deliver({ kind: 'event', event: { type } } as EventDelivery);
    return { close: () => {} };
  };
  const answer = async () => {
    state.reads += 1;
    await new Promise((resolve) => setTimeout(resolve, costMs));
    return { ok: true, value: {} };
  };
  const node = {
    served: { system: { events: { subscribe } } },
    methods,
    answer,
  } as unknown as RoundsOptions['node'];
  // Other code in this process may set timers too, so those of the rounds are counted apart.
  const timers = new Set<NodeJS.Timeout>();
  const clock = {
    now: Date.now,
    monotonicMs: Date.now,
    setTimeout: (run: () => void, ms: number) => {
      const timer = setTimeout(() => {
        timers.delete(timer);
        run();
      }, ms);
      timers.add(timer);
      return timer;
    },
    clearTimeout: (timer: NodeJS.Timeout) => {
      timers.delete(timer);
      clearTimeout(timer);
    },
  } as unknown as Clock;
  const rounds = new Rounds({ node, clock, processorMs: Date.now, failed: expect.unreachable as () => void });
  const open = (isFull = false) => {
    const frames: FeedFrame[] = [];
    const page = new PageQueries(rounds, {
      send: (frame) => frames.push(frame),
      isFull: () => isFull,
      now: Date.now,
      fail: () => {},
    });
    page.add(1, { method: '/grove/status' });
    return { page, frames };
  };
  return { state, open, timers };
}

it('reads a query once for all pages, seldom while nothing happens, and soon after a change', async () => {
  const { state, open, timers } = createNode(30);
  const pages = [open(), open()];
  await vi.advanceTimersByTimeAsync(60_000);
  expect(state.reads).toBe(7);
  const times = pages[0]?.frames.flatMap((frame) => ('now' in frame ? [frame.now] : [])) ?? [];
  expect(Math.max(...times.slice(1).map((now, index) => now - (times[index] ?? 0)))).toBeLessThanOrEqual(
    3_030,
  );
  state.emit('grove.payload-applied');
  await vi.advanceTimersByTimeAsync(1_000);
  expect(state.reads).toBeGreaterThan(9);
  for (const { page } of pages) page.close();
  await vi.advanceTimersByTimeAsync(30);
  expect(timers.size).toBe(0);
});

it('shows a closed link within seconds in a grove whose idle rounds are 30 s apart', async () => {
  const { state, open } = createNode(100);
  open();
  await vi.advanceTimersByTimeAsync(1_000);
  for (let link = 0; link < 100; link += 1) state.emit('grove.peer-disconnected');
  await vi.advanceTimersByTimeAsync(3_000);
  expect(state.reads).toBe(2);
});

it('tells each page how long a round took, also a page that only shares its answers', async () => {
  const { open } = createNode(15_000);
  const pages = [open(), open()];
  await vi.advanceTimersByTimeAsync(16_000);
  for (const { frames } of pages) expect(frames.at(-1)).toMatchObject({ type: 'round', took_ms: 15_000 });
});

it('confirms nothing to a page that has not read what it was sent', async () => {
  const { frames } = createNode(1).open(true);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(frames).toEqual([]);
});
