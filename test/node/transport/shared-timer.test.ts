/** The timer that connections share until their packets are acknowledged. */
import { expect, it, vi } from 'vitest';
import { SharedTimer } from '../../../src/node/transport/shared-timer.ts';

function sharedTimer() {
  const running = new Set<() => void>();
  const timer = new SharedTimer(
    {
      monotonicMs: () => 0,
      setTimeout: (fire) => {
        running.add(fire);
        return fire;
      },
      clearTimeout: (handle) => void running.delete(handle as () => void),
    },
    25,
  );
  return { timer, running };
}

it('one timer calls each waiting callback once, and no withdrawn callback', () => {
  const { timer, running } = sharedTimer();
  const [repeated, withdrawn] = [vi.fn(), vi.fn()];
  for (const callback of [withdrawn, repeated, repeated]) timer.add(callback);
  timer.withdraw(withdrawn);
  expect(running.size).toBe(1);
  for (const fire of running) fire();
  expect(repeated).toHaveBeenCalledOnce();
  expect(withdrawn).not.toHaveBeenCalled();
});

it('the timer stops when the last callback is withdrawn, and starts again with the next callback', () => {
  const { timer, running } = sharedTimer();
  const callback = vi.fn();
  timer.add(callback);
  timer.withdraw(callback);
  expect(running.size).toBe(0);
  timer.add(callback);
  expect(running.size).toBe(1);
});
