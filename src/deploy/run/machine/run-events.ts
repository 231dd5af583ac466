/** The events of the actor `runs`, beside `run.heard`. */
import type { RunMessage } from '../../../node/protocol/index.ts';

/** `done` gets null when no answer comes within `waitMs`. */
export type RunAsked = {
  readonly type: 'run.asked';
  readonly message: RunMessage;
  readonly waitMs: number;
  readonly done: (answer: RunMessage | null) => void;
};
