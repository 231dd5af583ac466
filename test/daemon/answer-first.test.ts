/** The order of a real leader's answer and its datagrams. */
import { Socket } from 'node:dgram';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type GroveNode, startNode } from '../../src/daemon/node.ts';
import type { GroveCommand } from '../../src/operator/control.ts';

const actor = { kind: 'test', id: 'test', display: 'test' };

// g[verify leader.answer-first]
it('a leader answers a change of params before a datagram leaves, and sends it within the same turn', async () => {
  const { leader, member } = await linkedPair();
  const send = vi.spyOn(Socket.prototype, 'send');
  onTestFinished(() => send.mockRestore());
  const set = [{ name: 'greeting', kind: 'text' as const, value: 'kia ora' }];
  await execute(leader, { type: 'change', change: { kind: 'params', set, unset: [] } });
  expect(send).not.toHaveBeenCalled();
  await new Promise((resolve) => process.nextTick(resolve));
  expect(send).toHaveBeenCalled();
  await expect.poll(() => member.control.params()).toMatchObject({ value: [{ value: 'kia ora' }] });
});

async function linkedPair(): Promise<{ readonly leader: GroveNode; readonly member: GroveNode }> {
  const leader = await start();
  const member = await start();
  const { grove_id } = await execute(leader, { type: 'init', label: 'leader' });
  const invited = { fp: member.endpoint.fingerprint, label: 'member' };
  await execute(leader, { type: 'change', change: { kind: 'invite', member: invited } });
  const { fingerprint, listening } = leader.endpoint;
  const inviters = [{ fingerprint, address: listening[0] ?? '' }] as const;
  const invite = { inviters, leader_fp: fingerprint, leader_key: null, grove_id: String(grove_id) };
  await execute(member, { type: 'join', invite });
  await expect.poll(() => leader.control.peers()).toMatchObject({ value: [{ connected: true, seq: 2 }] });
  return { leader, member };
}

async function start(): Promise<GroveNode> {
  const dataDir = mkdtempSync(join(tmpdir(), 'answer-first-'));
  const node = await startNode({ dataDir, listen: ['127.0.0.1:0'] });
  onTestFinished(async () => {
    await node.close();
    rmSync(dataDir, { recursive: true, force: true });
  });
  return node;
}

async function execute({ control }: GroveNode, command: GroveCommand) {
  const settled = await control.execute(command, actor);
  if (!settled.ok) throw new Error(settled.reason.message);
  return settled.value;
}
