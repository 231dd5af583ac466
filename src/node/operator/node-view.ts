/** The parts of a node that its methods read from. */
import type { GroveSystem } from '../../../actors/index.ts';
import type { Clock, GroveStore } from '../ports/index.ts';

export interface NodeView {
  readonly system: GroveSystem;
  readonly store: GroveStore;
  readonly clock: Clock;
  readonly ownFingerprint: string;
  /** Absent where the disk is simulated. */
  readonly dataDir?: string;
}
