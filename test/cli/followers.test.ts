/**
 * What the commands about params make of the node's list: its counts of followers, and the secrets of an
 * earlier release.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;

function run(words: string, stdin = '') {
  return ctl(['--data-dir', node.directory, ...words.split(' ')], { stdin });
}

function listWith(fields: object): void {
  const listed = node.control.params();
  if (listed.ok)
    node.methods['/grove/params'].run = (_call, { name }) => ({
      ok: true,
      value: listed.value
        .filter((row) => name === undefined || row.name === name)
        .map((row) => ({ ...row, ...fields })),
    });
}

beforeEach(async () => {
  node = await startNode();
  await run('grove init --label office');
  await run('grove param set ntp-server 192.0.2.1');
});
afterEach(() => node.stop());

it('the members that follow a param are counted in the list, and before it is unset', async () => {
  listWith({ followers: undefined });
  expect((await run('grove params')).stdout).not.toContain('FOLLOWERS');
  listWith({ followers: 3, followers_unknown: 1 });
  expect((await run('grove params')).stdout).toMatch(/FOLLOWERS.*\n.*ntp-server .* 3 to 4 /);
  const warning = '3 members follow ntp-server, and 1 member cannot say';
  expect((await run('grove apply - --dry-run', 'unset: [ntp-server]')).stderr).toContain(warning);
  const unset = JSON.parse((await run('--json grove param unset ntp-server')).stdout);
  expect(unset.warnings).toEqual([expect.stringContaining(warning)]);
});
