/**
 * What the commands print on 80 columns, in a grove with long labels and many members, and what they say of a
 * mistyped name.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { Command } from 'commander';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pathOf } from '../../src/cli/command-line.ts';
import { describeCtl } from '../../src/cli/index.ts';
import { terminalColumns } from '../../src/cli/output.ts';
import { readConfiguration } from '../../src/daemon/program/configuration.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { columnsOf, fitColumns } from '../../src/support/text/index.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

const longLabel = 'district-hospital-of-the-northern-coast-maternity-ward-reception';
const labels = [longLabel, '東京'.repeat(10), ...Array.from({ length: 12 }, (_, at) => `clinic-${at + 1}`)];
const longValue = `${'many words '.repeat(3)}${'x'.repeat(100)}`;
const files = {
  'shop.yaml': 'app: shop\nparams: [{name: banner}]\nfollow: {banner: greeting}',
  'folow.yaml': 'app: shop\nparams: [{name: banner}]\nfolow: {banner: greeting}',
  'parms.yaml':
    'app: shop\nparms: [{name: banner}]\nfollow: {banner: greeting}\nrender: [{target: /srv/a, template: "{{banner}}"}]',
  'multilne.yaml': 'app: shop\nparams: [{name: banner, kind: multilne}]',
  'greting.yaml': 'app: till\nparams: [{name: banner}]\nfollow: {banner: greting}',
  'one-line.yaml': 'app: time\nparams: [{name: hosts}]\nfollow: {hosts: servers}',
  'nmae.yaml': 'app: shop\nparams: [{nmae: banner}]',
  'baner.yaml': 'app: shop\nparams: [{name: banner}]\nfollow: {baner: greeting}',
  'memebrs.yaml': 'groups: {north: {memebrs: [clinic-1]}}',
  'ofice.yaml': 'groups: {north: {members: [ofice]}}',
  'gruops.yaml': 'gruops: {north: {members: [office]}}',
};
let node: OperatorNode;

async function runOn(terminal: boolean, line: string, ...more: readonly string[]) {
  const words = line.split(' ').map((word) => (word in files ? join(node.directory, word) : word));
  const options = { columns: 80, terminal, env: { NO_COLOR: '1' } };
  const ended = await ctl(['--data-dir', node.directory, ...words, ...more], options);
  return { ...ended, text: ended.stdout + ended.stderr };
}

const run = (line: string, ...more: readonly string[]) => runOn(true, line, ...more);
const piped = (line: string, ...more: readonly string[]) => runOn(false, line, ...more);

async function onTerminal(line: string): Promise<string> {
  return (await run(line)).text;
}

/**
 * Tokens, invites, paths, `export`, the long word of `longValue` and the command that invites `longLabel` may
 * be longer than a line.
 */
function tooWide(text: string): readonly string[] {
  return text
    .split('\n')
    .filter((line) => line !== `  \`seedling-ctl invite ${longLabel}\``)
    .filter((line) => !line.startsWith('  export '))
    .filter((line) => columnsOf(line) > 80 && !/grove(?:token)?1:\S{80}|^ *(?:\/\S+|x+…?\)?)$/.test(line));
}

async function expectToFit(line: string, ...more: readonly string[]): Promise<string> {
  const { exitCode, text } = await run(line, ...more);
  expect({ exitCode, tooWide: tooWide(text) }, `${line}\n${text}`).toEqual({ exitCode: 0, tooWide: [] });
  return text;
}

beforeAll(async () => {
  node = await startNode();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(node.directory, name), text);
  await expectToFit('init --label office');
  // Advice for many members takes the one with the lowest fingerprint as its example. The long label is the
  // hardest to fit.
  const fingerprints = labels.map(() => createEphemeralIdentity().fingerprint).sort();
  for (const [at, label] of labels.entries())
    await expectToFit('invite --group north', fingerprints[at] ?? '', label);
  await expectToFit('set greeting', longValue);
  await expectToFit('set greeting hello --on', longLabel);
  await expectToFit('set env-tz UTC');
  await expectToFit('set servers', 'one\ntwo');
  await expectToFit('apps apply shop.yaml');
  await expectToFit('token create --group north');
  await expectToFit('keys authorise', createEphemeralIdentity().fingerprint, longLabel);
});
afterAll(() => node.stop());

