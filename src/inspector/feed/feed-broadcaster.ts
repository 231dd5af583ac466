/**
 * The shared part of all feeds: the flight recorder, one batch timer that runs only while a page waits for
 * data, and frames that are encoded once for all pages.
 */

import type { InspectionEvent } from 'xstate';
import { withSender } from '../../../machines/index.ts';
import type { OperatorRole } from '../../node/operator/index.ts';
import type { Clock, EventDelivery } from '../../node/ports/index.ts';
import {
  type ActorContext,
  type ActorRecord,
  type EventGap,
  type EventRecord,
  newestEventsMax,
  type Past,
  type ReachedMark,
} from '../contract.ts';
import type { InspectedNode, InspectorLog } from '../inspected-node.ts';
import { batchMs, finalContextsKept } from '../limits.ts';
import { Rounds } from '../queries/rounds.ts';
import { actorsBelow, type InspectedActor, machineOf, recordOf } from './actors.ts';
import { Convergence } from './convergence.ts';
import { FlightRecorder, type Inspectable } from './flight-recorder.ts';
import { gossipOf } from './gossip.ts';
import { isLoggedFailure } from './logged-failures.ts';
import { contextOf } from './records.ts';

export interface BroadcasterParts {
  readonly node: InspectedNode;
  readonly clock: Clock;
  readonly log: InspectorLog;
}

/** A page that reads the feed. */
export interface FeedReader {
  readonly readsMachines: boolean;
  readonly waitingBytes: number;
  mark(mark: ReachedMark): void;
  changed(actor: string): void;
  flush(): boolean;
  fail(): void;
  close(): void;
}

export class FeedBroadcaster {
  readonly recorder: FlightRecorder;
  readonly convergence: Convergence;
  readonly rounds: Rounds;
  readonly #pages = new Set<FeedReader>();
  readonly #readers = new Set<() => void>();
  /** By actor, oldest first. An actor that has ended is no longer among its parent's children. */
  readonly #finalContexts = new Map<string, ActorContext>();
  readonly #node: InspectedNode;
  readonly clock: Clock;
  readonly root: Inspectable;
  /** Called with errors of the feed's own code, which must not reach the inspected actors. */
  readonly #failed: (error: unknown) => void;
  #timer: unknown = null;
  #frame: { readonly from: number; readonly to: number; readonly text: Buffer } | null = null;
  #reading = 0;
  readonly #began: { readonly at: number; readonly afterEvent: string };
  #failuresBefore: readonly EventRecord[] | null = null;

