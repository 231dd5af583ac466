/**
 * The data of a statechart: its description (`describe-machine.ts`) and its layout (`lay-out.ts`). Plain JSON
 * without imports, for the build, the page and the terminal.
 */

type StateKind = 'atomic' | 'compound' | 'parallel' | 'final' | 'history';

/** One transition of one state, as the machine defines it. */
export interface ChartTransition {
  /** Path of the state that defines it; '' is the machine itself. */
  readonly source: string;
  /** The event type as XState knows it, '' for a transition taken as soon as its guard holds. */
  readonly event: string;
  /** The same for a reader: `after helloTimeout 5 s`, `wire fails`. */
  readonly trigger: string;
  /** The guard's name; `else` when only earlier candidates have a guard; empty when none has. */
  readonly guard: string;
  readonly actions: readonly string[];
  /** Paths of the states it leads to; none when it stays. */
  readonly targets: readonly string[];
  /** Its place among the transitions of its state for this event. */
  readonly candidate: number;
}

export interface ChartState {
  readonly path: string;
  readonly name: string;
  readonly kind: StateKind;
  readonly initial: boolean;
  /** Names of the actors that run while the state lasts. */
  readonly invokes: readonly string[];
  readonly entry: readonly string[];
  readonly exit: readonly string[];
  /** Transitions that stay in the state. */
  readonly stays: readonly ChartTransition[];
  readonly states: readonly ChartState[];
}

/** The description of a machine before its layout. */
export interface MachineDescription {
  readonly name: string;
  readonly title: string;
  /** One sentence. */
  readonly about: string;
  readonly root: ChartState;
  readonly transitions: readonly ChartTransition[];
  /** The initial child of each compound state, both as paths. */
  readonly begins: { readonly [path: string]: string };
  /** Named delays and their defaults in milliseconds. */
  readonly delays: { readonly [name: string]: number };
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

/** A line of text in a box. Its place follows from the box (`placedLines`): an eighth less for the page to load. */
export interface ChartLine {
  readonly text: string;
  readonly role: 'trigger' | 'actions' | 'note';
  /** Index in `transitions` of the chart, when the line belongs to one. */
  readonly transition: number | null;
}

export interface DrawnState extends Box {
  readonly path: string;
  readonly name: string;
  readonly kind: StateKind;
  readonly depth: number;
  /** What stands below the name. */
  readonly lines: readonly ChartLine[];
  /** The upper left corner of the lines in a state that has inner ones, among which they stand. */
  readonly corner?: Point;
  /** On the machine's main way. */
  readonly isMain?: true;
}

/** Where a level begins (`initial`), or where a transition of the level itself starts (`any`). */
export interface DrawnMark extends Box {
  readonly path: string;
  readonly kind: 'initial' | 'any';
}

/** One arrow, with all transitions between the same two states. */
export interface DrawnEdge {
  readonly from: string;
  readonly to: string;
  readonly points: readonly Point[];
  readonly label: Box | null;
  readonly lines: readonly ChartLine[];
  /** Indexes in `transitions`. */
  readonly transitions: readonly number[];
  /** On the machine's main way. */
  readonly isMain?: true;
}

export interface Drawing {
  readonly width: number;
  readonly height: number;
  /** Outer states first. */
  readonly states: readonly DrawnState[];
  readonly marks: readonly DrawnMark[];
  readonly edges: readonly DrawnEdge[];
}

/** `compact`: all states, and arrows without words between the outermost. `outline`: with events and guards. `full`: with actions, too. */
export type ChartDetail = 'compact' | 'outline' | 'full';

/** A machine with a layout for each `ChartDetail`. */
export interface Chart {
  readonly name: string;
  readonly title: string;
  readonly about: string;
  readonly delays: { readonly [name: string]: number };
  readonly transitions: readonly ChartTransition[];
  readonly begins: { readonly [path: string]: string };
  readonly full: Drawing;
  readonly outline: Drawing;
  readonly compact: Drawing;
}

/** A transition without its words, which the lines of the drawings have already. */
export type PageTransition = Omit<ChartTransition, 'trigger' | 'guard' | 'actions'>;

/** The page finds an arrow by its transitions, and needs no names of its ends. */
export type PageEdge = Omit<DrawnEdge, 'from' | 'to'>;

export interface PageDrawing extends Omit<Drawing, 'edges'> {
  readonly edges: readonly PageEdge[];
}

/** A chart as the page loads it. */
export interface PageChart extends Omit<Chart, 'delays' | 'transitions' | ChartDetail> {
  readonly transitions: readonly PageTransition[];
  readonly full: PageDrawing;
  readonly outline: PageDrawing;
  readonly compact: PageDrawing;
}