describe('on 80 columns', () => {
  it.each([
    'status',
    'members',
    'members office',
    'apps fleet',
    'apps fleet shop',
    'peers',
    'rollout',
    'params',
    'params --all',
    'history',
    'trial',
    'group list',
    'token list',
    'keys list',
    'standby list',
    'undone',
    'audit',
    'version',
    'apps list',
    'apps show shop',
    'mappings',
    'revert 2 --dry-run',
  ])('%s fits', async (line) => {
    await expectToFit(line);
  });

  it('an event is one line in a pipe, and fits a terminal', async () => {
    const { stdout } = await piped('events');
    expect(tooWide(stdout)).not.toEqual([]);
    expect(stdout).not.toMatch(/^ /m);
    const isFingerprint = (line: string) => /^ *\S*[0-9a-f]{64}\S*$/.test(line);
    expect(tooWide(await onTerminal('events')).filter((line) => !isFingerprint(line))).toEqual([]);
  });

  it('a long word stays whole in a pipe, and is cut on a terminal', async () => {
    const key = 'k'.repeat(100);
    const file = join(node.directory, 'long.env');
    writeFileSync(file, `DIGEST=${key}`);
    expect((await piped('apply --dry-run', file)).stdout).toContain(key);
    expect(tooWide(await onTerminal(`apply --dry-run ${file}`))).toEqual([]);
  });

  it('a piped token is not repeated on stderr, and a terminal gets the line to paste', async () => {
    const { stdout, stderr } = await piped('token create');
    expect(stdout).toMatch(/^grovetoken1:\S+\n$/);
    expect(stderr).not.toContain('grovetoken1:');
    expect(await onTerminal('token create')).toContain('sudo seedling-ctl join grovetoken1:');
  });

  it('the help of every command fits', async () => {
    const silent = new PassThrough();
    const below = (command: Command): Command[] => [command, ...command.commands.flatMap(below)];
    const program = await describeCtl({ stdout: silent, stderr: silent, stdin: silent, env: {} });
    const helps = await Promise.all(below(program).map((command) => run(`${pathOf(command)} --help`.trim())));
    expect(helps.flatMap(({ text }) => tooWide(text))).toEqual([]);
    expect(() => readConfiguration(['--help'], {}, 1)).toThrow(/^Usage(?:.{0,80}(?:\n|$))+$/);
  });

  it('members begins with labels, and commands accept its fingerprints', async () => {
    const { stdout } = await run('members');
    for (const label of labels) expect(stdout).toContain(`\n${label}`);
    const [, digits = ''] = /^clinic-7 +([0-9a-f]{12}) /m.exec(stdout) ?? [];
    expect((await run('get greeting --on', digits)).stdout).toBe(`${longValue}\n`);
  });

  it('status has one sentence for many members that stand alike', async () => {
    const { stdout } = await run('status');
    expect(stdout).toContain('\n14 members (clinic-1, clinic-2,');
    expect(stdout.match(/has not joined|And \d+ more/g)).toEqual(['has not joined']);
    expect(stdout).toContain(`\n  \`seedling-ctl invite ${longLabel}\`\n`);
  });

  it('rollout has one row for many members that stand alike', async () => {
    expect((await run('rollout')).stdout).toMatch(/^14 members {2}.*\n(?: {2}.*\n)* {2}clinic-1, clinic-2,/m);
  });

  it.each([
    ['the node has stopped: no answer came in time', 'the node has stopped:\n  no answer came in time'],
    ['to end the trial run `trial abort --id 7` there', 'to end the trial run\n  `trial abort --id 7` there'],
    [
      'next: seedling-ctl rename a "Clinic 7, Nelson", and wait',
      'next:\n  seedling-ctl rename a "Clinic 7, Nelson",\n  and wait',
    ],
    ['  cat a-long-file-name | seedling-ctl set motd -', '  cat a-long-file-name | seedling-ctl set motd -'],
    ['reached  nobody has ever dialled this node', 'reached  nobody has ever dialled this\n         node'],
    [`\u001b[1m${'a '.repeat(19)}ab\u001b[0m`, `\u001b[1m${'a '.repeat(19)}ab\u001b[0m`],
  ])('keeps the commands and clauses of %j whole', (text, fitted) => {
    expect(fitColumns(text, 40)).toBe(fitted);
  });

  it('cuts a shortened value that has slashes', () => {
    expect(tooWide(fitColumns(`logo  ${'iVBOR/w0'.repeat(15)}…`, 80))).toEqual([]);
  });

  it('the width is that of COLUMNS, of the terminal, or 80', () => {
    expect([terminalColumns('200', 120), terminalColumns('x', 120), terminalColumns('', 0)]).toEqual([
      200, 120, 80,
    ]);
  });
});

