/**
 * The guards of a change of leader, beside links that are still open although nobody is at their other end.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { TestNode } from '../actors/test-grove.ts';
import { ctl } from '../cli/ctl.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';

let node: OperatorNode;
let spare: TestNode;
let next: TestNode;

const run = (words: string) => ctl(['--data-dir', node.directory, ...words.split(' ')]);
const guard = (code: string) => ({ exitCode: 1, stderr: expect.stringContaining(`--accept ${code}`) });

/** What the member sends arrives that much later. Its links stay open. */
function delay({ transport }: TestNode, delayMs: number): void {
  for (const link of transport.links) {
    const send = link.send.bind(link);
    link.send = (line) => {
      node.grove.manual.setTimeout(() => send(line), delayMs);
      return true;
    };
  }
}
const losePower = (member: TestNode) => delay(member, 3_600_000);

function putBehindSpare(member: TestNode): void {
  node.grove.network.cut(node.own.transport, member.transport);
  node.grove.advance(120_000);
  expect([...member.transport.links].map(({ fingerprint }) => fingerprint)).toEqual([spare.fingerprint]);
}

beforeEach(async () => {
  node = await startNode();
  await run('init --label office');
  [spare, next] = [node.grove.node(2), node.grove.node(3)];
  for (const [label, member] of Object.entries({ spare, next })) {
    await node.own.change({ kind: 'invite', member: { fp: member.fingerprint, label } });
    await member.join(node.own);
  }
  await node.own.change({ kind: 'recovery-key', key: node.grove.node(7).signer.publicKey });
  await node.own.change({ kind: 'standby', add: true, fp: spare.fingerprint });
  node.grove.advance(10_000);
});
afterEach(() => node.stop());

// g[verify terms.sign-of-life]
it.each(['linked', 'behind a hub'])('guards a hand-over to a dead member that seems %s', async (place) => {
  if (place !== 'linked') putBehindSpare(next);
  losePower(next);
  expect(await run('hand-over next')).toMatchObject(guard('successor-away'));
});

it('guards a hand-over beside a dead standby', async () => {
  losePower(spare);
  expect(await run('hand-over next')).toMatchObject(guard('standby-away'));
});

it.each(['standby remove spare', 'standby none', 'revoke spare'])(
  'guards `%s` while all links are dead, and no other command waits',
  async (command) => {
    for (const member of [spare, next]) losePower(member);
    expect(await run(command)).toMatchObject(guard('cut-off'));
    const before = node.own.clock.monotonicMs();
    for (const words of ['set motd hello', `${command} --accept cut-off`])
      expect(await run(words)).toMatchObject({ exitCode: 0 });
    expect(node.own.clock.monotonicMs() - before).toBeLessThan(1_000);
  },
);

it('withdraws the grant of a dead standby while a member on a slow line answers', async () => {
  losePower(spare);
  delay(next, 2_000);
  expect(await run('standby remove spare')).toMatchObject({ exitCode: 0 });
});

it('hands over to a member behind a hub, with two slow lines', async () => {
  putBehindSpare(next);
  for (const member of [spare, next]) delay(member, 1_500);
  expect(await run('hand-over next')).toMatchObject({ exitCode: 0 });
});
