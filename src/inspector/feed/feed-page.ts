/**
 * The feed of one page: its subscriptions, and the data of its next batch. A page that reads slowly is sent
 * nothing until it has read. Then it is told how many records were dropped and receives the current state.
 */

import type { EventDelivery } from '../../node/ports/index.ts';
import {
  type ActorContext,
  contractVersion,
  convergencePublishesMax,
  type EventGap,
  type EventRecord,
  type FeedChannel,
  type FeedFrame,
  type FeedRequest,
  feedCloseCodes,
  feedFrameRecordsMax,
  newestEventsMax,
  type Past,
  type ReachedMark,
  routineEventTypes,
} from '../contract.ts';
import { eventsPerFrameMax, feedWaitingBytesMax } from '../limits.ts';
import { PageQueries } from '../queries/page-queries.ts';
import { eventRecordOf, type FeedBroadcaster, type FeedReader } from './feed-broadcaster.ts';

/** A browser's WebSocket, or a stream of the operator interface. */
export interface FeedSocket {
  readonly bufferedAmount: number;
  send(frame: string | Buffer, options: { readonly binary?: boolean; readonly compress: boolean }): void;
  close(code: number, reason: string): void;
}

export class FeedPage implements FeedReader {
  readonly #socket: FeedSocket;
  readonly #broadcaster: FeedBroadcaster;
  readonly #queries: PageQueries;
  #events: { pull(): void; close(): void } | null = null;
  #eventsWaiting: (EventRecord | EventGap)[] = [];
  #eventsFull = false;
  /** The newest stored events, while they are read for a page that wants no more. */
  #stored: { routine: EventRecord[]; others: EventRecord[] } | null = null;
  #caughtUp = false;
  /** The number of the next record to send; null without the channel. */
  #cursor: number | null = null;
  #watched: readonly string[] = [];
  /** Watched actors that changed, or were not sent yet. */
  #changed = new Set<string>();
  /** Null without the channel. */
  #marks: ReachedMark[] | null = null;

