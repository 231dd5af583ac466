/** The event log on a real store, with a clock that can be set back. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { unsupervisedInbox } from '../../../actors/inbox.ts';
import { createEventLog, type EventLog } from '../../../actors/operators/event-log.ts';
import { type DeployNodeStore, openDeployStore } from '../../../src/deploy/store/index.ts';
import type { EventDelivery, GroveStore } from '../../../src/node/ports/index.ts';
import { StoreError } from '../../../src/node/store/store-error.ts';
import { ManualClock } from '../../machines/manual-clock.ts';
import { withDatabase } from '../../support/migrated-database.ts';

let directory: string;
let store: DeployNodeStore;
let clock: ManualClock;
let wallMs: number;
let full: boolean;
let writes: number;
let warnings: string[];
let unreadable: boolean;
let log: EventLog;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'grove-events-'));
  clock = new ManualClock();
  [wallMs, full, unreadable, writes, warnings] = [Date.UTC(2026, 4, 7), false, false, 0, []];
  store = openDeployStore({ directory: withDatabase(directory) });
  log = openLog();
});
afterEach(() => {
  store.close();
  rmSync(directory, { recursive: true });
});

function openLog(): EventLog {
  const sometimes: GroveStore = {
    ...store,
    eventsSince: (since, limit) => {
      if (unreadable) throw new StoreError('io', 'the disk does not answer');
      return store.eventsSince(since, limit);
    },
    appendEvents: (events) => {
      writes += 1;
      if (full) throw new StoreError('disk_full', 'the disk is full');
      store.appendEvents(events);
    },
  };
  return createEventLog({
    store: sometimes,
    inbox: unsupervisedInbox(),
    clock: {
      setTimeout: (callback, delayMs) => clock.setTimeout(callback, delayMs),
      clearTimeout: (handle) => clock.clearTimeout(handle),
      now: () => wallMs + clock.now(),
      monotonicMs: () => clock.now(),
    },
    log: { warn: (message) => warnings.push(message) },
  });
}

/** Appends events numbered `from` to `to`; returns their ids. */
function append(from: number, to = from): string[] {
  const numbers = Array.from({ length: to - from + 1 }, (_, index) => from + index);
  return numbers.map((seq) => log.append({ type: 'grove.leader-state-recovered', seq }).id);
}

/**
 * A reader that takes `appetite` deliveries at a time; notes numbers, gaps and the word that it is up to
 * date.
 */
function read(since: string | null, appetite = Number.POSITIVE_INFINITY) {
  const notes: (number | string)[] = [];
  let hungry = appetite;
  const subscription = log.subscribe(since, (delivery: EventDelivery) => {
    notes.push(
      delivery.kind === 'event'
        ? Number(delivery.event.data.seq)
        : delivery.kind === 'gap'
          ? 'gap'
          : 'up to date',
    );
    hungry -= 1;
    return hungry > 0;
  });
  const pull = (more: number) => {
    hungry = more;
    subscription.pull();
  };
  return { notes, pull, close: () => subscription.close() };
}

describe('the ids of events', () => {
  it('ascend within a millisecond, when the clock is set back, and over a restart', () => {
    const ids = append(1, 3);
    wallMs -= 3_600_000;
    ids.push(...append(4, 5));
    log.close();
    wallMs -= 86_400_000;
    log = openLog();
    ids.push(...append(6, 7));
    expect(ids).toEqual([...new Set(ids)].sort());
    expect(ids).toHaveLength(7);
    log.flush();
    expect(store.eventsSince(null, 100).map(({ id }) => id)).toEqual(ids);
  });
});

it('writes events together 50 ms after the first, so that a killed process loses no older event', () => {
  append(1);
  clock.advance(40);
  append(2);
  clock.advance(10);
  expect([writes, store.eventsSince(null, 10).map(({ data }) => data.seq)]).toEqual([1, [1, 2]]);
});

