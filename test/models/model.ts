/**
 * The model of a machine: the events that may happen to it, the relevant part of its context, and an oracle
 * that derives the right outputs from the rules alone. The other files of this folder work with any model.
 */
import type { AnyStateMachine, EventFrom, InputFrom, SnapshotFrom } from 'xstate';
import type { Row } from '../machines/transition-rows.ts';
import type { Surroundings } from './surroundings.ts';

/** Something that may happen. The label is unique among those of one moment. */
export interface Possible<Machine extends AnyStateMachine> {
  readonly label: string;
  readonly event: EventFrom<Machine>;
  /** It is the answer of the oldest provided action that has not answered. */
  readonly answers?: boolean;
}

/** A start of the machine. Each start gives a graph of its own. */
export interface Start<Machine extends AnyStateMachine> {
  readonly name: string;
  readonly input: InputFrom<Machine>;
  /** Events that happened before the graph begins. The oracle judges them too. */
  readonly before?: readonly Possible<Machine>[];
  /** Labels of the events that may happen from this start; absent for all. */
  readonly only?: RegExp;
}

/** A machine at rest, what surrounds it and what the oracle remembers. */
export interface Moment<Machine extends AnyStateMachine, Memory> {
  readonly start: Start<Machine>;
  readonly snapshot: SnapshotFrom<Machine>;
  readonly surroundings: Surroundings;
  readonly memory: Memory;
  /** `graph` keeps numbers small, so that there are finitely many states; `walk` need not. */
  readonly reach: 'graph' | 'walk';
}

/** One step of the machine as the oracle judges it. */
export interface Happening<Event> {
  readonly event: Event;
  /** All outputs of the step, without XState's internal events. */
  readonly rows: readonly Row[];
  /** The event was a delayed event of the machine itself. */
  readonly planned: boolean;
  /** What surrounds the machine afterwards. */
  readonly after: Surroundings;
}

/** Knows the rules. It complains by `demand`, and imports nothing from `machines` but the types of events. */
export interface Oracle<Machine extends AnyStateMachine, Memory> {
  readonly begin: (start: Start<Machine>, first: Omit<Happening<never>, 'event' | 'planned'>) => Memory;
  readonly judge: (memory: Memory, happening: Happening<EventFrom<Machine>>, start: Start<Machine>) => Memory;
  /** The context values that this memory implies; compared with `Model.view`. */
  readonly view: (memory: Memory) => unknown;
  /** What tells two memories apart in the graph, where counters would make it endless. Default: all of it. */
  readonly matters?: (memory: Memory) => unknown;
}

export interface Model<Machine extends AnyStateMachine, Memory> {
  readonly machine: Machine;
  readonly starts: readonly Start<Machine>[];
  /** Every event that may come from outside in this situation. The machine's own timers are added to it. */
  readonly alphabet: (moment: Moment<Machine, Memory>) => readonly Possible<Machine>[];
  /** What the machine knows, in the oracle's words. */
  readonly view: (snapshot: SnapshotFrom<Machine>) => unknown;
  /** What else tells two states apart. */
  readonly matters: (snapshot: SnapshotFrom<Machine>) => unknown;
  readonly oracle: Oracle<Machine, Memory>;
  /** An upper bound of situations over all starts. A larger graph points to a mistake in the model. */
  readonly statesMax: number;
  /** Labels of what ends a machine's life: rare in walks, so that those get somewhere. */
  readonly endings?: RegExp;
  /** State nodes and transitions the alphabet cannot reach, and why. Checked both ways. */
  readonly unreachable: { readonly [name: string]: string };
  readonly mutants: readonly Mutant<Machine>[];
}

/** The machine with a planted mistake, and the complaint that the oracle has to make. */
export interface Mutant<Machine extends AnyStateMachine> {
  readonly mistake: string;
  readonly machine: Machine;
  readonly complaint: RegExp;
}

/** A rule of the oracle. */
export function demand(holds: boolean, rule: string): asserts holds {
  if (!holds) throw new Complaint(rule);
}

export class Complaint extends Error {}

/** The messages to one receiver, in order. */
export function to(rows: readonly Row[], receiver: string): readonly { readonly type: string }[] {
  return rows.flatMap((row) => ('to' in row && row.to === receiver ? [row.event as { type: string }] : []));
}
