/** Warnings that a program must not miss, because its node has no values to give, or not the ones that it expects. */
import type { NodeLog } from '../log.ts';

export type WarnProgram = (message: string, fields?: object) => void;

// i[impl library.warnings]
/** Writes to `log`. Where the program has `given` no log that takes warnings, Node prints the message on stderr too. */
export function programWarner(
  given: { readonly dataDir: string; readonly log?: NodeLog | undefined },
  log: Pick<NodeLog, 'warn'>,
): WarnProgram {
  return (message, fields = {}) => {
    log.warn(fields, message);
    if (given.log?.warn == null) process.emitWarning(`Grove in ${given.dataDir}: ${message}`, 'GroveWarning');
  };
}
