/** The parts of a node that its methods read from. */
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
