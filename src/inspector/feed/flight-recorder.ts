/**
 * Records XState's inspection events in a ring buffer of fixed size, and formats them only on request. Without an
 * open page it keeps no content of events, so that payloads are not kept in memory.
 */

import type { InspectionEvent } from 'xstate';
import { withSender } from '../../../machines/index.ts';
import type { Clock } from '../../ports/index.ts';
import { recordsKept } from '../limits.ts';
import { type InspectedActor, machineOf, type ShownSnapshot } from './actors.ts';
import { type Entry, entryJson } from './records.ts';
import type { InspectedTransition } from './transitions.ts';

export interface Inspectable {
  readonly system: { inspect(observer: (event: InspectionEvent) => void): { unsubscribe(): void } };
}

/** Called synchronously for every entry, so it must be fast. */
export type Witness = (actor: InspectedActor, event: InspectionEvent) => void;

export class FlightRecorder {
  /** The number the next entry gets; entries are numbered from 0. */
  next = 0;
  /** Somebody reads along: what events carry is kept until it is read. */
  detailed = false;
  readonly #ring: (Entry | undefined)[] = [];
  readonly #clock: Clock;
  readonly #noted: () => void;
  readonly #witness: Witness;
  readonly #subscription: { unsubscribe(): void };
  /** The transitions of unfinished steps. Other actors may take steps before the snapshot that ends one. */
  readonly #stepping = new WeakMap<object, InspectedTransition[]>();

  constructor(
    root: Inspectable,
    clock: Clock,
    witness: Witness,
    noted: () => void,
    failed: (error: unknown) => void,
  ) {
    this.#clock = clock;
    this.#witness = witness;
    this.#noted = noted;
    // It runs inside the actors' own steps: a mistake here must end the watching, not the actor.
    this.#subscription = root.system.inspect((event) => {
      try {
        this.#take(withSender(event));
      } catch (error) {
        this.close();
        failed(error);
      }
    });
  }

  /** The number of the oldest entry that is kept. */
  get oldest(): number {
    return Math.max(0, this.next - recordsKept);
  }

  /** The JSON text of a `MachineRecord`; null when the record is no longer stored. */
  json(number: number): string | null {
    const entry = this.#ring[number % recordsKept];
    if (entry === undefined || number < this.oldest || number >= this.next) return null;
    entry.json ??= entryJson(entry);
    // Drops the source event, which may be large.
    entry.event = null;
    entry.ref = null;
    return entry.json;
  }

  close(): void {
    this.#subscription.unsubscribe();
    this.#ring.length = 0;
  }

  #take(inspected: InspectionEvent): void {
    const actor = inspected.actorRef as unknown as InspectedActor;
    this.#witness(actor, inspected);
    switch (inspected.type) {
      case '@xstate.event':
        this.#takeEvent(actor, inspected);
        return;
      case '@xstate.microstep':
        this.#takeMicrostep(actor, inspected._transitions as unknown as readonly InspectedTransition[]);
        return;
      case '@xstate.snapshot':
        this.#takeSnapshot(actor, inspected.snapshot as ShownSnapshot, inspected.event.type);
        return;
      default:
    }
  }

  #takeEvent(actor: InspectedActor, inspected: InspectionEvent & { type: '@xstate.event' }): void {
    const { event } = inspected;
    const source = inspected.sourceRef as unknown as InspectedActor | undefined;
    // The sender of an actor's first event is its parent.
    if (event.type === 'xstate.init') {
      const ref = { actor, parent: source ?? null };
      this.#note('started', actor, { from: source?.sessionId ?? null, type: machineOf(actor) ?? '', ref });
      return;
    }
    // An actor that throws ends without a snapshot; its parent hears of it.
    if (source !== undefined && event.type.startsWith('xstate.error.actor.')) {
      this.#note('ended', source, { type: 'error' });
    }
    this.#note('event', actor, { from: source?.sessionId ?? null, type: event.type, event });
  }

  #takeMicrostep(actor: InspectedActor, taken: readonly InspectedTransition[]): void {
    const earlier = this.#stepping.get(actor);
    if (earlier === undefined) this.#stepping.set(actor, [...taken]);
    else earlier.push(...taken);
  }

  #takeSnapshot(actor: InspectedActor, { status = 'active', value }: ShownSnapshot, type: string): void {
    const transitions = this.#stepping.get(actor) ?? [];
    this.#stepping.delete(actor);
    if (machineOf(actor) !== null && status !== 'stopped') {
      this.#note('step', actor, { type, value: value ?? {}, transitions });
    }
    if (status !== 'active') this.#note('ended', actor, { type: status });
  }

  #note(kind: Entry['kind'], actor: InspectedActor, more: Partial<Entry>): void {
    this.#ring[this.next % recordsKept] = {
      kind,
      at: this.#clock.now(),
      actor: actor.sessionId,
      name: actor.id,
      from: more.from ?? null,
      type: more.type ?? '',
      value: more.value ?? null,
      transitions: more.transitions ?? [],
      event: this.detailed ? (more.event ?? null) : null,
      ref: this.detailed ? (more.ref ?? null) : null,
      json: null,
    };
    this.next += 1;
    this.#noted();
  }
}
