/** Forming a grove of real nodes, and publishing to it. */
import { expect, vi } from 'vitest';
import type { Rollout } from '../../src/deploy/operate/contract/rollout-results.ts';
import type { PeerStatus } from '../../src/node/operator/served-node.ts';
import { askUntil, connectLocally, type Daemon, deadlineMs, type Place } from './support.ts';

/** Makes `leader` found a grove that the others join, and waits until a param has come to all. */
export async function formGrove(place: Place, leader: Daemon, ...others: readonly Daemon[]): Promise<void> {
  await leader.ask('grove', 'init', '--label', 'leader');
  for (const [index, member] of others.entries()) {
    const invited = (await leader.ask('grove', 'invite', member.fingerprint, `member ${index}`)) as {
      readonly invite: string;
    };
    await member.ask('grove', 'join', invited.invite);
  }
  await publishTo(place, leader, others, 'kia ora');
}

/** Sets a param on the leader and waits until the others have it. */
export async function publishTo(
  place: Place,
  leader: Daemon,
  others: readonly Daemon[],
  value: string,
): Promise<void> {
  const watches = await Promise.all(others.map((member) => place.follow(member)));
  await leader.ask('grove', 'param', 'set', 'greeting', value);
  for (const watch of watches) {
    await watch.until(async () => {
      const answer = await watch.client.request('/grove/params');
      const params = (answer.ok ? answer.value : []) as readonly { readonly value: string }[];
      return params.some((param) => param.value === value) ? true : null;
    }, `the param on ${watch.client.fingerprint}`);
  }
}

/**
 * Waits until the leader knows of one app that follows on each of these nodes. `rollout --wait` can end
 * before it hears of a new app.
 */
export async function appsReported(leader: Daemon, ...nodes: readonly Daemon[]): Promise<void> {
  const following = async () => {
    const { members } = (await leader.ask('grove', 'rollout')) as unknown as Rollout;
    return members.filter(({ apps }) => apps?.followed === 1).map(({ fingerprint }) => fingerprint);
  };
  const all = expect.arrayContaining(nodes.map(({ fingerprint }) => fingerprint));
  // `expect.poll` cannot run in `beforeAll`.
  await vi.waitFor(async () => expect(await following()).toEqual(all), {
    timeout: deadlineMs,
    interval: 250,
  });
}

/**
 * Resolves when a leader knows that all linked members hold its newest version. A member without it gets no
 * proof of its removal.
 */
export async function levelWith(leader: Daemon): Promise<void> {
  const { current_seq } = (await leader.ask('grove', 'status')) as { readonly current_seq: number };
  await peersAre(
    leader,
    (peers) => peers.every(({ connected, seq }) => !connected || seq === current_seq),
    'level peers',
  );
}

/**
 * Resolves when every pair of these nodes has a link. `grove join` may return before the others have heard of
 * the member.
 */
export async function allLinked(...nodes: readonly Daemon[]): Promise<void> {
  for (const node of nodes) {
    const others = nodes.filter((other) => other !== node);
    const hasAll = (peers: readonly PeerStatus[]) =>
      others.every(({ fingerprint }) =>
        peers.some((peer) => peer.connected && peer.fingerprint === fingerprint),
      );
    await peersAre(node, hasAll, 'links to the other nodes');
  }
}

async function peersAre(
  node: Daemon,
  isSo: (peers: readonly PeerStatus[]) => boolean,
  what: string,
): Promise<void> {
  const client = await connectLocally(node.dataDir);
  const check = (peers: unknown) => (isSo(peers as readonly PeerStatus[]) ? true : null);
  await askUntil(client, '/grove/peers', check, what).finally(() => client.dispose());
}
