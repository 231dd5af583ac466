/** A statechart as the page loads it: plain JSON, which `scripts/charts` lays out during the build. */

export type StateKind = 'atomic' | 'compound' | 'parallel' | 'final' | 'history';

/** One transition of one state. The lines of the drawings have its words. */
export interface PageTransition {
  /** Path of the state that defines it; '' is the machine itself. */
  readonly source: string;
  /** The event type as XState knows it, '' for a transition taken as soon as its guard holds. */
  readonly event: string;
  /** Paths of the states it leads to; none when it stays. */
  readonly targets: readonly string[];
  /** Its place among the transitions of its state for this event. */
  readonly candidate: number;
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

/**
 * A line of text in a box. Its place follows from the box (`placedLines`): an eighth less for the page to
 * load.
 */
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

/** One arrow, with all transitions between the same two states. The page finds it by them. */
export interface PageEdge {
  readonly points: readonly Point[];
  readonly label: Box | null;
  readonly lines: readonly ChartLine[];
  /** Indexes in `transitions`. */
  readonly transitions: readonly number[];
  /** On the machine's main way. */
  readonly isMain?: true;
}

export interface PageDrawing {
  readonly width: number;
  readonly height: number;
  /** Outer states first. */
  readonly states: readonly DrawnState[];
  readonly marks: readonly DrawnMark[];
  readonly edges: readonly PageEdge[];
}

/**
 * `compact`: all states, and arrows without words between the outermost. `outline`: with events and guards.
 * `full`: with actions, too.
 */
export type ChartDetail = 'compact' | 'outline' | 'full';

/** A machine with a layout for each `ChartDetail`. */
export interface PageChart {
  readonly name: string;
  readonly title: string;
  readonly about: string;
  readonly transitions: readonly PageTransition[];
  readonly begins: { readonly [path: string]: string };
  readonly full: PageDrawing;
  readonly outline: PageDrawing;
  readonly compact: PageDrawing;
}
