/** `capacity`: what takes the room in a version, and the limit on its size. */

import { InvalidArgumentError } from 'commander';
import {
  capacityBytesMax,
  formatCapacity,
  isCapacity,
  payloadBytesLeaderMax,
  type RoomPart,
} from '../../node/protocol/index.ts';
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { count, safe, showTable } from '../output.ts';
import { addWaitOptions, finishPublish } from '../rollouts/finish-publish.ts';
import type { WaitOptions } from '../rollouts/rollout-watch.ts';
import { addChangeOptions, type ChangeCommandOptions, changeParams } from './grove.ts';

const range = `from ${formatCapacity(payloadBytesLeaderMax)} to ${formatCapacity(capacityBytesMax)}`;

export function addCapacityCommand(parent: CtlCommand, run: Run): void {
  const command = parent
    .command('capacity')
    .description('show what takes the room in the grove, or change the limit')
    .option('--max <size>', `set the limit, ${range} (leader only)`, parseCapacity)
    .examples('', '--max 4MiB');
  addChangeOptions(addWaitOptions(command)).action(run(capacity));
}

async function capacity(
  context: CommandContext,
  options: ChangeCommandOptions & WaitOptions & { readonly max?: number },
): Promise<void> {
  if (options.max === undefined) return showRoom(context);
  const answer = await context.request('/grove/capacity/set', {
    bytes_max: options.max,
    ...changeParams(options),
  });
  context.output.line(`the capacity is ${answer.bytes_max} bytes, version ${answer.seq}`);
  await finishPublish(context, answer, answer.seq, options);
}

async function showRoom({ request, output }: CommandContext): Promise<void> {
  const room = await request('/grove/capacity');
  output.result(room);
  output.line(`${room.bytes_used} of ${room.bytes_max} bytes are used.`);
  output.line(
    `A member takes about ${room.bytes_per_member} bytes: there is room for ${count(room.members_left, 'more member')}.`,
  );
  output.line(`Keep ${room.bytes_to_keep_free} bytes free for a new standby, a hand-over and a trial.`);
  const showParts = (title: string, parts: readonly RoomPart[]) => {
    const rows = parts.map(({ name, bytes }) => [
      safe(name),
      String(bytes),
      `${Math.round((100 * bytes) / room.bytes_used)}%`,
    ]);
    output.line();
    showTable(output, [title, 'BYTES', 'SHARE'], rows);
  };
  showParts('PART', room.parts);
  if (room.largest_params.length > 0) showParts('PARAM', room.largest_params);
}

function parseCapacity(text: string): number {
  const [, number, unit] = /^(\d+(?:\.\d+)?) ?(?:([km])(?:ib)?|b)?$/.exec(text.trim().toLowerCase()) ?? [];
  const bytes = Math.round(Number(number) * (unit === 'm' ? 1_048_576 : unit === 'k' ? 1_024 : 1));
  if (!isCapacity(bytes)) throw new InvalidArgumentError(`It must be a size ${range}, such as 4MiB.`);
  return bytes;
}
