/** How a grove's state reads. Shared by `status` and `grove status`. */
import type { ShownStatus } from '../answer-types.ts';
import { count, type Output, type Style, safe, shownWord } from '../output.ts';

type Field = readonly [name: string, value: string | number];

export function groveSummary(status: ShownStatus, style: Pick<Style, 'terminal'> = {}): readonly Field[] {
  if (!status.is_member) {
    return [['grove', status.state === 'outside' ? 'none' : status.state]];
  }
  const repeatsRole = style.terminal !== undefined && status.state === 'leading';
  return [
    ['grove', status.grove_id],
    ...(repeatsRole ? [] : [['state', shownWord(style, status.state)] as const]),
    ['role', shownWord(style, status.role)],
    ['leader', status.leader_fp],
    ['version', `${status.current_seq}, published ${status.created_at}`],
    ['holds', `${count(status.members_count, 'member')}, ${count(status.params_count, 'param')}`],
    ...(status.room === undefined ? [] : [['room', roomText(status.room)] as const]),
    ['linked', count(status.connected_peers, 'peer')],
    ...(status.was_dialled === undefined || status.members_count === 1
      ? []
      : [['reached', status.was_dialled ? 'others reach it' : neverDialled] as const]),
  ];
}

// i[impl nat.dialled]
const neverDialled = 'nobody has ever dialled this node since it started: it may be behind NAT';

function roomText(room: { bytes_left: number; bytes_max: number; members_left: number }): string {
  const { bytes_left, bytes_max, members_left } = room;
  return `${bytes_left} of ${bytes_max} bytes left, enough for ${count(members_left, 'more member')}`;
}

// i[impl ctl.advice]
/** What needs attention, and below it what is worth doing while nothing is wrong. */
export function showProblems(output: Output, status: ShownStatus): void {
  for (const { message } of status.problems)
    output.note(`${output.style.bad('problem:')} ${safe(message, 2_000)}`);
  if (status.is_member)
    for (const { message } of status.advice ?? []) output.note(`advice: ${safe(message, 2_000)}`);
}