  /** The broadcaster inspects the node's actors until it is closed. `role` is that of its own rounds. */
  constructor({ node, clock, log }: BroadcasterParts, role: OperatorRole) {
    this.#node = node;
    this.clock = clock;
    this.root = node.supervisor as Inspectable;
    this.#failed = (error) => log.error({ err: error }, 'the feed of the inspector');
    this.rounds = this.createRounds(role);
    this.#began = { at: this.now(), afterEvent: node.served.system.events.newest };
    const status = node.served.status();
    const ownSeq = status.is_member ? status.current_seq : 0;
    this.convergence = new Convergence(node.fingerprint, ownSeq, clock, (mark) => {
      for (const page of this.#pages) page.mark(mark);
      this.schedule();
    });
    this.recorder = new FlightRecorder(
      this.root,
      clock,
      (actor, event) => {
        this.convergence.witness(actor, event);
        if (event.type !== '@xstate.snapshot') return;
        if (event.snapshot.status !== 'active' && machineOf(actor) !== null) this.#keepFinalContext(actor);
        if (this.#reading > 0) for (const page of this.#pages) page.changed(actor.sessionId);
      },
      () => {
        if (this.#reading > 0) this.schedule();
      },
      this.#failed,
    );
  }

  /** Rounds whose answers are those that a key with this role gets. */
  createRounds(role: OperatorRole): Rounds {
    const { served, methods } = this.#node;
    const answer: InspectedNode['answer'] = (bytes, actor) => this.#node.answer(bytes, actor, role);
    const node = { served, methods, answer };
    return new Rounds({ node, clock: this.clock, processorMs, failed: this.#failed });
  }

  /**
   * A mistake in what is shown ends what shows it, and is logged; the node goes on. False when there was one.
   */
  guarded(show: () => void): boolean {
    try {
      show();
      return true;
    } catch (error) {
      this.#failed(error);
      return false;
    }
  }

  /** Subscribes to XState's inspection events. */
  inspect(observer: (event: InspectionEvent) => void): { unsubscribe(): void } {
    return this.root.system.inspect((event) => observer(withSender(event)));
  }

  now(): number {
    return this.clock.now();
  }

  get pages(): number {
    return this.#pages.size;
  }

  /** Bytes that wait in this process until pages read. */
  get waitingBytes(): number {
    return [...this.#pages].reduce((sum, page) => sum + page.waitingBytes, 0);
  }

  add(page: FeedReader): void {
    this.#pages.add(page);
  }

  remove(page: FeedReader): void {
    this.#pages.delete(page);
    page.close();
  }

  /** A tool that reads the recorder in another way: `batch` is called when there is something new. */
  addReader(batch: () => void): () => void {
    this.#readers.add(batch);
    this.readersChanged();
    return () => {
      this.#readers.delete(batch);
      this.readersChanged();
    };
  }

  readersChanged(): void {
    this.#reading = [...this.#pages].filter(({ readsMachines }) => readsMachines).length + this.#readers.size;
    this.recorder.detailed = this.#reading > 0;
  }

  /** A batch is due: at most one timer, and none while nobody waits. */
  schedule(): void {
    if (this.#pages.size + this.#readers.size === 0) return;
    this.#timer ??= this.clock.setTimeout(() => this.#flush(), batchMs);
  }

  subscribeEvents(since: string | null, deliver: (delivery: EventDelivery) => boolean) {
    return this.#node.served.system.events.subscribe(since, deliver);
  }

  past(): Past {
    this.#failuresBefore ??= this.#readFailuresBefore();
    return { ...this.recorder.past(), beginning: { at: this.#began.at, failures: this.#failuresBefore } };
  }

  /** The log delivers its stored events before `subscribe` returns. */
  #readFailuresBefore(): readonly EventRecord[] {
    const failures: EventRecord[] = [];
    this.subscribeEvents('', (delivery) => {
      if (delivery.kind !== 'event') return true;
      if (delivery.event.id > this.#began.afterEvent) return false;
      const record = eventRecordOf(delivery);
      if ('id' in record && isLoggedFailure(record.type, record.data)) failures.push(record);
      return true;
    }).close();
    return failures.slice(-newestEventsMax);
  }

  actors(): readonly ActorRecord[] {
    return actorsBelow(this.root).map(recordOf);
  }

  contexts(ids: ReadonlySet<string>): readonly ActorContext[] {
    const all = actorsBelow(this.root).map(({ actor }) => actor);
    const running = all
      .filter(({ sessionId }) => ids.has(sessionId))
      .map((actor) => ({ ...contextOf(actor), gossip: gossipOf(actor, all) }));
    return [...running, ...[...ids].flatMap((id) => this.#finalContexts.get(id) ?? [])];
  }

  /** Only what may be shown is kept, so that no payload stays in memory. */
  #keepFinalContext(actor: InspectedActor): void {
    this.#finalContexts.set(actor.sessionId, { ...contextOf(actor), delays: [] });
    const [oldest = ''] = this.#finalContexts.keys();
    if (this.#finalContexts.size > finalContextsKept) this.#finalContexts.delete(oldest);
  }

  /** The records of this range as one frame, which the pages share. */
  recordsFrame(from: number, to: number): Buffer {
    if (this.#frame?.from === from && this.#frame.to === to) return this.#frame.text;
    const records: string[] = [];
    for (let number = from; number < to; number += 1) records.push(this.recorder.json(number) ?? 'null');
    const head = `{"type":"records","now":${this.now()},"first":${from},"lost":0,"records":[`;
    const text = Buffer.from(`${head}${records.join(',')}]}`);
    this.#frame = { from, to, text };
    return text;
  }

  close(): void {
    this.clock.clearTimeout(this.#timer);
    this.recorder.close();
    for (const page of [...this.#pages]) this.remove(page);
  }

  #flush(): void {
    this.#timer = null;
    let behind = false;
    for (const page of this.#pages) {
      const isWell = this.guarded(() => {
        if (!page.flush()) behind = true;
      });
      if (!isWell) page.fail();
    }
    for (const batch of this.#readers) this.guarded(batch);
    // A page that has not read its data yet is served again later.
    if (behind) this.schedule();
  }
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** The first digits of an event's id are its milliseconds, in base 36. */
const idTimeDigits = 9;

export function eventRecordOf(
  delivery: Exclude<EventDelivery, { kind: 'caught-up' }>,
): EventRecord | EventGap {
  if (delivery.kind === 'gap') return { type: 'gap', from: delivery.from, to: delivery.to };
  const { id, type, timestamp, actor, data } = delivery.event;
  const at = Number.parseInt(id.slice(0, idTimeDigits), 36);
  return { id, type, timestamp, at, ...(actor === undefined ? {} : { actor: withoutSession(actor) }), data };
}

/** The session of a page is nobody else's business. */
function withoutSession({ kind, id, display, user }: NonNullable<EventRecord['actor']>) {
  return { kind, id, display, ...(user === undefined ? {} : { user }) };
}
