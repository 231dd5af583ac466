/**
 * Faults of one node that need no knowledge of its code: an actor throws, or a call of the store fails, at a
 * chosen step.
 */
import type { AnyActorLogic, AnyActorRef } from 'xstate';
import { handledEvent } from '../../../actors/index.ts';
import { StoreError } from '../../node/store/index.ts';

type Actor = AnyActorRef & { logic: AnyActorLogic };

export class PlantedMistakes {
  /** How many have happened. The checks excuse as many failed actors. */
  count = 0;
  /** Null: no call is to fail. */
  #storeCallsLeft: number | null = null;
  #watch: { unsubscribe(): void } | null = null;
  readonly #note: (detail: string) => void;

  constructor(note: (detail: string) => void) {
    this.#note = note;
  }

  /**
   * The actors whose ids begin with `prefix` get `after` more events, and the receiver of the next one
   * throws.
   */
  throwAfter(system: AnyActorRef['system'], prefix: string, after: number): void {
    let left = after;
    this.#watch?.unsubscribe();
    this.#watch = system.inspect((seen) => {
      // An actor's start and stop do not count as steps.
      if (seen.type !== '@xstate.event' || ['xstate.init', 'xstate.stop'].includes(seen.event.type)) return;
      const actor = seen.actorRef as Actor;
      if (!actor.id.startsWith(prefix) || left-- !== 0) return;
      this.#throwAt(actor, seen.event);
    });
  }

  /** After `after` more calls of a `fallible` store, one fails and changes nothing. */
  failStoreAfter(after: number): void {
    this.#storeCallsLeft = after;
  }

  /** Forgets the mistakes that have not happened yet. */
  cancel(): void {
    this.#watch?.unsubscribe();
    this.#storeCallsLeft = null;
  }

  /** The store, or one of its tables, with calls that can fail. */
  fallible<Calls extends object>(calls: Calls): Calls {
    const entries = Object.entries(calls).map(([name, member]) => {
      if (name === 'apps' || name === 'assignments') return [name, this.fallible(member)];
      if (typeof member !== 'function') return [name, member];
      const call = (...given: unknown[]) => {
        if (this.#storeCallsLeft !== null && this.#storeCallsLeft-- === 0)
          this.#raise(new StoreError('io', `the disk failed in ${name}`));
        return member(...given);
      };
      return [name, call];
    });
    return Object.fromEntries(entries);
  }

  #throwAt(actor: Actor, fatal: { readonly type: string }): void {
    const { logic } = actor;
    const fail = () => this.#raise(new Error(`${actor.id} throws at ${fatal.type}`));
    const transition: AnyActorLogic['transition'] = (snapshot, event, scope) => {
      // Earlier events may still wait in the actor's mailbox.
      if (event !== fatal) return logic.transition(snapshot, event, scope);
      // An actor without a context is a callback. Throw inside its event handler, so that its clean-up runs.
      return 'context' in snapshot
        ? fail()
        : logic.transition(snapshot, handledEvent(event.type, fail), scope);
    };
    actor.logic = Object.create(logic, { transition: { value: transition } });
  }

  #raise(error: Error): never {
    this.count += 1;
    this.#note(error.message);
    throw error;
  }
}
