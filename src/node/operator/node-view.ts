/** The parts of a node from which the methods of the operator interface read its state. */
import type { GroveSystem } from '../../../actors/index.ts';
import type { Clock, GroveStore } from '../ports/index.ts';

export interface NodeView {
  readonly system: GroveSystem;
  readonly store: GroveStore;
  readonly clock: Clock;
  readonly ownFingerprint: string;
  /** The node's data directory. Absent in the simulation, which has no real disk. */
  readonly dataDir?: string;
}
