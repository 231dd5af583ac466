/** `join TOKEN` on a running node, and where a node listens that has no setting for it. */
import { readdirSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { preparingJoins } from '../../src/daemon/control/prepare-joins.ts';
import { DefaultListening } from '../../src/daemon/default-listening.ts';
import type { AskingNode } from '../../src/daemon/enrol-node.ts';
import { startNode } from '../../src/daemon/node.ts';
import { refuse } from '../../src/node/operator/index.ts';
import {
  assert,
  decodeEnrolmentToken,
  encodeEnrolmentToken,
  inviteFromParts,
} from '../../src/node/protocol/index.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { expectToFollow, groveOf, type OperatedNode, operatedNode } from './secret-nodes.ts';

async function leaderWithToken(uses = 1) {
  const [leader] = (await groveOf()) as [OperatedNode];
  const { token } = await leader.json('token', 'create', '--uses', String(uses));
  return { leader, token: token as string };
}

describe('join with a token', () => {
  // i[verify grove.join-token]
  it('joins a running node, may be repeated, and leaves a refused node running', async () => {
    const { leader, token } = await leaderWithToken();
    const [site, late] = [await operatedNode(), await operatedNode()];
    expect((await site.attempt('join', token.slice(0, -9))).exitCode).toBe(2);
    expect(await site.run('join', token)).toContain('joined grove');
    expect(await site.json('grove', 'join', token)).toMatchObject({ already_member: true });
    expect((await late.attempt('join', token)).exitCode).toBe(1);
    expect(await late.json('grove', 'status')).toMatchObject({ is_member: false });
    expect(await leader.json('members')).toHaveLength(2);
  });

  // i[verify grove.join-token]
  it('takes a member of another grove only with --instead, and does not use the token before', async () => {
    const { leader, token } = await leaderWithToken();
    const [, site] = (await groveOf('site')) as [OperatedNode, OperatedNode];
    expect((await site.attempt('join', token)).exitCode).toBe(1);
    expect(await leader.json('members')).toHaveLength(1);
    await site.run('join', token, '--instead');
    await expectToFollow(leader, site);
  });
});

// t[verify dial.own-address]
it.each([{ tcp: false }, { quic: false }])(
  'a node that has the address of its token or invite says so, and suspects no takeover: %j',
  async (carriers) => {
    const { leader, token } = await leaderWithToken();
    const { invite } = await leader.json('invite', 'a'.repeat(64), 'site');
    const read = decodeEnrolmentToken(token);
    assert(read.ok, 'the token is valid');
    const inviters = leader.listening.map((address) => ({ address, fingerprint: 'b'.repeat(64) }));
    const throughHub = encodeEnrolmentToken({ ...read.value, invite: { ...read.value.invite, inviters } });
    await leader.close();
    const twin = await operatedNode({ listen: leader.listening, ...carriers });
    for (const given of [token, throughHub, invite]) {
      const { exitCode, stderr } = await twin.attempt('join', given);
      expect(exitCode).not.toBe(0);
      expect(stderr).toContain(`${leader.listening[0]} is this node's own address`);
      expect(stderr).toContain('--advertise');
      expect(stderr).not.toContain('takes over');
    }
  },
);

describe('a node without the setting listen', () => {
  function inviteAt(address: string) {
    const invite = inviteFromParts(address, 'a'.repeat(64), 'a'.repeat(64));
    assert(invite.ok, 'the invite is valid');
    return invite.value;
  }

  it.each([{ tcp: false }, { quic: false }])(
    'moves back only while no join has succeeded: %j',
    async (carriers) => {
      const { path: dataDir, remove } = temporaryDirectory();
      onTestFinished(remove);
      const reload = async () => join(false);
      const node = await startNode({ dataDir, listen: ['127.0.0.1:0'], ...carriers, reload });
      onTestFinished(node.close);
      // The joins dial nobody, and need no token.
      const answers: boolean[] = [];
      const execute = preparingJoins(
        {
          ...node.control,
          execute: async () =>
            answers.shift() ? { ok: true, value: {} } : refuse('not_found', 'nobody answers'),
        },
        { ...({} as AskingNode), listening: new DefaultListening(dataDir, node.endpoint) },
      );
      function join(succeeds: boolean): ReturnType<typeof node.served.execute> {
        answers.push(succeeds);
        return execute(
          { type: 'join', invite: inviteAt('192.0.2.7:7891') },
          { kind: 'node', id: node.fingerprint, display: 'test' },
        );
      }
      const state = () => ({
        isOnLoopback: node.endpoint.listening[0] === node.listening[0],
        hasFile: readdirSync(dataDir).includes('listen-everywhere'),
      });

      // The operator's connection outlives both moves.
      expect((await ctl(['--data-dir', dataDir, 'reload'])).stderr).toContain('nobody answers');
      expect(state()).toEqual({ isOnLoopback: true, hasFile: false });
      await Promise.all([join(false), join(true)]);
      await join(false);
      expect(state()).toEqual({ isOnLoopback: false, hasFile: true });
    },
  );

  it.each([{ tcp: false }, { quic: false }])(
    'moves to all addresses for another machine, keeps its connections, and stays there after a restart: %j',
    async (carriers) => {
      const { path: dataDir, remove } = temporaryDirectory();
      onTestFinished(remove);
      const start = async () => {
        const node = await startNode({ dataDir, listen: ['127.0.0.1:0'], ...carriers, reload });
        onTestFinished(node.close);
        const listening = new DefaultListening(dataDir, node.endpoint);
        await listening.resume();
        return { node, listening };
      };
      // Moves in the middle of a request, as a join does, but dials nobody.
      const reload = async (): Promise<{ ok: true; value: string[] }> => {
        await listening.reach(inviteAt('192.0.2.7:7891'));
        return { ok: true, value: ['moved'] };
      };
      const { node, listening } = await start();
      await listening.reach(inviteAt('127.0.0.1:9'));
      expect(node.endpoint.listening).toEqual(node.listening);

      expect((await ctl(['--data-dir', dataDir, '--json', 'reload'])).stdout).toContain('"moved"');
      const wildcard = /^(?:\[::\]|0\.0\.0\.0):/;
      expect(node.endpoint.listening[0]?.replace(wildcard, '')).toBe(node.listening[0]?.split(':')[1]);
      expect(node.control.status().problems.map(({ code }) => code)).not.toContain('loopback-only');

      await node.close();
      expect((await start()).node.endpoint.listening).toEqual([expect.stringMatching(wildcard)]);
    },
  );
});
