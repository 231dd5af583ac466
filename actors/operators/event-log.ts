/**
 * The node's event log. It gives every event an id and a time, stores it, and delivers it to readers. Ids
 * keep ascending across restarts and changes of the clock. Events are written in batches, so a process that
 * dies can lose only the batch that it has not written yet.
 */

import type { AnyOperatorEvent } from '../../machines/grove-events.ts';
import type { Clock, EventDelivery, GroveStore, StoredEvent } from '../../src/node/ports/index.ts';
import type { VersionHead } from '../../src/node/ports/store.ts';
import { formatTimestamp } from '../../src/node/protocol/index.ts';
import type { Json } from '../../src/node/protocol/types.ts';
import type { GroveLog } from '../grove-ports.ts';
import type { Inbox } from '../inbox.ts';
import { storeFailureOf, whenStoreFails } from '../store-failure.ts';
import { throwUncaught } from '../timers.ts';
import { EventReader, type ReadableEventLog } from './event-reader.ts';

/**
 * Events wait this long at most, so that several are written in one batch. A killed process loses that batch.
 */
const batchMs = 50;
/** Delay after a failed write. It is long, because a full disk rarely recovers at once. */
const retryMs = 10_000;
/** The most events that stay in memory while writes fail; the oldest are dropped. */
const unwrittenMax = 1_000;
/** The number of stored events that are read at once for a subscriber that is behind. */
const pageMax = 256;
/**
 * Each stored version should appear in the log in an event of one of these types. If it does not, subscribers
 * have missed that version.
 */
const typesOfVersion = ['grove.payload-applied', 'grove.joined', 'gap'];
const timeDigits = 9;
const countDigits = 4;
const countMax = 36 ** countDigits - 1;

export type EventLog = ReturnType<typeof createEventLog>;

export function createEventLog(parts: {
  readonly store: GroveStore;
  readonly clock: Clock;
  readonly log: GroveLog;
  /** The inbox of the actor that writes the batches. */
  readonly inbox: Inbox;
}) {
  const { store, clock, log, inbox } = parts;
  const readers = new Set<EventReader>();
  const kept = new KeptEvents(store, (detail) => log.warn('events could not be read', { detail }));
  const nextId = idSequence(kept.newest === '' ? null : kept.newest, () => clock.now());
  let failing = false;
  const timer = inbox.timer(clock, 'events.due');
  /** When the flush timer fires, by the monotonic clock. */
  let dueAt = 0;

  function flush(): void {
    timer.clear();
    const { failure, waiting } = kept.write();
    if (failure !== null) {
      if (!failing) log.warn('events could not be written', { detail: failure, waiting });
      schedule(retryMs);
    }
    failing = failure !== null;
  }

  function schedule(delayMs: number): void {
    const at = clock.monotonicMs() + delayMs;
    // Leave the timer alone if it fires soon enough anyway. Also leave it alone while writes are failing, so
    // that new events do not shorten the pause before the next attempt.
    if (timer.isSet && (failing || at >= dueAt)) return;
    dueAt = at;
    timer.set(delayMs, flush);
  }

  /**
   * Delivers to one subscriber. If the subscriber throws, the error is rethrown from a timer as an uncaught
   * exception, so that it does not abort the work that caused the event.
   */
  function offer(deliver: (delivery: EventDelivery) => boolean, delivery: EventDelivery): boolean {
    try {
      return deliver(delivery);
    } catch (error) {
      throwUncaught(clock, error);
      return true;
    }
  }

  function append(event: AnyOperatorEvent): StoredEvent {
    const { type, actor, ...fields } = event;
    const id = nextId();
    const timestamp = formatTimestamp(clock.now());
    const data = fields as { readonly [key: string]: Json };
    const stored: StoredEvent =
      actor === undefined ? { id, type, timestamp, data } : { id, type, timestamp, actor, data };
    const before = kept.add(stored);
    schedule(batchMs);
    for (const reader of readers) reader.appended(stored, before);
    return stored;
  }

  return {
    append,
    // i[impl events.answered]
    /**
     * Logs a `gap` event if the log has no event for this version, so that subscribers know that they have
     * missed something. That happens when the previous process stored the version, and died before it had
     * written the event.
     */
    noteMissing(version: VersionHead) {
      if (kept.lacks(version)) append({ type: 'gap', seq: version.seq });
    },

    // i[impl events.resume]
    /** See `NodeControl.subscribe`. */
    subscribe: (since: string | null, deliver: (delivery: EventDelivery) => boolean) => {
      const reader = new EventReader(kept, since, (delivery) => offer(deliver, delivery));
      readers.add(reader);
      reader.advance();
      return {
        pull: () => reader.pull(),
        close: () => {
          reader.close();
          readers.delete(reader);
        },
      };
    },

    /** Id of the newest event; an empty string if no event was ever stored. */
    get newest() {
      return kept.newest;
    },
    flush,
    /** Why the last read of the events failed, or null if it succeeded. */
    get unreadable() {
      return kept.unreadable;
    },
    close: () => {
      flush();
      readers.clear();
      timer.clear();
    },
  };
}

