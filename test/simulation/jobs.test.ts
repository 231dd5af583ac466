/** Runs as a command line asks for them: one, many seeds of one scenario, or scenarios in turn. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { jobsOf, readSimOptions, UsageError } from '../../src/simulation/program/options.ts';
import { scenarios } from '../../src/simulation/scenarios/index.ts';
import { temporaryDirectory } from '../cli/ctl.ts';

function jobs(...argv: readonly string[]) {
  return jobsOf(readSimOptions(argv)).map(({ scenario, seed, nodes }) => ({ scenario, seed, nodes }));
}

describe('the runs of grove-sim', () => {
  it('play a named scenario with its own number of nodes', () => {
    const two = [7, 8].map((seed) => ({ scenario: 'thousand-nodes', seed, nodes: null }));
    expect(jobs('--scenario', 'thousand-nodes', '--seed', '7', '--seeds', '2')).toEqual(two);
  });

  it('are of every scenario in turn, the large ones with fewer nodes, when none is named', () => {
    const found = jobs('--seeds', `${scenarios.length + 1}`);
    expect(found.map(({ scenario }) => scenario)).toEqual(
      [...scenarios, scenarios[0]].map((one) => one?.name),
    );
    expect(found.filter(({ nodes }) => nodes !== null)).toEqual([
      expect.objectContaining({ scenario: 'thousand-nodes', nodes: 60 }),
      expect.objectContaining({ scenario: 'reference-fleet', nodes: 12 }),
    ]);
  });

  it('are of every scenario with every seed, as large as was asked, when all are named', () => {
    const found = jobs('--scenario', 'all', '--seeds', '2', '--nodes', '9');
    expect(found).toHaveLength(2 * scenarios.length);
    expect(new Set(found.map(({ nodes }) => nodes))).toEqual(new Set([9]));
  });

  it('play the standard plan when the command line names neither a scenario nor several seeds', () => {
    expect(jobs('--seed', '3', '--nodes', '5')).toEqual([{ scenario: null, seed: 3, nodes: 5 }]);
  });
});

describe('a file with a plan', () => {
  const plan = [{ at: 0, do: 'mend' }];
  const text = JSON.stringify(plan, null, 2);
  it.each([
    ['a byte order mark', Buffer.from(`\ufeff${text}`)],
    [
      'UTF-16 and CRLF, as PowerShell writes it',
      Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
    ],
    ['the backticks of a web page around it', Buffer.from(`\`\`\`json\n${text}\n\`\`\`\n`)],
  ])('may have %s', (_how, bytes) => {
    const { path, remove } = temporaryDirectory();
    onTestFinished(remove);
    writeFileSync(join(path, 'plan.json'), bytes);
    expect(readSimOptions(['--plan', join(path, 'plan.json')]).job.plan).toEqual(plan);
  });
});

describe('wrong use of grove-sim', () => {
  it.each([
    ['no number', ['--nodes', 'many'], 'whole number from 1'],
    ['a scenario that is none', ['--scenario', 'sunshine'], 'cold-start'],
    ['a plan that is none', ['--plan', import.meta.filename], 'holds no plan'],
    ['a plan that is not there', ['--plan', '/nowhere/plan.json'], 'cannot be read'],
    ['a file that cannot be written', ['--trace', '/nowhere/trace'], 'Its folder is not there'],
    ['a missing trace', ['--open', '/nowhere/trace'], 'It is not there'],
    ['a trace of many runs', ['--seeds', '2', '--trace', 'trace.jsonl'], 'are of one run'],
    ['a diagram of a growth', ['--growth', '3', '--mermaid', 'growth.mmd'], 'are of one run'],
  ])('such as %s is refused, and the message says what is wrong', (_what, argv, message) => {
    expect(() => readSimOptions(argv)).toThrow(UsageError);
    expect(() => readSimOptions(argv)).toThrow(message);
  });
});
