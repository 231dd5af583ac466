/**
 * `diagnose`: the output of an app's command, or what a node knows of itself, from one member or from each of
 * a group.
 */
import type { AnswerOf } from '../../daemon/methods/index.ts';
import { OperatorError } from '../../node/operator/index.ts';
import { errorExcerpt, failedRunTitle, isError, withoutRepeats } from '../../node/protocol/index.ts';
import { type Named, naturalOrder } from '../../support/text/index.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes, isRefusal, refusal } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { labelList, safe, showNotes, terminalText } from '../output.ts';

type Diagnosed = AnswerOf<'/grove/diagnose' | '/grove/diagnose/node'>;

/** The members of a group may share one hub and its slow line. */
const membersAtOnceMax = 4;
const messageCharactersMax = 1_000;
const excerptBytesMax = 640;
const excerptLinesMax = 8;

export function addDiagnoseCommand(parent: CtlCommand, run: Run): void {
  parent
    .command('diagnose')
    .description("print a member's state, or the output of an app's diagnose command (leader only)")
    .argument('[app]', 'the app; without it, what the node knows of itself')
    .requiredOption('--on <member|group>', 'the member or group that is asked')
    .examples('shop --on clinic-7', '--on clinic-7', '--on north')
    .action(run(diagnose));
}

async function diagnose(
  context: CommandContext,
  app: string | undefined,
  { on }: { readonly on: string },
): Promise<void> {
  const answer = await ask(context, app, on);
  if (answer instanceof CtlError) {
    const isNoMember = answer.code === 'not_found' && answer.details?.cause === undefined;
    const groups = isNoMember ? await context.request('/grove/groups') : [];
    const group = groups.find(({ name }) => name.toLowerCase() === on.toLowerCase());
    if (group === undefined) throw answer;
    return diagnoseGroup(context, app, group);
  }
  context.output.result(answer);
  const failure = show(context, answer);
  if (failure !== null) throw refusal(failure);
}

async function diagnoseGroup(
  context: CommandContext,
  app: string | undefined,
  group: { readonly name: string; readonly members: readonly Named[] },
): Promise<void> {
  const { output } = context;
  const waiting = group.members.toSorted((left, right) => naturalOrder(left.label, right.label));
  const members = [];
  const failed: string[] = [];
  while (waiting.length > 0) {
    const asked = waiting.splice(0, membersAtOnceMax).map(async ({ fingerprint, label }) => ({
      fingerprint,
      label,
      answer: await ask(context, app, fingerprint),
    }));
    for (const { answer, ...member } of await Promise.all(asked)) {
      const isRefused = answer instanceof CtlError;
      // A node that does not lead would refuse every member alike.
      if (isRefused && answer.details?.leader_fp !== undefined) throw answer;
      output.line(output.style.strong(`== ${safe(member.label)} ==`));
      const failure = isRefused ? answer.message : show(context, answer);
      if (failure !== null) output.line(safe(failure, messageCharactersMax));
      if (failure !== null && !(isRefused && answer.details?.cause === 'no-app')) failed.push(member.label);
      if (isRefused) {
        const { code, message, details = {} } = answer;
        members.push({ ...member, error: { code, message, details } });
      } else members.push(answer);
    }
  }
  output.result({ group: group.name, members });
  if (failed.length > 0) throw refusal(`no diagnosis from ${labelList(failed)}`);
  if (members.every((member) => 'error' in member)) {
    const message = `${group.name} has no member${app === undefined ? '' : ` with the app ${app}`}`;
    throw new CtlError(exitCodes.refused, 'not_found', message);
  }
}

/**
 * Shows an excerpt of a member's diagnosis after a failure, without the lines of `told`, which the caller
 * prints. A missing diagnosis is only a note, so that it does not hide that failure.
 */
export async function offerDiagnosis(
  context: CommandContext,
  app: string,
  member: Named,
  told: string,
): Promise<void> {
  const { output } = context;
  const answer = await ask(context, app, member.fingerprint).catch((error: unknown) => {
    if (error instanceof OperatorError || error instanceof CtlError) return error;
    throw error;
  });
  if (isError(answer)) return showNotes(output, [`no diagnosis: ${answer.message}`]);
  // The caller prints the failed run's error last.
  const [log = ''] = answer.output.split(failedRunTitle);
  const excerpt = withoutRepeats(errorExcerpt(log, excerptBytesMax, excerptLinesMax), told);
  if (excerpt.trim() === '' && answer.failure === null) return;
  output.line(output.style.strong(`== diagnose ${app} --on ${safe(member.label)} ==`));
  const failure = show(context, { ...answer, output: excerpt, is_cut: false });
  if (failure !== null) showNotes(output, [failure]);
}

/** Returns the node's refusal, and throws any other error. */
async function ask(
  { request }: CommandContext,
  app: string | undefined,
  on: string,
): Promise<Diagnosed | CtlError> {
  try {
    return await (app === undefined
      ? request('/grove/diagnose/node', { on })
      : request('/grove/diagnose', { app, on }));
  } catch (error) {
    if (isRefusal(error)) return error;
    throw error;
  }
}

/** Prints the output. Returns the failure of a command that did not start, or was killed. */
function show({ output, io }: CommandContext, answer: Diagnosed): string | null {
  const { is_cut, exit_code, failure } = answer;
  if (is_cut)
    showNotes(output, [
      'These are the last 16 KiB of the output. Errors displace stack frames and repeated lines.',
    ]);
  // `line` would break the rows of a log or a table. A pipe gets escaped text too, because it often ends in a
  // terminal.
  if (!output.json && answer.output !== '')
    io.stdout.write(`${terminalText(answer.output.replace(/\n$/, ''))}\n`);
  if (exit_code === null) return failure;
  // `systemctl status` exits with 3 for the very service that one asks about.
  if (failure !== null) showNotes(output, [failure]);
  return null;
}
