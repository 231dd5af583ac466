/** `machines`: the statecharts this program runs, without a browser and without a node. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Option } from 'commander';
import { packageRoot } from '../../node/operator/index.ts';
import type { Json } from '../../node/protocol/types.ts';
import { didYouMean } from '../../support/text/index.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes, usageError } from '../exit.ts';
import type { CtlCommand, Run } from '../help.ts';
import { showTable } from '../output.ts';

export function addMachinesCommand(program: CtlCommand, run: Run): void {
  program
    .command('machines')
    .description('the state machines of a node: a list, or one of them drawn')
    .argument('[name]', 'the state machine to draw, such as peer')
    .addOption(new Option('--mermaid', 'as a Mermaid state diagram').conflicts('svg'))
    .addOption(new Option('--svg', 'as a picture').conflicts('mermaid'))
    .examples('', 'peer --mermaid', 'peer --svg > peer.svg', 'peer --json')
    .action(run(machines));
}

/** What the build wrote about one machine. */
interface DescribedMachine {
  readonly name: string;
  readonly about: string;
}

async function machines(
  { output, io }: CommandContext,
  name: string | undefined,
  { mermaid, svg }: { readonly mermaid?: true; readonly svg?: true },
): Promise<void> {
  const all = JSON.parse(readBuilt('machines.json')) as readonly DescribedMachine[];
  const chosen = name === undefined ? all : all.filter((machine) => machine.name === name);
  const [first] = chosen;
  const names = all.map((one) => one.name);
  if (first === undefined) {
    throw usageError(
      `there is no state machine ${name}: ${didYouMean(name ?? '', names) ?? `there are ${names.join(', ')}`}`,
    );
  }
  if (svg === true || mermaid === true) {
    if (name === undefined) throw usageError('one machine is drawn at a time: name it');
    io.stdout.write(`${readBuilt(`${first.name}.${svg === true ? 'svg' : 'mmd'}`).trimEnd()}\n`);
    return;
  }
  output.result((name === undefined ? chosen : first) as unknown as Json);
  const rows = chosen.map(({ name: id, about }) => [id, about]);
  showTable(output, ['name', 'what it is'], rows);
}

/** The build draws every machine from its definition, beside the compiled files. */
function readBuilt(name: string): string {
  try {
    return readFileSync(join(packageRoot(), 'dist', 'charts', name), 'utf8');
  } catch (cause) {
    const message = 'the drawings are not in this installation: run npm run build';
    throw new CtlError(exitCodes.usage, 'not_built', message, { cause });
  }
}
