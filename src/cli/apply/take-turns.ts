/**
 * Lets jobs that apply files at the same time take turns: a job plans again when another came first, and
 * waits for its trial.
 */
import type { TrialAnswer } from '../answer-types.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { type PublishCommandOptions, waveIn } from '../publish-options.ts';
import { watchTrial } from '../rollouts/rollout-watch.ts';

/** The most attempts of one `apply`. Each concurrent change or trial that comes first costs an attempt. */
const turnsMax = 16;

/** `attempt` reads the version in force, plans the file against it, and sends the request. */
export async function inTurn<Result>(
  context: CommandContext,
  options: () => PublishCommandOptions,
  attempt: () => Promise<Result>,
): Promise<Result> {
  const seenWaiting = new Set<number>();
  for (let turn = 1; ; turn += 1) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof CtlError) || turn === turnsMax || options().expectSeq !== undefined) throw error;
      await awaitTurn(context, options, error, seenWaiting);
    }
  }
}

/**
 * Returns when another attempt may succeed, and throws otherwise. `seenWaiting`: the trials that were found
 * to wait for windows.
 */
async function awaitTurn(
  context: CommandContext,
  options: () => PublishCommandOptions,
  refusal: CtlError,
  seenWaiting: Set<number>,
): Promise<void> {
  const { current_seq, lost_seq, trial: id, has_tried_values, first_values_seq } = refusal.details ?? {};
  if (typeof first_values_seq === 'number')
    context.output.line(`published the first own values of new members as version ${first_values_seq}`);
  if (current_seq !== undefined && lost_seq === undefined) return;
  if (refusal.code !== 'operation_in_progress' || typeof id !== 'number' || options().wait !== true)
    throw refusal;
  if (!seenWaiting.has(id)) context.output.note(`waiting for the end of trial ${id}`);
  const isOfFile = has_tried_values === true;
  if (isOfFile) await promoteWhenPassed(context, id, options);
  const { trial, end, failure } = await watchTrial(context, id, { timeout: options().timeout });
  if (end === 'windows' && failure !== null) {
    if (seenWaiting.has(id)) throw notPublished(trial, failure);
    // The members may not have answered when the file was refused. If none has begun, the next try overtakes
    // or joins their trial.
    seenWaiting.add(id);
    return;
  }
  // Trying the file's values again after their abort would undo a colleague's revert.
  if (trial.state !== 'promoted' && (isOfFile || trial.state !== 'aborted')) throw failure ?? refusal;
}

/**
 * Exit code 6 belongs to the command that began the trial. This command fails instead, because its values are
 * unpublished.
 */
function notPublished({ id }: TrialAnswer, waiting: CtlError): CtlError {
  const message = `nothing was published of the file's new values: ${waiting.message}. Run this again after that, when \`seedling-ctl trial\` shows that trial ${id} has ended`;
  return new CtlError(exitCodes.unfollowed, 'not_published', message, { details: { ...waiting.details } });
}

/**
 * `--promote --wait` also holds for a trial of the file's values that the leader does not promote by itself.
 * The command's waves come first: somebody may have begun the trial without them, or a new leader may have
 * inherited it without its plan.
 */
export async function promoteWhenPassed(
  context: CommandContext,
  id: number,
  options: () => PublishCommandOptions,
): Promise<void> {
  const { request } = context;
  const { promote, wait, then: waves = [] } = options();
  if (promote !== true || wait !== true) return;
  const passes = async () => {
    const { trial, end } = await watchTrial(context, id, { timeout: options().timeout });
    return end === 'done' && trial.state === 'passed';
  };
  for (const wave of waves) {
    if (!(await passes())) return;
    await request('/grove/trial/widen', { id, wave: await waveIn(request, [wave]) });
  }
  if (await passes()) await request('/grove/trial/promote', { id });
}
