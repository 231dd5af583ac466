/** The last lines on a terminal after a release was published and awaited: how many members run it, or why it failed. */
import type { SharedFailure } from '../../operator/index.ts';
import type { Json } from '../../protocol/types.ts';
import { naturalOrder, releaseName } from '../../text/index.ts';
import type { RolloutAnswer, TrialAnswer } from '../answer-types.ts';
import { offerDiagnosis } from '../commands/diagnose.ts';
import { type CommandContext, ifKnown } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { showFailure } from '../failure-lines.ts';
import { count, safe } from '../output.ts';

/** What a wait adds to the result of a command. A dry run has neither. */
interface Awaited {
  readonly rollout?: RolloutAnswer;
  readonly trial_status?: TrialAnswer;
}

/** `publish` publishes the release, waits, and prints its result through the context that it gets. */
export async function withReleaseOutcome(
  context: CommandContext,
  { app, digest }: { readonly app: string; readonly digest: string },
  publish: (context: CommandContext) => Promise<void>,
): Promise<void> {
  const { io, output } = context;
  // A service's log must not end up in the log of a job, which more people can read.
  if (output.style.terminal === undefined || output.json) return publish(context);
  let awaited: Awaited = {};
  const result = (answer: Json) => {
    awaited = answer as Awaited;
  };
  const deferred: SharedFailure[] = [];
  // A trial's failure is also printed in its place, because the table of its members refers to it.
  const defersFailure = (failure: SharedFailure) => {
    const isDeferred = failure.app === app && failure.trial === undefined;
    if (isDeferred) deferred.push(failure);
    return isDeferred;
  };
  try {
    await publish({ ...context, output: { ...output, result, defersFailure } });
  } catch (error) {
    if (error instanceof CtlError && error.exitCode === exitCodes.unfollowed && io.signal?.aborted !== true)
      await diagnoseFirst(context, app, error, awaited);
    throw error;
  } finally {
    // The cause comes last, because a diagnosis or a list of members can fill the screen.
    for (const failure of [...(awaited.trial_status?.failures ?? []), ...deferred])
      showFailure(output, failure);
  }
  if (awaited.rollout || awaited.trial_status) await countRunning(context, app, digest);
}

// i[impl deploy.counted]
async function countRunning({ request, output }: CommandContext, app: string, digest: string): Promise<void> {
  const [fleet] = (await ifKnown(request('/grove/apps', { app, members_limit: 0 })))?.apps ?? [];
  const release = fleet?.definitions.find((one) => one.digest === digest);
  if (fleet === undefined || release === undefined)
    return output.line(`No member reports this release of ${app} yet.`);
  const share = `${release.members_count} of ${count(fleet.members_count, 'member')}`;
  output.line(
    output.style.strong(
      `${share} with ${app} ${release.members_count === 1 ? 'runs' : 'run'} ${safe(releaseName(release))}.`,
    ),
  );
}

// i[impl deploy.diagnosis]
async function diagnoseFirst(
  context: CommandContext,
  app: string,
  error: CtlError,
  { rollout, trial_status }: Awaited,
): Promise<void> {
  // Members that the error does not name may fail in apps that this change does not concern.
  const blamed = (error.details?.members ?? []) as readonly string[];
  const [first] = [...(trial_status?.members ?? []), ...(rollout?.members ?? [])]
    .filter(({ label, state }) => blamed.includes(label) && (state === 'failed' || state === 'failing'))
    .sort((left, right) => naturalOrder(left.label, right.label));
  if (first !== undefined) await offerDiagnosis(context, app, first);
}
