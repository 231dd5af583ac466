/** `inspect`: where the page of a node on this machine is, token included. */
import { readInspectorUrl } from '../../node/operator/index.ts';
import type { CommandContext } from '../context.ts';
import { usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { dataDirectoryOf } from '../local-files.ts';
import { safe } from '../output.ts';

export function addInspectCommand(program: CtlCommand, run: Run): void {
  program
    .command('inspect')
    .description(
      "the address of the node's page, to open in a browser on this machine; it contains the token",
    )
    .examples('', 'xdg-open "$(seedling-ctl inspect)"')
    .action(run(inspect));
}

async function inspect({ options, io, output }: CommandContext): Promise<void> {
  if (options.host !== undefined) {
    throw usageError(
      'the token of a page is in the data directory: run this on the machine of the node, or use seedling-ctl page',
    );
  }
  const url = readInspectorUrl(dataDirectoryOf(io, options));
  output.result({ url });
  output.line(safe(url, urlCharactersMax));
}

const urlCharactersMax = 512;
