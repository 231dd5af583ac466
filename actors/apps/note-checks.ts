/** Lists the result of a health check with the operation whose values it judged. */
import type { ChangeOutcome } from '../../src/ports/index.ts';
import type { GroveLog, NodePorts } from '../grove-ports.ts';
import { whenStoreFails } from '../store-failure.ts';

export interface CheckNeeds {
  readonly ports: Pick<NodePorts, 'store'>;
  readonly log?: GroveLog;
}

// i[impl app.checks-shown]
/** The list is only for people to read, so a full disk does not keep a change from being judged. */
export function noteChecks({ ports, log }: CheckNeeds, app: string, { checks }: ChangeOutcome): void {
  const { apps } = ports.store;
  whenStoreFails(
    () => {
      const [operation] = apps.operations(app, 1);
      if (operation !== undefined && checks !== undefined) apps.noteChecks(operation.id, checks);
    },
    (detail) => log?.warn('the result of a health check could not be stored', { app, detail }),
  );
}
