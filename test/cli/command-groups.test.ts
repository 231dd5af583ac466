/** The command line loads the code of one command, and behaves as if it had loaded all. */
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { addAllCommands, addCommands, commandGroups } from '../../src/cli/command-groups.ts';
import { CtlCommand, type Run } from '../../src/cli/help.ts';

const run: Run = () => async () => {};

function emptyProgram(): CtlCommand {
  return new CtlCommand('seedling-ctl').option('--data-dir <dir>').option('--json');
}

async function declaredFor(...argv: readonly string[]) {
  const program = emptyProgram();
  await addCommands(program, run, argv);
  return { program, names: namesOf(program), inGrove: namesOf(childOf(program, 'grove')) };
}

function childOf(program: Command, name: string): Command | undefined {
  return program.commands.find((command) => command.name() === name);
}

function namesOf(command: Command | undefined): readonly string[] {
  return command?.commands.map((one) => one.name()) ?? [];
}

const everything = emptyProgram();
await addAllCommands(everything, run);

describe('the groups of commands', () => {
  it.each(commandGroups.map((group) => [group.names.join(' '), group] as const))(
    'names exactly what is declared: %s',
    async (_title, { names, load }) => {
      const parent = new CtlCommand();
      (await load())(parent, run);
      expect(namesOf(parent)).toEqual(names);
    },
  );

  it('declares one group for a command, past global options and their values', async () => {
    const { names } = await declaredFor('--data-dir', 'keys', '--json', 'status', 'apps');
    expect(names).toEqual(['ping', 'status', 'reload', 'audit', 'fingerprint']);
    const { names: first, inGrove } = await declaredFor('grove', '--json', 'param', 'set', 'a', 'b');
    expect(first).toEqual(['grove']);
    expect(inGrove).toEqual(['params', 'param']);
  });

  it.each([[[]], [['--json']], [['--help', 'status']]])(
    'declares no command for the help after %j',
    async (argv) => {
      expect((await declaredFor(...argv)).names).toEqual([]);
    },
  );

  it('declares all commands of grove for its help, and everything for an unknown command', async () => {
    const whole = namesOf(childOf(everything, 'grove'));
    expect((await declaredFor('grove', '--help', 'param')).inGrove).toEqual(whole);
    expect((await declaredFor('grove', 'parm')).inGrove).toEqual(whole);
    const { names, inGrove } = await declaredFor('statsu');
    expect([names, inGrove]).toEqual([namesOf(everything), whole]);
  });
});
