/** Passes an operator's request to an app's actors, and notes it in the audit log. */

import { nanoid } from 'nanoid';
import { delay, type SettledRequest, storeFailureDetail } from '../../../../actors/index.ts';
import { recordAudit } from '../../../node/operator/who-asked.ts';
import { type RequestActor, refuse } from '../../../node/protocol/index.ts';
import type { AppAsk } from '../../apps/rules/app-types.ts';
import type { DeployView } from '../../method.ts';

/**
 * How long a change of an app waits for what runs for that app. A script that creates an app and then sets
 * its token meets the app while its file is written.
 */
const timeoutsMs: { readonly [What in AppAsk['what']]?: number } = {
  apply: 15_000,
  set: 5_000,
  unset: 5_000,
  map: 5_000,
  unmap: 5_000,
  remove: 5_000,
  run: 5_000,
  hold: 15_000,
  resume: 15_000,
};

const pauseMs = 200;

/** Resolves with the method's result. Commands that it starts may still run. */
export async function askApp(
  node: DeployView,
  app: string,
  ask: AppAsk,
  actor: RequestActor,
): Promise<SettledRequest> {
  const { apps } = node.store;
  try {
    const judged = node.machine?.refuseAsk(app, ask, apps.app(app)?.definition) ?? null;
    const reason = judged instanceof Promise ? await judged : judged;
    if (reason !== null) return { ok: false, reason };
    // g[impl signed.own-values]
    const hasEnded = ask.what === 'remove' && apps.app(app) === null && apps.assignments.dropLeftValues(app);
    const outcome: SettledRequest = hasEnded ? { ok: true, value: {} } : await request(node, app, ask, actor);
    if (!outcome.ok) return outcome;
    recordAudit({ node, actor }, `app.${ask.what}`, summaryOfAsk(app, ask));
    // g[impl healing.before-answer]
    // Skip the recovery file for the node's own requests: it applies a directory of definitions at each
    // start, which would cost a write per file.
    if (actor.kind !== 'node') await node.store.care.saveRecoveryFile();
    return outcome;
  } catch (error) {
    // A full disk must not stop the node: it may have a change to undo.
    return refuse('internal', storeFailureDetail(error));
  }
}

// g[impl apps.busy]
async function request(
  { system, store: { apps }, clock }: DeployView,
  app: string,
  ask: AppAsk,
  actor: RequestActor,
): Promise<SettledRequest> {
  // A script that applies an app and then installs it meets the app's `prepare`.
  const meetsPrepare = ask.what === 'install' && apps.operations(app, 1)[0]?.reason === 'prepare';
  const until = clock.monotonicMs() + (timeoutsMs[meetsPrepare ? 'apply' : ask.what] ?? 0);
  for (;;) {
    const outcome = await system.requestApp({ requestId: nanoid(), app, ask, actor });
    const isBusy = !outcome.ok && outcome.reason.code === 'operation_in_progress';
    if (!isBusy || clock.monotonicMs() >= until) return outcome;
    await delay(clock, pauseMs);
  }
}

/** Names only: a value may be a secret. */
function summaryOfAsk(app: string, ask: AppAsk): string {
  switch (ask.what) {
    case 'set':
    case 'unset':
      return `${ask.what} ${ask.name} of ${app}`;
    case 'map':
      return `map ${ask.appParam} of ${app} to ${ask.groveParam}`;
    case 'unmap':
      return `unmap ${ask.appParam} of ${app}`;
    default:
      return `${ask.what} ${app}`;
  }
}
