/** Values that begin with a dash, on the command line. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
beforeEach(async () => {
  node = await startNode();
});
afterEach(() => node.stop());

const run = (argv: readonly string[]) => ctl(['--data-dir', node.directory, ...argv]);

describe('grove param set', () => {
  it("reads a word with a leading dash as the value after the param's name", async () => {
    const client = await node.connect();
    await client.request('/grove/init', { label: 'clinic-1' });
    const set = async (...argv: readonly string[]) => {
      const { exitCode, stdout } = await run(['grove', 'param', 'set', ...argv]);
      return [exitCode, stdout.startsWith('Usage') ? 'help' : node.own.param('limit')];
    };
    expect(await set('limit', '-h')).toMatchObject([0, '-h']);
    expect(await set('limit', '-5 °C', '--kind', 'text')).toMatchObject([0, '-5 °C']);
    expect(await set('--kind', 'text', 'limit', '-x', '--accept=holding')).toMatchObject([0, '-x']);
    expect(await set('limit', '--', '--json')).toMatchObject([0, '--json']);
    expect(await set('-h', 'limit')).toEqual([0, 'help']);
    expect(await set('limit', '--help')).toEqual([0, 'help']);
    expect(await set('limit', '-5', '--help')).toEqual([0, 'help']);
    expect(await run(['grove', 'param', 'set', 'limit', '--five'])).toMatchObject({
      exitCode: 2,
      stderr: expect.stringMatching(/--five is no option .* If it is the value, write -- before it/),
    });
    const certificate = '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n';
    expect(await set('limit', certificate, '--kind', 'multiline')).toMatchObject([0, certificate]);
    expect(await set('limit', '-- closed today --', '--kind', 'text')).toMatchObject([
      0,
      '-- closed today --',
    ]);
    expect((await run(['--json', 'grove', 'param', 'set', 'limit', '-5'])).stdout).toMatch(/^\{"seq":/);
    expect((await run(['grove', 'param', '-h'])).stdout).toMatch(/^Usage/);
  });
});
