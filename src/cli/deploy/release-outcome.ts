/** The last lines after a release was published and awaited: how many members run it, or why it failed. */
import type { Json } from '../../protocol/types.ts';
import { naturalOrder, releaseName } from '../../text/index.ts';
import type { RolloutAnswer, TrialAnswer } from '../answer-types.ts';
import { offerDiagnosis } from '../commands/diagnose.ts';
import { type CommandContext, ifKnown } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { showFailure } from '../failure-lines.ts';
import { count, type Output, safe } from '../output.ts';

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
  if (output.json) return publish(context);
  const isTerminal = output.style.terminal !== undefined;
  let awaited: Awaited = {};
  const result = (answer: Json) => {
    awaited = answer as Awaited;
  };
  try {
    await publish({ ...context, output: { ...output, result, defersFailures: true } });
  } catch (error) {
    const hasFailed = error instanceof CtlError && error.exitCode === exitCodes.unfollowed;
    // A service's log must not end up in the log of a job, which more people can read.
    if (hasFailed && isTerminal && io.signal?.aborted !== true)
      await diagnoseFirst(context, app, error, awaited);
    // Scripts read a piped standard output, so there the failures go to standard error.
    showFailures(isTerminal ? output : { ...output, line: (text = '') => output.note(text) }, app, awaited);
    throw error;
  }
  if (isTerminal && (awaited.rollout || awaited.trial_status)) await countRunning(context, app, digest);
}

/** The failures of `app` come last, because a diagnosis or a list of members can fill the screen. */
function showFailures(output: Output, app: string, { rollout, trial_status }: Awaited): void {
  const failures = [...(trial_status?.failures ?? []), ...(rollout?.brief?.failures ?? [])];
  failures.sort((left, right) => Number(left.app === app) - Number(right.app === app));
  for (const failure of failures) showFailure(output, failure);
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
