/** `restart` and `diagnose`: what an operator would otherwise log in to a site for. */
import type { Command } from 'commander';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { type Run, withExamples } from '../help.ts';
import { labelList, safe, showNotes, terminalText } from '../output.ts';
import { addChangeOptions, type ChangeOptions, changeParams } from './grove.ts';
import { addWaitOptions, finishPublish, type WaitOptions } from './rollout.ts';

type On = { readonly on: string };

export function addSiteCommands(parent: Command, run: Run): void {
  const restarting = parent
    .command('restart')
    .description('run the steps and the probation of a working app again (leader only)')
    .argument('<app>', 'the app')
    .requiredOption('--on <member|group>', 'the member or group that restarts it');
  withExamples(restarting, 'shop --on clinic-7 --wait');
  addChangeOptions(addWaitOptions(restarting)).action(run(restart));

  const diagnosing = parent
    .command('diagnose')
    .description("print the output of an app's diagnose command on a member (leader only)")
    .argument('<app>', 'the app')
    .requiredOption('--on <member>', 'the member that runs the command');
  withExamples(diagnosing, 'shop --on clinic-7');
  diagnosing.action(run(diagnose));
}

async function restart(
  context: CommandContext,
  app: string,
  options: ChangeOptions & WaitOptions & On,
): Promise<void> {
  const answer = await context.request('/grove/restart', { app, on: options.on, ...changeParams(options) });
  const { text, asked } = answer.restart;
  context.output.line(`restart of ${safe(text)}, version ${answer.seq}`);
  if (asked.length > 0)
    context.output.line(`asked to restart: ${labelList(asked.map(({ label }) => label))}`);
  await finishPublish(context, answer, answer.seq, options);
}

// i[impl ctl.diagnose]
async function diagnose({ request, output, io }: CommandContext, app: string, { on }: On): Promise<void> {
  const answer = await request('/grove/diagnose', { app, on });
  const { is_cut, exit_code, failure } = answer;
  output.result(answer);
  if (is_cut) showNotes(output, ['These are the last 16 KiB of the output.']);
  // `line` would break the rows of a log or a table. A pipe gets escaped text too, because it often ends in a terminal.
  if (!output.json && answer.output !== '')
    io.stdout.write(`${terminalText(answer.output.replace(/\n$/, ''))}\n`);
  if (failure === null) return;
  // `systemctl status` exits with 3 for the very service that one asks about.
  if (exit_code !== null) return showNotes(output, [failure]);
  throw new CtlError(exitCodes.refused, 'requirements_invalid', failure);
}
