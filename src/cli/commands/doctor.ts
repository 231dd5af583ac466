/**
 * `doctor`: checks the node, its disk, clock and network, and prints the operator's next steps. It changes
 * nothing.
 */

import { askRollout } from '../../deploy/operate/wait/await-change.ts';
import { isService, OperatorError } from '../../node/operator/index.ts';
import type { CommandContext } from '../context.ts';
import { databaseFindings, directoryFindings } from '../doctor/directory-findings.ts';
import { bad, type DoctorFinding } from '../doctor/finding.ts';
import { helperFindings, nameFindings, nodeFindings, pathFindings } from '../doctor/node-findings.ts';
import { CtlError, exitCodes, usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { dataDirectoryOf } from '../local-files.ts';
import { count, type Output, safeSentence } from '../output.ts';
import { serviceFindings, withServiceCommand } from '../service.ts';

export function addDoctorCommand(program: CtlCommand, run: Run): void {
  program
    .command('doctor')
    .description('check the node, its disk, files, clock and network, and say what to do')
    .examples('', 'seedling-ctl --json doctor')
    .action(run(doctor));
}

async function doctor(context: CommandContext): Promise<void> {
  const { options, io, output } = context;
  if (options.host !== undefined)
    throw usageError('doctor looks at files and disks as well: run it on the machine of the node');
  const directory = dataDirectoryOf(io, options);
  const ofNode = [
    ...(await askNode(context)),
    ...directoryFindings(directory),
    ...(await databaseFindings(directory)),
  ];
  const findings = isService(directory) ? [...serviceFindings(), ...ofNode.map(withServiceCommand)] : ofNode;
  const wanting = findings.filter(({ state }) => state === 'bad').length;
  output.result({ ok: wanting === 0, checks: findings.map(({ node: _node, ...finding }) => finding) });
  for (const finding of findings) show(output, finding);
  if (wanting === 0) return;
  const message = `${count(wanting, 'line')} ${wanting === 1 ? 'needs' : 'need'} attention`;
  throw new CtlError(exitCodes.refused, 'needs_attention', message);
}

/** Without a running node there is one line, which says how to start it. */
async function askNode(context: CommandContext): Promise<readonly DoctorFinding[]> {
  try {
    const status = await context.request('/server/status');
    const rollout = await askRollout(context);
    const peers = status.grove.is_member ? await context.request('/grove/peers') : [];
    const answers = { status, rollout, peers };
    return [
      ...nodeFindings(answers),
      ...(await helperFindings(answers)),
      ...(await pathFindings(answers)),
      ...(await nameFindings(status.addresses)),
    ];
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    return [bad('node', error.message)];
  }
}

function show(output: Output, { check, state, message, next }: DoctorFinding): void {
  const { style } = output;
  const mark = { good: style.good('✓'), advice: style.strong('•'), bad: style.bad('✗') }[state];
  output.line(`${mark} ${check.padEnd(nameWidth)} ${safeSentence(message)}`);
  if (next !== null) output.line(`  ${' '.repeat(nameWidth)} next: ${safeSentence(next)}`);
}

/** The longest name of a check. */
const nameWidth = 9;
