/**
 * What the build knows of a statechart beyond the page's data: its description, and the words and ends of its
 * arrows.
 */
import type {
  PageChart,
  PageDrawing,
  PageEdge,
  PageTransition,
  StateKind,
} from '../../src/inspector/charts/index.ts';

/** One transition of one state, as the machine defines it. */
export interface ChartTransition extends PageTransition {
  /** The event for a reader: `after helloTimeout 5 s`, `wire fails`. */
  readonly trigger: string;
  /** The guard's name; `else` when only earlier candidates have a guard; empty when none has. */
  readonly guard: string;
  readonly actions: readonly string[];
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

export interface DrawnEdge extends PageEdge {
  readonly from: string;
  readonly to: string;
}

export interface Drawing extends PageDrawing {
  readonly edges: readonly DrawnEdge[];
}

export interface Chart extends PageChart {
  readonly delays: { readonly [name: string]: number };
  readonly transitions: readonly ChartTransition[];
  readonly full: Drawing;
  readonly outline: Drawing;
  readonly compact: Drawing;
}