/** The stored events, followed by those that are not written yet. */
class KeptEvents implements ReadableEventLog {
  newest: string;
  lostTo = '';
  readonly #store: GroveStore;
  #unwritten: StoredEvent[] = [];
  readonly #failed: (detail: string) => void;
  unreadable: string | null = null;

  /** `failed` is called when a read fails, but only for the first of several consecutive failures. */
  constructor(store: GroveStore, failed: (detail: string) => void) {
    this.#store = store;
    this.#failed = failed;
    this.newest = store.eventBounds()?.newest ?? '';
  }

  get oldest(): string {
    return this.#read(() => this.#store.eventBounds()?.oldest) ?? this.#unwritten[0]?.id ?? '';
  }

  holds(id: string): boolean {
    return this.#unwritten.some((event) => event.id === id);
  }

  after(since: string): readonly StoredEvent[] | null {
    const stored = this.#read(() => this.#store.eventsSince(since === '' ? null : since, pageMax));
    if (stored === null || stored === undefined) return null;
    const last = stored.at(-1)?.id ?? since;
    return stored.length === pageMax ? stored : [...stored, ...this.#unwritten.filter(({ id }) => id > last)];
  }

  /**
   * Whether the event for this version is missing from the log. Returns false if the log does not reach back
   * to the time when the version was stored.
   */
  lacks({ seq, receivedAt }: VersionHead): boolean {
    const storedMs = Date.parse(receivedAt);
    // Add one second, because `receivedAt` is rounded down to a whole second.
    if (this.oldest === '' || this.oldest >= idAt(storedMs + 1_000, 0)) return false;
    for (
      let page = this.after(idAt(storedMs - 1, 0));
      page !== null;
      page = this.after(page.at(-1)?.id ?? '')
    ) {
      if (page.length === 0) return true;
      if (page.some(({ type, data }) => typesOfVersion.includes(type) && data.seq === seq)) break;
    }
    return false;
  }

  /** Runs a read of the store. If the store fails, it records the reason and returns null. */
  #read<Result>(read: () => Result): Result | null {
    return whenStoreFails<Result | null>(
      () => {
        const result = read();
        this.unreadable = null;
        return result;
      },
      (detail) => {
        if (this.unreadable === null) this.#failed(detail);
        this.unreadable = detail;
        return null;
      },
    );
  }

  /** Queues an event for writing, and returns the id of the previous event. */
  add(event: StoredEvent): string {
    const before = this.newest;
    this.#unwritten.push(event);
    this.newest = event.id;
    return before;
  }

  /** Writes the queued events. After a failure, the newest `unwrittenMax` stay queued. */
  write(): { readonly failure: string | null; readonly waiting: number } {
    const waiting = this.#unwritten.length;
    if (waiting === 0) return { failure: null, waiting };
    const failure = storeFailureOf(() => this.#store.appendEvents(this.#unwritten));
    if (failure !== null) this.lostTo = this.#unwritten.at(-unwrittenMax - 1)?.id ?? this.lostTo;
    this.#unwritten = failure === null ? [] : this.#unwritten.slice(-unwrittenMax);
    return { failure, waiting };
  }
}

/**
 * Returns a generator of ascending event ids. An id consists of the time in milliseconds and a counter, both
 * in base 36 and of fixed width, so that ids sort as text.
 */
function idSequence(newest: string | null, now: () => number): () => string {
  let lastMs = newest === null ? 0 : Number.parseInt(newest.slice(0, timeDigits), 36);
  let count = newest === null ? 0 : Number.parseInt(newest.slice(timeDigits), 36);
  return () => {
    const nowMs = Math.floor(now());
    if (nowMs > lastMs) {
      lastMs = nowMs;
      count = 0;
    } else if (count < countMax) {
      count += 1;
    } else {
      lastMs += 1;
      count = 0;
    }
    return idAt(lastMs, count);
  };
}

function idAt(timeMs: number, count: number): string {
  return timeMs.toString(36).padStart(timeDigits, '0') + count.toString(36).padStart(countDigits, '0');
}