  /** `isOver`: whether the page's session has ended. */
  constructor(
    socket: FeedSocket,
    broadcaster: FeedBroadcaster,
    isOver: () => boolean,
    rounds = broadcaster.rounds,
  ) {
    this.#socket = socket;
    this.#broadcaster = broadcaster;
    this.#queries = new PageQueries(rounds, {
      // Answers hold values of params, so they stop with the session and not only at the next heartbeat.
      send: (frame) =>
        isOver() ? socket.close(feedCloseCodes.sessionOver, 'the session is over') : this.#send(frame),
      isFull: () => socket.bufferedAmount > feedWaitingBytesMax,
      now: () => broadcaster.now(),
      fail: () => this.fail(),
    });
    this.#send({ type: 'hello', contract: contractVersion, now: broadcaster.now() });
  }

  get readsMachines(): boolean {
    return this.#cursor !== null;
  }

  /** Bytes that wait in this process until the page reads. */
  get waitingBytes(): number {
    return this.#socket.bufferedAmount;
  }

  handle(request: FeedRequest): void {
    if (request.type === 'query') this.#queries.add(request.id, request);
    else if (request.type === 'forget') this.#queries.forget(request.id);
    else if (request.type === 'refresh') this.#queries.refresh(request.id);
    else if (request.type === 'watch') this.#watch(request.actors);
    else if (request.type === 'unsubscribe') this.#unsubscribe(request.channel);
    else if (request.channel === 'events')
      this.#subscribeEvents(request.since ?? null, request.newest === true);
    else if (request.channel === 'machines') this.#subscribeMachines();
    else this.#subscribeConvergence();
    this.#broadcaster.schedule();
  }

  /** Closes the feed after an internal error. */
  fail(): void {
    this.#socket.close(feedCloseCodes.failed, 'the node could not do this: its log says why');
  }

  close(): void {
    this.#queries.close();
    this.#unsubscribe('events');
    this.#unsubscribe('machines');
    this.#unsubscribe('convergence');
  }

  mark(mark: ReachedMark): void {
    // With too many marks, the complete list is sent instead.
    if (this.#marks !== null && this.#marks.length <= marksMax) this.#marks.push(mark);
  }

  changed(actor: string): void {
    if (this.#watched.includes(actor)) this.#changed.add(actor);
  }

  /** Sends what there is; false when the page has not read what it was sent before. */
  flush(): boolean {
    if (this.#socket.bufferedAmount > feedWaitingBytesMax) return false;
    this.#flushEvents();
    this.#flushRecords();
    this.#flushContexts();
    this.#flushMarks();
    return this.#cursor === null || this.#cursor >= this.#broadcaster.recorder.next;
  }

  #watch(actors: readonly string[]): void {
    this.#watched = actors;
    this.#changed = new Set(actors);
  }

  #subscribeEvents(since: string | null, newest: boolean): void {
    this.#unsubscribe('events');
    this.#stored = newest ? { routine: [], others: [] } : null;
    this.#events = this.#broadcaster.subscribeEvents(since, (delivery) => this.#takeEvent(delivery));
  }

  #subscribeMachines(): void {
    this.#cursor ??= 0;
    this.#startOver(0);
    this.#broadcaster.readersChanged();
  }

  #subscribeConvergence(): void {
    this.#marks = [];
    const publishes = this.#broadcaster.convergence.publishes();
    this.#send({ type: 'convergence', now: this.#broadcaster.now(), publishes });
  }

  #unsubscribe(channel: FeedChannel): void {
    if (channel === 'convergence') this.#marks = null;
    if (channel === 'events') {
      this.#events?.close();
      this.#events = null;
      this.#eventsWaiting = [];
      this.#caughtUp = false;
    }
    if (channel === 'machines') {
      this.#cursor = null;
      this.#watch([]);
      this.#broadcaster.readersChanged();
    }
  }

  #takeEvent(delivery: EventDelivery): boolean {
    if (this.#stored !== null) {
      const { routine, others } = this.#stored;
      if (delivery.kind !== 'caught-up') {
        const record = eventRecordOf(delivery);
        const kept = routineEventTypes.has(record.type) ? routine : others;
        if ('id' in record && kept.push(record) > newestEventsMax) kept.shift();
        return true;
      }
      this.#eventsWaiting = [...routine, ...others].sort((left, right) => (left.id < right.id ? -1 : 1));
      this.#stored = null;
    }
    if (delivery.kind === 'caught-up') this.#caughtUp = true;
    else this.#eventsWaiting.push(eventRecordOf(delivery));
    this.#eventsFull = this.#eventsWaiting.length >= eventsPerFrameMax;
    this.#broadcaster.schedule();
    return !this.#eventsFull;
  }

  #flushEvents(): void {
    const now = this.#broadcaster.now();
    if (this.#eventsWaiting.length > 0) {
      this.#send({ type: 'events', now, events: this.#eventsWaiting });
      this.#eventsWaiting = [];
    }
    if (this.#caughtUp) this.#send({ type: 'events.caught-up', now });
    this.#caughtUp = false;
    if (!this.#eventsFull) return;
    this.#eventsFull = false;
    this.#events?.pull();
  }

  #flushRecords(): void {
    if (this.#cursor === null) return;
    const { oldest, next } = this.#broadcaster.recorder;
    if (this.#cursor < oldest) this.#startOver(next - this.#cursor);
    while (this.#cursor < next && this.#socket.bufferedAmount <= feedWaitingBytesMax) {
      const end = Math.min(next, this.#cursor + feedFrameRecordsMax);
      this.#socket.send(this.#broadcaster.recordsFrame(this.#cursor, end), {
        binary: false,
        compress: false,
      });
      this.#cursor = end;
    }
  }

  /** Sends the current state first, then new records. */
  #startOver(lost: number): void {
    const now = this.#broadcaster.now();
    const { recorder } = this.#broadcaster;
    const { next } = recorder;
    this.#cursor = next;
    // A page that subscribes again and again without reading must not make the node buffer the past each
    // time.
    const isFull = this.#socket.bufferedAmount > feedWaitingBytesMax;
    const gap: Past = { records: [{ kind: 'gap', at: now }], actors: [] };
    this.#send({
      type: 'actors',
      now,
      next,
      actors: this.#broadcaster.actors(),
      ...(lost === 0 && { past: isFull ? gap : this.#broadcaster.past() }),
    });
    if (lost > 0) this.#send({ type: 'records', now, first: next, lost, records: [] });
    this.#changed = new Set(this.#watched);
  }

  #flushContexts(): void {
    if (this.#changed.size === 0) return;
    const actors: readonly ActorContext[] = this.#broadcaster.contexts(this.#changed);
    this.#changed.clear();
    if (actors.length > 0) this.#send({ type: 'contexts', now: this.#broadcaster.now(), actors });
  }

  #flushMarks(): void {
    if (this.#marks === null || this.#marks.length === 0) return;
    if (this.#marks.length > marksMax) this.#subscribeConvergence();
    else this.#send({ type: 'reached', now: this.#broadcaster.now(), marks: this.#marks });
    this.#marks = [];
  }

  #send(frame: FeedFrame): void {
    // Records and contexts come twenty times a second: compressing them would cost the node more than it
    // saves.
    this.#socket.send(JSON.stringify(frame), {
      compress: frame.type === 'answer' || frame.type === 'events' || frame.type === 'actors',
    });
  }
}

/** Marks that wait for one page. */
const marksMax = convergencePublishesMax * 100;
