/** `retry`: the leader asks members to try again what they undid or failed. */

import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { safe } from '../output.ts';
import type { WaitOptions } from '../rollouts/rollout-watch.ts';
import { addChangeOptions, type ChangeOptions, changeParams } from './grove.ts';
import { addWaitOptions, finishPublish } from './rollout.ts';

export function addRetryCommand(parent: CtlCommand, run: Run): void {
  const command = parent
    .command('retry')
    .description('make members retry their failed or undone changes (leader only)')
    .argument('[app]', 'only this app (default: all apps)')
    .option('--on <member|group>', 'only this member or group (default: all members)')
    .examples('--wait', 'shop --on clinic-7 --wait');
  addChangeOptions(addWaitOptions(command)).action(run(retry));
}

async function retry(
  context: CommandContext,
  app: string | undefined,
  options: ChangeOptions & WaitOptions & { readonly on?: string },
): Promise<void> {
  const answer = await context.request('/grove/retry', { app, on: options.on, ...changeParams(options) });
  context.output.line(`retry of ${safe(answer.retry.text)}, version ${answer.seq}`);
  await finishPublish(context, answer, answer.seq, options);
}
