/** The daemon's timers share wake-ups, and keep the promises of the clock port. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { coalescingTimers } from '../../src/daemon/coalescing-timers.ts';
import { systemClock } from '../../src/daemon/system-ports.ts';
import { ManualClock } from '../machines/manual-clock.ts';

function open() {
  const clock = new ManualClock();
  const timers = coalescingTimers(Object.assign(clock, { monotonicMs: () => clock.now() }));
  const fired: string[] = [];
  const set = (delayMs: number) =>
    timers.setTimeout(() => fired.push(`${delayMs} at ${clock.now()}`), delayMs);
  return { clock, timers, fired, set };
}

it('long timers fire together in the order of their deadlines and never early, and short ones are exact', () => {
  const { clock, fired, set } = open();
  for (const delayMs of [1_001, 990, 951, 18]) set(delayMs);
  expect(clock.advance(2_000)).toBe(3);
  expect(fired).toEqual(['18 at 18', '951 at 1000', '990 at 1000', '1001 at 1050']);
});

it('cleared timers leave nothing that keeps the process alive, and their time can be used again', () => {
  const { clock, timers, fired, set } = open();
  for (const handle of [set(990), set(991), set(5), null]) timers.clearTimeout(handle);
  expect(clock.pending).toBe(0);
  set(992);
  clock.advance(1_000);
  expect(fired).toEqual(['992 at 1000']);
});

it('a timer that another one of its wake-up clears does not fire', () => {
  const { clock, timers, fired, set } = open();
  const later = set(990);
  timers.setTimeout(() => timers.clearTimeout(later), 980);
  clock.advance(1_000);
  expect(fired).toEqual([]);
});

it('the error of one timer is thrown, and the others still fire', () => {
  const { clock, timers, fired, set } = open();
  set(990);
  timers.setTimeout(() => {
    throw new Error('broken');
  }, 980);
  expect(() => clock.advance(1_000)).toThrow('broken');
  clock.advance(1);
  expect(fired).toEqual(['990 at 1000']);
});

it("a timer of a program's fake clock does not wait for a real one that is due at the same time", () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const real = systemClock.setTimeout(() => {}, 60_000);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => {
    vi.useRealTimers();
    now.mockRestore();
    systemClock.clearTimeout(real);
  });
  const fire = vi.fn();
  systemClock.setTimeout(fire, 60_000);
  vi.advanceTimersByTime(60_000);
  expect(fire).toHaveBeenCalledOnce();
});
