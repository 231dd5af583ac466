/**
 * The type of the option `inspect`. A program's own XState may be another release than Grove's, and the types
 * of two releases never match, because their classes have private members. So any function is accepted, and
 * one written in place still gets typed events.
 */
import { type InspectionEvent, type Observer, toObserver } from 'xstate';

// biome-ignore lint/complexity/noBannedTypes: a second call signature would leave the parameter of an inline function untyped
type Listener = ((event: InspectionEvent) => void) | Function;

export type Inspect =
  | Listener
  | {
      readonly next?: Listener | undefined;
      readonly error?: ((error: unknown) => void) | undefined;
      readonly complete?: (() => void) | undefined;
    };

export function listenerOf(inspect: Inspect | undefined): ((event: InspectionEvent) => void) | undefined {
  return toObserver(inspect as Observer<InspectionEvent> | undefined).next;
}
