/** `version`: of this program, of the node's program, and of the grove. */
import { OperatorError, packageVersion } from '../../node/operator/index.ts';
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { safeSentence, showFields } from '../output.ts';

export function addVersionCommand(program: CtlCommand, run: Run): void {
  program
    .command('version')
    .description(
      "the release of this program; with a running node also the node's release, and the grove's version",
    )
    .examples('')
    .action(run(version));
}

async function version({ request, output }: CommandContext): Promise<void> {
  const node = await request('/server/status').catch((error: unknown) => {
    if (!(error instanceof OperatorError)) throw error;
    return error;
  });
  const known = node instanceof OperatorError ? null : node;
  const seq = known?.grove.is_member === true ? known.grove.current_seq : null;
  output.result({ version: packageVersion(), node_version: known?.version ?? null, seq });
  showFields(output, [
    ['seedling-ctl', `Grove ${packageVersion()}`],
    ['seedlingd', known === null ? 'not reached' : `Grove ${known.version}`],
    ...(seq === null ? [] : [['grove', `version ${seq}`] as const]),
  ]);
  if (node instanceof OperatorError) output.note(safeSentence(node.message));
}
