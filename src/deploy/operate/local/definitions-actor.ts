/**
 * Decides when the definitions of `apps_dir` are applied: when the apps begin to run, and again where an
 * earlier try was refused. The directory's record outlives this actor, so `reload` calls it directly, and
 * gets its answer also while the actor is replaced.
 */
import { callbackActor } from '../../../../actors/index.ts';
import type { Clock, NodeLog } from '../../../node/ports/index.ts';
import type { SystemApps } from '../../helper/node/system-apps.ts';
import type { DeployView } from '../../method.ts';
import type { DeploySystem } from '../../system.ts';
import { type DefinitionsDirectory, definitionsRetryMs } from './definitions-directory.ts';

interface DefinitionsParts {
  readonly definitions: DefinitionsDirectory;
  readonly systemApps: SystemApps;
  readonly node: DeployView;
  readonly supervisor: DeploySystem['supervisor'];
  readonly clock: Clock;
  readonly log: NodeLog;
}

export function definitionsActor({
  definitions,
  systemApps,
  node,
  supervisor,
  clock,
  log,
}: DefinitionsParts) {
  return callbackActor(({ inbox, self }) => {
    const failActor = inbox.callback('definitions.failed', (error: unknown) => {
      throw error;
    });
    const fail = (err: unknown) =>
      self.getSnapshot().status === 'active'
        ? failActor(err)
        : log.warn({ err }, 'definitions were not applied');
    const apply = inbox.callback(
      'apps.started',
      () => void definitions.apply(systemApps.appsDir, node).catch(fail),
    );
    const retry = inbox.callback('retry.asked', () => void definitions.retry(node).catch(fail));
    const timer = inbox.timer(clock, 'retry.due');
    definitions.retryLater = inbox.callback('definitions.postponed', () =>
      timer.set(definitionsRetryMs, retry),
    );
    systemApps.helperAnswers = retry;

    // The apps of a healed member wait until it has its version again.
    let isDue = true;
    const look = ({ context: { awaitsCatchUp } }: ReturnType<typeof supervisor.getSnapshot>) => {
      const begins = isDue && !awaitsCatchUp;
      isDue = awaitsCatchUp;
      if (begins) apply();
    };
    const subscriptions = [
      // `createGroveSystem` reports a failure of the supervisor.
      supervisor.subscribe({ next: look, error: () => {} }),
      supervisor.on('grove.retry-asked', ({ param }) => param === null && retry()),
    ];
    look(supervisor.getSnapshot());
    return () => {
      for (const subscription of subscriptions) subscription.unsubscribe();
    };
  });
}
