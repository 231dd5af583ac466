/** Lists of the operator interface in pages. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ClosableOperatorClient } from '../../../src/node/operator/index.ts';
import type { Json } from '../../../src/node/protocol/types.ts';
import { type OperatorNode, startNode } from './fixture.ts';

let node: OperatorNode;
let client: ClosableOperatorClient;

async function ask(method: string, params: { [key: string]: Json } = {}): Promise<Json> {
  const answer = await client.request(method, params);
  if (!answer.ok) throw new Error(`${answer.reason.code}: ${answer.reason.message}`);
  return answer.value;
}

beforeAll(async () => {
  node = await startNode();
  client = await node.connect();
  await ask('/grove/init', { label: 'office' });
  for (const digit of ['1', '2', '3']) {
    const fingerprint = digit.repeat(64);
    await ask('/grove/invite', { fingerprint, label: `clinic-${digit}` });
    await ask('/keys/authorise', { fingerprint, label: `operator-${digit}` });
    await ask('/grove/params/set', { name: `param-${digit}`, kind: 'text', value: digit });
  }
});
afterAll(() => node.stop());

// i[verify request.pages]
it.each(['/grove/members', '/grove/params', '/keys/list'])(
  'the pages of %s add up to its whole answer',
  async (method) => {
    const whole = (await ask(method)) as Json[];
    expect(whole.length).toBeGreaterThan(2);
    expect(await ask(method, { limit: 2 })).toEqual(whole.slice(0, 2));
    expect(await ask(method, { limit: 1, offset: 1 })).toEqual([whole[1]]);
    expect(await ask(method, { offset: 2 })).toEqual(whole.slice(2));
    expect(await ask(method, { offset: whole.length })).toEqual([]);
  },
);

// i[verify request.pages]
it('a page of the rollout has fewer members and everything else', async () => {
  const whole = (await ask('/grove/rollout')) as { members: Json[] };
  expect(await ask('/grove/rollout', { offset: 1, limit: 1 })).toEqual({
    ...whole,
    members: whole.members.slice(1, 2),
  });
});

// i[verify request.pages]
it('a page that cannot exist, and an unknown parameter beside a page, are refused', async () => {
  await expect(ask('/grove/members', { limit: 0 })).rejects.toThrow('invalid_request: limit');
  await expect(ask('/grove/members', { offset: '1' })).rejects.toThrow('invalid_request: offset');
  await expect(ask('/grove/members', { limit: 1, page: 2 })).rejects.toThrow('invalid_request: page');
});
