/** Manual pages and completions say what the programs' own help says. */
import { spawnSync } from 'node:child_process';
import { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { bashCompletion, fishCompletion, manualPage, zshCompletion } from '../../scripts/command-pages.mjs';

const program = new Command('grove-test').description('serves a test');
program.option('--data-dir <dir>', "the node's directory").option('--json', 'as JSON');
const param = program.command('param').description('settings: all of them');
param
  .command('set')
  .argument('<name>')
  .description("gives one a value; it's kept")
  .option('--wait', 'for all');
param
  .command('unset')
  .argument('<name>')
  .description('takes it away')
  .addHelpText('after', '\n.dots and \\n');
program.command('revoke').argument('<member>').option('--try-on <member,...>');

function completed(...words: readonly string[]): readonly string[] {
  const script = `${bashCompletion(program)}
    # Stands for the program: its names, and the words that it was given.
    grove-test() { printf '%s\\n' clinic-1 'clinic $(exit 7)' "words:$*"; }
    COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
    _grove_test
    printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout, stderr } = spawnSync('bash', ['-c', script, 'bash', 'grove-test', ...words], {
    encoding: 'utf8',
  });
  expect(stderr).toBe('');
  return stdout.split('\n').filter(Boolean);
}

describe('completion in bash', () => {
  it.each([
    ['commands of the program', ['pa'], ['param']],
    ['commands below a command', ['param', ''], ['set', 'unset', '--data-dir', '--json', '--help']],
    ['options of a command', ['param', 'set', '--w'], ['--wait']],
    ['commands after an option whose value looks like one', ['--data-dir', 'param', 'pa'], ['param']],
    ['nothing of its own where a file is wanted', ['--data-dir', ''], []],
  ])('offers %s', (_title, words, expected) => {
    expect(completed(...words)).toEqual(expected);
  });

  it.each([
    ['as text that the shell does not run', ['revoke', 'cl'], ['clinic-1', 'clinic\\ \\$\\(exit\\ 7\\)']],
    ['after a comma', ['revoke', '--try-on', 'a,clinic-'], ['a,clinic-1']],
    [
      'for the node that the line names',
      ['--data-dir', '=', 'a', ':', 'b', 'revoke', 'w'],
      ['words:__complete\\ --data-dir=a:b\\ revoke'],
    ],
  ])('offers the names of the node %s', (_title, words, expected) => {
    expect(completed(...words)).toEqual(expected);
  });
});

describe('completions for other shells', () => {
  it('have every command with its description, quotes included', () => {
    expect(zshCompletion(program)).toContain("'set:gives one a value'");
    expect(fishCompletion(program)).toContain("-l data-dir -r -F -d 'the node\\'s directory'");
  });
});

describe('a manual page', () => {
  const page = manualPage(program, { section: 1, version: '1.2.3', seeAlso: ['other(8)'] });

  it('has every command, and shows text that roff would read as a request', () => {
    expect(page).toContain('.SS "param set [options] <name>"');
    expect(page).toContain('\n\\&.dots and \\en\n');
  });
});