describe('in a pipe', () => {
  it.each(['params', 'status', 'get no-such-param-with-a-name-that-is-long-enough-to-be-broken'])(
    '%s breaks no line',
    async (line) => {
      const { text } = await piped(line);
      expect(tooWide(text)).not.toEqual([]);
      expect(text).not.toMatch(/^ +(?!next: )[^ ]/m);
    },
  );
});

it.each([
  ['set greeting hi --on nroth', 'north'],
  ['set greeting hi --try-on nroth', 'north'],
  ['group remove nroth clinic-1', 'north'],
  ['revoke clinci-7', 'clinic-7'],
  ['members clinci-7', 'clinic-7'],
  ['get greting', 'greeting'],
  ['unset greting', 'greeting'],
  ['apps show shpo', 'shop'],
  ['apps param set shop baner x', 'banner'],
  ['events --folow', '--follow'],
  ['set greeting --wiat', '--wait'],
  ['apps apply folow.yaml', 'follow'],
  ['get ENV-TZ', 'env-tz'],
  ['apps apply multilne.yaml', 'multiline'],
  ['apps apply parms.yaml', 'params'],
  ['apps apply nmae.yaml', 'name'],
  ['apps apply baner.yaml', 'banner'],
  ['apply memebrs.yaml', 'members'],
  ['apply gruops.yaml', 'groups'],
  ['apply ofice.yaml', 'office'],
])('%s gets one message, which suggests %s', async (line, meant) => {
  const { exitCode, text } = await run(line);
  expect(exitCode).not.toBe(0);
  expect(tooWide(text)).toEqual([]);
  expect(text.replaceAll(/\n +/g, ' ')).toMatch(new RegExp(`^error: .*did you mean ${meant}\\?.*\n$`));
});

it.each([
  ['token create --group norht', 'did you mean north?'],
  ['group add nroth clinic-1', 'did you mean north?'],
  ['apps apply greting.yaml --dry-run', 'did you mean greeting?'],
  ['apps apply one-line.yaml --dry-run', 'declare it multiline'],
])('%s is accepted, and says "%s"', async (line, doubt) => {
  expect(await expectToFit(line)).toContain(doubt);
});

it('a new group with another number is not taken for a slip', async () => {
  await expectToFit('group add ward-1 clinic-1');
  expect(await expectToFit('group add ward-2 clinic-2')).not.toContain('did you mean');
});

it('a misspelt --kind gets the nearest kind', async () => {
  expect((await run('set motd hi --kind multilne')).stderr).toContain('did you mean multiline?');
});

it.each([
  ['10', 'bake time: 10 seconds (for minutes, write --bake 10m)\n'],
  ['1h30m', 'bake time: 90 minutes\n'],
])('--bake %s is repeated in words', async (time, line) => {
  expect(await expectToFit('set motd hi --try-on office --dry-run --bake', time)).toContain(line);
});

it.each([
  ['status', '`seedling-ctl recovery-key create FILE`'],
  ['rollout', '`seedling-ctl invite district-hospital-'],
  ['token withdraw 0123456789ab', '`token list`'],
])('the advice of %s has short commands and labels, also in a pipe', async (line, advice) => {
  expect((await piped(line)).text).toContain(advice);
});

it.each([
  'invite clinic-7',
  'version',
  'members office',
  'keys list',
  'grove status',
  'apps list',
  'apps fleet',
  'rollout',
  'history',
  'set motd hi --dry-run',
])('%s says the same in a pipe and on a terminal', async (line) => {
  const words = (text: string) => text.split(/\s+/).filter(Boolean).toSorted();
  expect(words((await piped(line)).text)).toEqual(words(await onTerminal(line)));
});
