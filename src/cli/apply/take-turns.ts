/** Lets jobs that apply files at the same time take turns: a job plans again when another came first, and waits for its trial. */
import type { CommandContext } from '../context.ts';
import { CtlError } from '../exit.ts';
import type { PublishOptions } from '../publish-options.ts';
import { awaitTrial } from '../trial-watch.ts';

/** Other changes and trials that may come first. */
const turnsMax = 16;

/** The options with what is left of `--timeout`, which bounds all waits of a command together. */
export function countingDown<Options extends PublishOptions>(options: Options): () => Options {
  const began = performance.now();
  const { timeout } = options;
  return () =>
    timeout === undefined
      ? options
      : { ...options, timeout: Math.max(0, timeout - (performance.now() - began) / 1_000) };
}

// i[impl ctl.apply-turns]
/** `attempt` reads the version in force, plans the file against it, and sends the request. */
export async function inTurn<Result>(
  context: CommandContext,
  options: () => PublishOptions,
  attempt: () => Promise<Result>,
): Promise<Result> {
  for (let turn = 1; ; turn += 1) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof CtlError) || turn === turnsMax || options().expectSeq !== undefined) throw error;
      await awaitTurn(context, options, error);
    }
  }
}

/** Returns when another attempt may succeed, and throws otherwise. */
async function awaitTurn(
  context: CommandContext,
  options: () => PublishOptions,
  refusal: CtlError,
): Promise<void> {
  const { current_seq, lost_seq, trial: id, has_tried_values } = refusal.details ?? {};
  if (current_seq !== undefined && lost_seq === undefined) return;
  if (refusal.code !== 'operation_in_progress' || typeof id !== 'number' || options().wait !== true)
    throw refusal;
  context.output.note(`waiting for the end of trial ${id}`);
  const isOfFile = has_tried_values === true;
  if (isOfFile) await promoteWhenPassed(context, id, options());
  const { trial, failure } = await awaitTrial(context, id, options().timeout);
  // Trying the file's values again after their abort would undo a colleague's revert.
  if (trial.state !== 'promoted' && (isOfFile || trial.state !== 'aborted')) throw failure ?? refusal;
}

/** `--promote --wait` also holds for a trial of the file's values that somebody began without `--promote`. */
export async function promoteWhenPassed(
  context: CommandContext,
  id: number,
  { promote, wait, timeout }: PublishOptions,
): Promise<void> {
  if (promote !== true || wait !== true) return;
  const { trial, failure } = await awaitTrial(context, id, timeout);
  if (failure === null && trial.state === 'passed') await context.request('/grove/trial/promote', { id });
}
