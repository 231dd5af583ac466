/**
 * Warnings that a program must not miss, because its node has no values to give, or not the ones that it
 * expects.
 */
import type { GroveSystem } from '../../actors/index.ts';
import type { NodeLog } from '../node/ports/index.ts';

export type WarnProgram = (message: string, fields?: object) => void;

/**
 * Writes to `log`. Where the program has `given` no log that takes warnings, Node prints the message and the
 * field `detail` on stderr.
 */
export function programWarner(
  given: { readonly dataDir: string; readonly log?: NodeLog | undefined },
  log: Pick<NodeLog, 'warn'>,
): WarnProgram {
  return (message, fields = {}) => {
    log.warn(fields, message);
    if (given.log?.warn != null) return;
    const detail = 'detail' in fields ? `: ${fields.detail}` : '';
    process.emitWarning(`Grove in ${given.dataDir}: ${message}${detail}`, 'GroveWarning');
  };
}

/** Warns when the node learns of its revocation, and at each start of a node that is revoked. */
export function warnOfRevocation({ supervisor }: GroveSystem, warn: WarnProgram): void {
  let wasRevoked = false;
  const look = ({ context }: ReturnType<typeof supervisor.getSnapshot>) => {
    const isRevoked = context.revoked || context.rejoinRoute?.isRevoked === true;
    const isNews = isRevoked && !wasRevoked;
    wasRevoked = isRevoked;
    if (isNews)
      warn('this node was revoked from its grove, and gets no new values until it is invited again');
  };
  // `createGroveSystem` reports a failure of the supervisor.
  supervisor.subscribe({ next: look, error: () => {} });
  look(supervisor.getSnapshot());
}
