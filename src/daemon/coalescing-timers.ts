/**
 * Timer coalescing: timers that are due at almost the same time fire together. Waking the process costs more
 * than most timers' own work, and a payload sets several timers.
 */
import type { Clock } from '../node/ports/index.ts';

type Timers = Pick<Clock, 'setTimeout' | 'clearTimeout'>;

/** Timers shorter than this are exact, because a payload or an app may wait for them. */
const coalescedFromMs = 250;
/** A coalesced timer fires at the next multiple of this time. */
const slackMs = 50;

/** The timers of one wake-up. */
interface Slot {
  readonly atMs: number;
  readonly timers: Set<Timer>;
  readonly handle: unknown;
}

class Timer {
  readonly slot: Slot;
  readonly dueMs: number;
  readonly callback: () => void;

  constructor(slot: Slot, dueMs: number, callback: () => void) {
    this.dueMs = dueMs;
    this.slot = slot;
    this.callback = callback;
  }
}

export function coalescingTimers(exact: Timers & Pick<Clock, 'monotonicMs'>): Timers {
  const slots = new Map<number, Slot>();

  function openSlot(atMs: number, delayMs: number): Slot {
    const slot: Slot = { atMs, timers: new Set(), handle: exact.setTimeout(() => fire(slot), delayMs) };
    slots.set(atMs, slot);
    return slot;
  }

  function fire(slot: Slot): void {
    slots.delete(slot.atMs);
    try {
      for (const timer of [...slot.timers].sort((left, right) => left.dueMs - right.dueMs)) {
        // An earlier callback may have cleared this timer.
        if (slot.timers.delete(timer)) timer.callback();
      }
    } finally {
      // A callback threw. The node still needs the other timers to stop in good order.
      if (slot.timers.size > 0) exact.setTimeout(() => fire(slot), 0);
    }
  }

  return {
    setTimeout: (callback, delayMs) => {
      if (delayMs < coalescedFromMs) return exact.setTimeout(callback, delayMs);
      const nowMs = exact.monotonicMs();
      const atMs = Math.ceil((nowMs + delayMs) / slackMs) * slackMs;
      const timer = new Timer(
        slots.get(atMs) ?? openSlot(atMs, Math.ceil(atMs - nowMs)),
        nowMs + delayMs,
        callback,
      );
      timer.slot.timers.add(timer);
      return timer;
    },
    clearTimeout: (handle) => {
      if (!(handle instanceof Timer)) {
        exact.clearTimeout(handle);
        return;
      }
      const { slot } = handle;
      if (!slot.timers.delete(handle) || slot.timers.size > 0) return;
      exact.clearTimeout(slot.handle);
      slots.delete(slot.atMs);
    },
  };
}
