/** What a command says when the node does not know its method or one of its fields, or answers in another form. */

import { afterEach, beforeEach, expect, it } from 'vitest';
import { ChangesUnderWay } from '../../src/cli/changes-under-way.ts';
import { requestOrFail } from '../../src/cli/context.ts';
import { type OperatorNode, startNode } from '../operator/fixture.ts';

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
