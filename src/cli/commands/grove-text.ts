/** How a grove's state reads. Shared by `status` and `grove status`. */
import type { GroveStatusAnswer } from '../answer-types.ts';
import { count, groupedMin, type Output, type OutputField, safeSentence } from '../output.ts';

export function groveSummary(status: GroveStatusAnswer): readonly OutputField[] {
  if (!status.is_member) {
    return [['grove', status.state === 'outside' ? 'none' : status.state]];
  }
  return [
    ['grove', status.grove_id],
    ['state', status.state === 'leading' ? null : status.state === 'following' ? 'joined' : status.state],
    ['role', status.role === 'follower' ? 'member' : status.role],
    ['leader', status.leader_fp],
    ['version', `${status.current_seq}, published ${status.created_at}`],
    ['holds', `${count(status.members_count, 'member')}, ${count(status.params_count, 'param')}`],
    ['room', status.room && roomText(status.room)],
    ['linked', count(status.connected_peers, 'peer')],
    ['reached', status.members_count === 1 ? null : status.was_dialled ? 'others reach it' : neverDialled],
  ];
}

const neverDialled = 'nobody has ever dialled this node since it started: it may be behind NAT';

function roomText(room: { bytes_left: number; bytes_max: number; members_left: number }): string {
  const { bytes_left, bytes_max, members_left } = room;
  return `${bytes_left} of ${bytes_max} bytes left, enough for ${count(members_left, 'more member')}`;
}

/** What needs attention, and below it what is worth doing while nothing is wrong. */
export function showProblems(output: Output, status: GroveStatusAnswer): void {
  const { problems } = status;
  for (const problem of problems) {
    const alike = withSameFix(problem, problems);
    const isGrouped = alike.length >= groupedMin;
    if (isGrouped && problem !== alike[0]) continue;
    output.note(`${output.style.bad('problem:')} ${safeSentence(problem.message)}`);
    if (isGrouped) output.note(`  and ${alike.length - 1} more with the same fix: --json lists them`);
  }
  if (status.is_member)
    for (const { message } of status.advice) output.note(`advice: ${safeSentence(message)}`);
}

type Problem = GroveStatusAnswer['problems'][number];

/**
 * The problems with the same code, and the same commands for the same machines. Empty for a problem without a
 * command, because only its message says what to do.
 */
function withSameFix(problem: Problem, problems: readonly Problem[]): readonly Problem[] {
  const commandsOf = ({ actions = [] }: Problem) =>
    actions.map(({ run, on, fingerprint }) => [run, on, fingerprint]).join('\n');
  const commands = commandsOf(problem);
  if (commands === '') return [];
  return problems.filter((other) => other.code === problem.code && commandsOf(other) === commands);
}
