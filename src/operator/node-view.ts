/** The parts of a node that operator requests read from. */

import type { InvitedDials } from '../daemon/control/invited-dials.ts';
import type { KeptFiles } from '../deploy/apps/index.ts';
import type { DeploySystem } from '../deploy/system.ts';
import type { Clock, GroveStore, LinkTransport } from '../ports/index.ts';
import type { Problem, RefusedMachine } from './index.ts';

export interface ControlSources {
  readonly system: DeploySystem;
  readonly store: GroveStore;
  readonly clock: Clock;
  readonly ownFingerprint: string;
  /** By the node's wall clock, in milliseconds. */
  readonly startedMs: number;
  /** Absent where the disk is simulated. */
  readonly dataDir?: string;
  /** Copies of what people had written into files of apps. */
  readonly kept?: KeptFiles;
  /** Repeats the dial of `grove invite --at`. */
  readonly invitedDials?: Pick<InvitedDials, 'repeat'>;
  /** The node listens on loopback only. */
  readonly loopbackOnly: boolean;
  /** The carrier of an open link. Absent where links are simulated. */
  readonly carrierOf?: (linkId: string) => 'quic' | 'tcp' | null;
  /** For a handshake that shows whether a linked peer still runs. Absent where links are simulated. */
  readonly dial?: LinkTransport['dial'];
  /** Absent where no machine can ask to enrol. */
  readonly refusedMachines?: () => readonly RefusedMachine[];
  /** Problems of other parts of the node: its ports, and the files that it writes for other programs. */
  readonly partProblems?: () => readonly Problem[];
}