describe('a reader', () => {
  it('a subscriber receives the events that follow its last known event, stored or unwritten, and then new events', () => {
    const [first = ''] = append(1, 2);
    log.flush();
    append(3);
    const { notes } = read(first);
    append(4);
    expect(notes).toEqual([2, 3, 'up to date', 4]);
    expect(read('').notes).toEqual([1, 2, 3, 4, 'up to date']);
    expect(read(null).notes).toEqual(['up to date']);
  });

  it('gets the events that it causes after it has returned, and all readers get one order', () => {
    const notes: string[] = [];
    log.subscribe(null, (delivery) => {
      if (delivery.kind !== 'event') return true;
      const seq = Number(delivery.event.data.seq);
      if (seq < 3) append(seq + 1);
      notes.push(`returns from ${seq}`);
      return true;
    });
    const other = read(null);
    append(1);
    expect(notes).toEqual(['returns from 1', 'returns from 2', 'returns from 3']);
    expect(other.notes).toEqual(['up to date', 1, 2, 3]);
  });

  it('gets the next events after it has thrown, and its errors are thrown from timers', () => {
    append(1);
    const seen: number[] = [];
    log.subscribe('', (delivery) => {
      if (delivery.kind !== 'event') return true;
      const seq = Number(delivery.event.data.seq);
      seen.push(seq);
      if (seq === 2) append(3);
      if (seq < 3) throw new Error(`a mistake at ${seq}`);
      return true;
    });
    append(2);
    expect(seen).toEqual([1, 2, 3]);
    expect(() => clock.advance(1)).toThrow('a mistake at 1');
    expect(() => clock.advance(1)).toThrow('a mistake at 2');
  });

  it('resumes over a restart', () => {
    const [, second = ''] = append(1, 3);
    log.close();
    log = openLog();
    append(4);
    expect(read(second).notes).toEqual([3, 4, 'up to date']);
  });

  it('a slow subscriber receives every event at its own speed', () => {
    const { notes, pull } = read('', 2);
    append(1, 600);
    expect(notes).toEqual(['up to date', 1]);
    log.flush();
    pull(300);
    expect(notes.length).toBe(302);
    pull(1_000);
    append(601);
    expect(notes).toEqual(['up to date', ...Array.from({ length: 601 }, (_, index) => index + 1)]);
  });

  it('a subscriber that returns too late is told which events it missed', () => {
    const [first = ''] = append(1);
    append(2, 10_100);
    log.flush();
    const { notes } = read(first);
    expect([notes[0], notes[1], notes.at(-2), notes.at(-1)]).toEqual(['gap', 101, 10_100, 'up to date']);
  });

  it('a subscriber that reads too slowly is told which events it missed', () => {
    const { notes, pull } = read('', 2);
    append(1, 2);
    append(3, 10_100);
    log.flush();
    pull(1_000_000);
    expect(notes.slice(0, 4)).toEqual(['up to date', 1, 'gap', 101]);
    expect(notes.at(-1)).toBe(10_100);
  });

  it('a closed subscription receives nothing, even when it closes during a delivery', () => {
    append(1, 5);
    const heard: string[] = [];
    const subscription = log.subscribe(null, ({ kind }) => {
      heard.push(kind);
      if (heard.length === 3) subscription.close();
      return true;
    });
    append(6, 9);
    expect(heard).toEqual(['caught-up', 'event', 'event']);
  });
});

describe('a log that cannot be read', () => {
  // i[verify events.unreadable]
  it('leaves a gap for those who are behind, warns once, and serves who follows', () => {
    append(1, 300);
    log.flush();
    const follower = read(null);
    const slow = read('', 3);
    unreadable = true;
    slow.pull(1_000);
    append(301, 302);
    expect(slow.notes).toEqual([1, 2, 3, 'gap', 'up to date', 301, 302]);
    expect(read('').notes).toEqual(['gap', 'up to date']);
    expect([warnings, log.unreadable]).toEqual([['events could not be read'], 'the disk does not answer']);
    unreadable = false;
    expect(read('').notes).toHaveLength(303);
    expect([follower.notes, log.unreadable]).toEqual([['up to date', 301, 302], null]);
  });
});

describe('a log that cannot be written', () => {
  it('keeps events, tries again without haste, warns once, and delivers meanwhile', () => {
    const { notes } = read('');
    full = true;
    append(1, 3);
    clock.advance(3_600_000);
    expect(writes).toBeLessThan(400);
    expect(warnings).toEqual(['events could not be written']);
    expect(notes).toEqual(['up to date', 1, 2, 3]);
    full = false;
    clock.advance(11_000);
    expect(store.eventsSince(null, 10).map(({ data }) => data.seq)).toEqual([1, 2, 3]);
    full = true;
    append(4);
    clock.advance(60_000);
    expect(warnings).toHaveLength(2);
  });

  it('drops the oldest of more than a thousand unwritten events and reports the gap to subscribers', () => {
    const slow = read('', 3);
    const fast = read('');
    append(1, 2);
    log.flush();
    full = true;
    append(3, 1_500);
    clock.advance(60_000);
    full = false;
    clock.advance(11_000);
    slow.pull(1_000_000);
    expect(slow.notes.slice(0, 5)).toEqual(['up to date', 1, 2, 'gap', 501]);
    expect(slow.notes.at(-1)).toBe(1_500);
    expect(fast.notes).toHaveLength(1_501);
    expect(fast.notes).not.toContain('gap');
  });
});
