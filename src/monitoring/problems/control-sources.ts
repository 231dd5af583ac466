/** The parts of a node that the daemon reads for its status, and uses for commands. */
import type { Problem, RefusedMachine } from '../../node/operator/index.ts';
import type { NodeView } from '../../node/operator/node-view.ts';
import type { LinkTransport } from '../../node/ports/index.ts';
import type { RequestActor } from '../../node/protocol/index.ts';

export interface ControlSources extends NodeView {
  /** By the node's wall clock, in milliseconds. */
  readonly startedMs: number;
  /** Repeats the dial of `grove invite --at`. */
  readonly invitedDials?: {
    repeat(target: { readonly fingerprint: string; readonly address: string }, actor: RequestActor): void;
  };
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
