/** What `apps rollback`, `undo` and `revert` share: the wait for the files of an earlier release. */

import type { CommandContext } from '../context.ts';
import { CtlError } from '../exit.ts';
import { type PublishCommandOptions, publishParams } from '../publish-options.ts';

type Publishing = Awaited<ReturnType<typeof publishParams>> & { readonly dry_run: true | undefined };

/** The leader waits 20 seconds in each, so they last an hour. */
const fetchTriesMax = 180;

export async function goBack<Answer>(
  context: CommandContext,
  options: PublishCommandOptions,
  send: (publishing: Publishing) => Promise<Answer>,
): Promise<Answer> {
  const publishing = { ...(await publishParams(context, options)), dry_run: options.dryRun };
  for (let tries = 1; ; tries += 1) {
    try {
      return await send(publishing);
    } catch (error) {
      if (!(error instanceof CtlError) || error.details?.is_fetching !== true || tries === fetchTriesMax)
        throw error;
      if (tries === 1)
        context.output.note('the leader fetches the files of the earlier release from its members');
    }
  }
}
