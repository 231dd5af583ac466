/** What `apps rollback`, `undo` and `revert` share: they print the risks of a preview, ask at a terminal, and publish that preview. */
import type { Command } from 'commander';
import { accepts } from '../protocol/index.ts';
import type { PublishedAnswer } from './answer-types.ts';
import { answerWarnings } from './commands/rollout.ts';
import type { CommandContext } from './context.ts';
import { CtlError } from './exit.ts';
import { showWarnings, withoutShown } from './output.ts';
import { addPublishOptions, type PublishOptions, publishParams } from './publish-options.ts';
import { askToGoOn, mayAsk } from './read-input.ts';

export interface GoingBackOptions extends PublishOptions {
  readonly dryRun?: true;
  readonly yes?: true;
}

type WayBack = PublishedAnswer & { readonly unproven?: true };
type Publishing = Awaited<ReturnType<typeof publishParams>> & { readonly dry_run: true | undefined };

export function addGoingBackOptions(command: Command): Command {
  return addPublishOptions(command.option('--yes', 'do not ask at a terminal; lifts no guard'));
}

// i[impl release.asks]
/** `introduce` says once where the change leads. The returned context does not repeat the warnings of the preview. */
export async function goBack<Answer extends WayBack>(
  context: CommandContext,
  options: GoingBackOptions,
  sendOnce: (publishing: Publishing) => Promise<Answer>,
  introduce: (answer: Answer) => void = () => {},
): Promise<{ readonly answer: Answer; readonly context: CommandContext }> {
  const { io, output } = context;
  const send = (publishing: Publishing) => afterFetching(context, () => sendOnce(publishing));
  const publishing = { ...(await publishParams(context, options)), dry_run: options.dryRun };
  // JSON has one result, so it cannot say anything in advance.
  const preview =
    options.dryRun || output.json
      ? null
      : await send({ ...publishing, request_id: undefined, dry_run: true });
  const warnings = answerWarnings(preview ?? {});
  const asks = preview !== null && mayAsk(context, options) && needsConsent(preview, options);
  if (asks) introduce(preview);
  showWarnings(output, warnings);
  if (asks) await askToGoOn(io, 'Go back despite the warning?');
  const answer = await send({ ...publishing, expect_seq: options.expectSeq ?? preview?.seq });
  if (!asks) introduce(answer);
  return { answer, context: { ...context, output: withoutShown(output, { warnings }) } };
}

/** The leader waits 20 seconds in each, so they last an hour. */
const fetchTriesMax = 180;

// i[impl sources.fetched-back]
async function afterFetching<Answer>(
  { output }: CommandContext,
  send: () => Promise<Answer>,
): Promise<Answer> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof CtlError) || error.details?.is_fetching !== true || tries === fetchTriesMax)
        throw error;
      if (tries === 1) output.note('the leader fetches the files of the earlier release from its members');
    }
  }
}

function needsConsent({ findings = [], guards = [], unproven }: WayBack, options: GoingBackOptions): boolean {
  // These guards refuse the change whatever the user answers. Others end while the leader waits.
  if (guards.some(({ code }) => code === 'kept-data' || code === 'failed-value')) return false;
  return unproven || findings.some(({ risk }) => risk === 'other' || (risk && !accepts(options, risk)));
}
