/**
 * The daily commands at the top, the help by task, suggestions for mistyped commands, and the names for
 * completions.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { describeCtl } from '../../src/cli/index.ts';
import { longSpellings, tasks } from '../../src/cli/overview.ts';
import { packageVersion } from '../../src/node/operator/index.ts';
import { createEphemeralIdentity } from '../../src/node/transport/index.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
const run = (...argv: readonly string[]) => ctl(['--data-dir', node.directory, ...argv]);

beforeAll(async () => {
  node = await startNode();
  await run('grove', 'init', '--label', 'clinic-10');
  await run('grove', 'invite', createEphemeralIdentity().fingerprint, 'clinic-2');
  await run('set', 'frost', '-5 °C');
  await run('apps', 'create', 'web');
});
afterAll(() => node.stop());

describe('the daily commands', () => {
  it.each([
    ['get', 'frost'],
    ['params'],
    ['members'],
    ['rollout'],
    ['history'],
    ['export'],
    ['token', 'list'],
    ['unset', 'unknown'],
    ['set', 'no name', 'x'],
  ])('%s answers as its spelling below grove does', async (name, ...rest) => {
    const short = await run(name, ...rest);
    expect(short).toEqual(await run(...(longSpellings[name] ?? `grove ${name}`).split(' '), ...rest));
    expect(short.exitCode).toBe(name.endsWith('set') ? 1 : 0);
  });

  it('version names the programs and the settings, and needs no node', async () => {
    const version = packageVersion();
    expect(JSON.parse((await run('version', '--json')).stdout)).toEqual({
      version,
      node_version: '0.16.0',
      seq: 3,
    });
    expect(await ctl(['--data-dir', join(node.directory, 'none'), 'version'])).toMatchObject({
      exitCode: 0,
      stdout: `seedling-ctl  Grove ${version}\nseedlingd     not reached\n`,
    });
  });
});

describe('the help', () => {
  it('has one row for every command of the program', async () => {
    const silent = new PassThrough();
    const { commands } = await describeCtl({ stdout: silent, stderr: silent, stdin: silent, env: {} });
    const declared = commands.map((command) => command.name());
    const short = ['grove', 'param'];
    const listed = tasks.flatMap(([, rows]) => rows.map(([name]) => name));
    expect(listed.sort()).toEqual(declared.filter((name) => !short.includes(name)).sort());
  });

  it.each([
    [[], /^Usage: seedling-ctl .*\n\n.*\n\nDeploy apps:\n {2}apps .*\n.*\n +seedling-ctl apps deploy /],
    [['grove'], /^Usage: seedling-ctl grove .*\n\n(?:.+\n)+\nDaily work:\n {2}param set /],
    [['keys'], /^Usage: seedling-ctl keys /],
  ])('is printed for %j, which lacks a command', async (argv, start) => {
    const help = await ctl([...argv, '--help']);
    expect(help).toEqual({ exitCode: 0, stdout: expect.stringMatching(start), stderr: '' });
    expect(await ctl(argv)).toEqual({ ...help, exitCode: 2 });
    expect(await ctl(['help', ...argv])).toEqual(help);
  });

  it("separates the fleet's commands of apps from this machine's", async () => {
    const sections = (await ctl(['apps', '--help'])).stdout.split('\n\n');
    const below = (title: string) =>
      sections.find((text) => text.startsWith(title))?.match(/(?<=^ {2})\w+/gm);
    expect(below('For the fleet:')).toEqual(expect.arrayContaining(['new', 'deploy', 'rollback', 'signers']));
    expect(below('For this machine:')).toEqual(expect.arrayContaining(['apply', 'logs', 'retry', 'trust']));
  });

  it('has only the daily commands on a terminal, unless --help asks for all', async () => {
    const [alone, help] = [await ctl([], { terminal: true }), await ctl(['--help'], { terminal: true })];
    expect(alone).toMatchObject({
      exitCode: 2,
      stdout: expect.stringMatching(/ {2}apps .* {2}set .*--help` lists all \d\d commands/s),
    });
    expect([alone, help].map(({ stdout }) => stdout.includes('take-over'))).toEqual([false, true]);
  });
});

describe('a mistyped command', () => {
  it.each([
    ['memebrs', 'members'],
    ['ste a b', 'set'],
    ['hist --limit 3', 'history'],
    ['invte', 'invite'],
    ['trail abort', 'trial abort'],
    ['grove trial promot', 'grove trial promote'],
    ['grove set a b', 'set'],
    ['logs shop', 'apps logs'],
    ['deploy shop.yaml', 'apps deploy'],
    ['releases shop', 'history APP'],
    ['apps ps', 'apps fleet'],
    ['nodes', 'members'],
    ['secrets', 'set NAME --kind password --file FILE'],
    ['config', 'params'],
    ['keys config', 'keys confirm'],
    ['ui', 'page'],
    ['apps LIST', 'apps list'],
  ])('%s suggests %s', async (typed, meant) => {
    const { exitCode, stderr } = await ctl(typed.split(' '));
    expect({ exitCode, stderr }).toEqual({
      exitCode: 2,
      stderr: expect.stringContaining(`: did you mean \`seedling-ctl ${meant}\`?\n`),
    });
  });

  it('that is near none points to the help', async () => {
    expect((await ctl(['grove', 'xylophone'])).stderr).toBe(
      "error: unknown command 'xylophone': see seedling-ctl grove --help\n",
    );
  });
});

describe('the names for completions', () => {
  it.each([
    ['get', 'frost\n'],
    ['set frost', ''],
    ['set frost --on', 'clinic-2\nclinic-10\n'],
    ['grove revert 2 frost', 'frost\n'],
    ['grove revoke', 'clinic-2\nclinic-10\n'],
    ['apps show', 'web\n'],
    ['grove map web banner', 'frost\n'],
    ['keys authorise x --role', 'admin\npublish\nread\n'],
  ])('after %s', async (words, stdout) => {
    const completed = await ctl(['__complete', `--data-dir=${node.directory}`, ...words.split(' ')]);
    expect(completed).toEqual({ exitCode: 0, stdout, stderr: '' });
  });

  it('are none without a node, also when a killed one left its address behind', async () => {
    const silence = { exitCode: 0, stdout: '', stderr: '' };
    expect(await ctl(['__complete', '--data-dir', join(node.directory, 'none'), 'get'])).toEqual(silence);
    await node.endpoint.close();
    writeFileSync(join(node.directory, 'oi.address'), `${node.address}\n`);
    expect(await ctl(['__complete', '--data-dir', node.directory, 'get'])).toEqual(silence);
  });
});
