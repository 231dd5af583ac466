/**
 * Delivers the event log to one subscriber. It tracks the subscriber's position, pauses while the subscriber
 * accepts no events (backpressure), and reports missed events as a gap.
 */
import type { EventDelivery, StoredEvent } from '../../src/node/ports/index.ts';

/** The event log as a subscriber reads it. */
export interface ReadableEventLog {
  /** Id of the newest event; empty before the first event. */
  readonly newest: string;
  /** Id of the newest event that was dropped before it was written; empty if none was dropped. */
  readonly lostTo: string;
  /** Id of the oldest stored event; empty when the log is empty. */
  readonly oldest: string;
  /** Whether this event is still in memory, waiting to be written to the store. */
  holds(id: string): boolean;
  /**
   * The next events after `since`, oldest first. An empty list means the end of the log, and null means that
   * the log cannot be read.
   */
  after(since: string): readonly StoredEvent[] | null;
}

export class EventReader {
  readonly #source: ReadableEventLog;
  readonly #deliver: (delivery: EventDelivery) => boolean;
  /** The id of the last event that was delivered or skipped. */
  #cursor: string;
  #gapTo: string | null = null;
  #full = false;
  #closed = false;
  #caughtUp = false;
  #advancing = false;

  /**
   * Delivery begins after the event with the id `since`. Pass an empty string to begin with the oldest event,
   * or null to get only new events.
   */
  constructor(source: ReadableEventLog, since: string | null, deliver: (delivery: EventDelivery) => boolean) {
    this.#source = source;
    this.#deliver = deliver;
    // `since` may be later than the newest event in the log, because a process that was killed may have
    // delivered events that it never stored. In that case, resume with the next new event.
    this.#cursor = since === null || since > source.newest ? source.newest : since;
    if (since !== null && since !== '' && since < source.oldest && !source.holds(since))
      this.#gapTo = source.oldest;
  }

  /** Delivers stored events until the subscriber stops accepting them or has received them all. */
  advance(): void {
    if (this.#full || this.#advancing || this.#closed) return;
    this.#advancing = true;
    this.#tellGap();
    while (this.#takes() && this.#cursor < this.#source.newest) {
      const events = this.#source.after(this.#cursor);
      if (events === null) {
        this.#passOver();
        continue;
      }
      if (events.length === 0) break;
      for (const event of events) if (!this.#pass(event)) break;
    }
    if (this.#takes() && !this.#caughtUp) {
      this.#caughtUp = true;
      this.#offer({ kind: 'caught-up' });
    }
    this.#advancing = false;
  }

  /**
   * Called for each new event. A reader that is up to date receives it directly, and a slower one reads it
   * from the store later.
   */
  appended(event: StoredEvent, before: string): void {
    if (this.#takes() && !this.#advancing && this.#cursor === before && this.#gapTo === null) {
      // The subscriber's callback may cause further events. This flag delays them until the callback has
      // returned.
      this.#advancing = true;
      this.#pass(event);
      this.#advancing = false;
      if (this.#cursor === this.#source.newest) return;
    }
    this.advance();
  }

  /**
   * Called when the subscriber accepts events again. If its next events were deleted from the log meanwhile,
   * it is told of the gap.
   */
  pull(): void {
    const { oldest, newest } = this.#source;
    this.#full = false;
    if (this.#cursor !== '' && this.#cursor < oldest && this.#cursor < newest && !this.#source.holds(oldest))
      this.#gapTo = oldest;
    this.advance();
  }

  close(): void {
    this.#closed = true;
  }

  #takes(): boolean {
    return !this.#full && !this.#closed;
  }

  // i[impl events.unreadable]
  /**
   * Skips to the end of the log when the log cannot be read, and reports the skipped events to the subscriber
   * as a gap.
   */
  #passOver(): void {
    this.#gapTo = this.#source.newest;
    this.#tellGap();
    this.#cursor = this.#source.newest;
  }

  #tellGap(): void {
    if (this.#gapTo === null) return;
    const to = this.#gapTo;
    this.#gapTo = null;
    this.#offer({ kind: 'gap', from: this.#cursor, to });
  }

  /**
   * Delivers one event. If events before it were lost, the gap is reported first. Returns false when the
   * subscriber accepts no more events.
   */
  #pass(event: StoredEvent): boolean {
    const { lostTo } = this.#source;
    if (this.#cursor < lostTo && event.id > lostTo) {
      const from = this.#cursor;
      this.#cursor = lostTo;
      if (!this.#offer({ kind: 'gap', from, to: event.id })) return false;
    }
    const from = this.#cursor;
    this.#cursor = event.id;
    return this.#offer(event.type === 'gap' ? { kind: 'gap', from, to: event.id } : { kind: 'event', event });
  }

  #offer(delivery: EventDelivery): boolean {
    if (!this.#deliver(delivery)) this.#full = true;
    return this.#takes();
  }
}
