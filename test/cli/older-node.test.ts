/** What a command says when the node does not know its method or one of its fields, or answers in another form. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ChangesUnderWay } from '../../src/cli/changes-under-way.ts';
import { requestOrFail } from '../../src/cli/context.ts';
import { type OperatorNode, startNode } from '../operator/fixture.ts';
import { ctl } from './ctl.ts';

let node: OperatorNode;
beforeEach(async () => {
  node = await startNode();
});
afterEach(() => node.stop());

// i[verify ctl.older-node]
it.each([
  ['method', '/grove/of-a-later-release', {}],
  ['field', '/server/ping', { of_a_later_release: true }],
])('an unknown %s is refused with the advice to upgrade the node', async (_what, method, params) => {
  const parts = { client: await node.connect(), underWay: new ChangesUnderWay(() => {}) };
  await expect(requestOrFail(parts, method, params)).rejects.toThrow(
    /older Grove .* upgrade seedlingd there/,
  );
});

// i[verify client.answers]
it('an answer of an unknown form ends with exit code 3, and --json shows it as it is', async () => {
  const foreign = { is_member: 'perhaps' };
  vi.spyOn(node.control, 'status').mockReturnValue(foreign as never);
  const argv = ['--data-dir', node.directory, 'grove', 'status'];
  expect(await ctl(argv)).toEqual({
    exitCode: 3,
    stdout: '',
    stderr: expect.stringContaining('not understood (is_member)'),
  });
  expect(JSON.parse((await ctl(['--json', ...argv])).stdout)).toEqual(foreign);
});
