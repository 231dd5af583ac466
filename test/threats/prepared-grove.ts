/**
 * A grove of real nodes in this process, with all that a grove can have: standbys, a recovery key, secrets
 * and a token. Some of its nodes have joined and were stopped, so that a test can play them by hand with
 * their keys.
 */
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { type GroveNode, startNode } from '../../src/daemon/node.ts';
import type { NodeOptions } from '../../src/daemon/node-options.ts';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { signedPayloadOf } from '../../src/node/operator/grove-view.ts';
import type { Json, SignedPayload } from '../../src/node/protocol/index.ts';
import { type Identity, loadIdentity } from '../../src/node/transport/index.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { hostileEndpoint, type Line, openLink, versionLine } from '../processes/hostile-peer.ts';

export const secretValues = { everybody: 'secret of all members', few: 'secret of the reader' } as const;

const patience = { timeout: 40_000, interval: 200 };

export interface RealNode {
  readonly node: GroveNode;
  readonly dataDir: string;
  readonly address: string;
  readonly fingerprint: string;
  readonly identity: Identity;
  /** Runs `seedling-ctl --json`, which must succeed. */
  ask(...argv: readonly string[]): Promise<{ readonly [field: string]: Json }>;
  /** The payload in force. */
  held(): SignedPayload;
}

export class PreparedGrove {
  readonly #place = temporaryDirectory();
  readonly #nodes = new Map<string, RealNode>();
  readonly recoveryKey = join(this.#place.path, 'recovery.key');
  token = '';

  /**
   * `leader`, `reader` and `member` run. `insider`, `former`, `standby` and `dropped`, a second standby, are
   * stopped.
   */
  async prepare(): Promise<void> {
    const leader = await this.start('leader');
    await leader.ask('grove', 'init', '--label', 'leader');
    const played = ['insider', 'former', 'standby', 'dropped'];
    for (const name of ['reader', 'member', ...played]) {
      const joining = await this.start(name);
      const { invite } = await leader.ask('grove', 'invite', joining.fingerprint, name);
      await joining.ask('grove', 'join', String(invite));
    }
    // A report that came after the secrets would have the leader publish their keys in the middle of a test.
    for (const name of ['reader', 'member', ...played]) await this.#reported(name);
    await leader.ask('grove', 'recovery-key', 'create', this.recoveryKey);
    for (const name of ['standby', 'dropped']) await leader.ask('grove', 'standby', 'add', name);
    await this.setSecret('everybody', secretValues.everybody);
    await this.setSecret('few', secretValues.few, '--for', 'reader');
    this.token = String((await leader.ask('grove', 'token', 'create', '--uses', '5')).token);
    await this.spread(['reader', 'member', ...played]);
    await Promise.all(played.map((name) => this.stop(name)));
  }

  /**
   * Waits for the member's report first, because a trial treats a member that never reported as following
   * every param.
   */
  async stop(name: string): Promise<void> {
    await this.#reported(name);
    await this.named(name).node.close();
  }

  async #reported(name: string): Promise<void> {
    const { fingerprint } = this.named(name);
    const seen = () =>
      rolloutOf(this.named('leader').node.served).members.find(
        (member) => member.fingerprint === fingerprint,
      );
    await vi.waitFor(() => expect(seen()?.apps?.waiting).toBe(0), patience);
  }

  async start(name: string, more: Partial<NodeOptions> = {}): Promise<RealNode> {
    const dataDir = join(this.#place.path, name);
    const node = await startNode({ dataDir, listen: ['127.0.0.1:0'], ...more });
    const started: RealNode = {
      node,
      dataDir,
      address: node.listening[0] ?? '',
      fingerprint: node.fingerprint,
      identity: loadIdentity(dataDir),
      ask: async (...argv) => {
        const { exitCode, stdout, stderr } = await ctl(['--data-dir', dataDir, '--json', ...argv]);
        expect(exitCode, `${argv.join(' ')}: ${stdout}${stderr}`).toBe(0);
        return JSON.parse(stdout);
      },
      held: () => {
        const signed = signedPayloadOf(node.served);
        if (!signed.ok) throw new Error(signed.reason.message);
        return signed.value as SignedPayload;
      },
    };
    this.#nodes.set(name, started);
    return started;
  }

  named(name: string): RealNode {
    const found = this.#nodes.get(name);
    if (found === undefined) throw new Error(`no node is named ${name}`);
    return found;
  }

  async setSecret(name: string, value: string, ...flags: readonly string[]): Promise<void> {
    const set = ['grove', 'param', 'set', name, '--kind', 'password', '--file', '-', ...flags];
    expect(await ctl(['--data-dir', this.named('leader').dataDir, ...set], { stdin: value })).toMatchObject({
      exitCode: 0,
    });
  }

  /** Waits until these nodes hold the payload of `from`. */
  async spread(names: readonly string[] = ['reader', 'member'], from = 'leader'): Promise<void> {
    const isSame = (name: string) => this.named(name).held().signature === this.named(from).held().signature;
    await vi.waitFor(() => expect(names.filter((name) => !isSame(name))).toEqual([]), patience);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map(({ node }) => node.close()));
    this.#place.remove();
  }
}

/**
 * Greets a node with the key of `from`, claiming the version `seq`, and offers payloads. Returns all that the
 * node said. A last line that is no message makes the node end the link, after it has dealt with the lines
 * before. With `stays`, the node has to end it by itself.
 */
export async function talk(
  from: Pick<RealNode, 'identity'>,
  to: RealNode,
  {
    seq = 1,
    offers = [],
    stays = false,
  }: { readonly seq?: number; readonly stays?: boolean; readonly offers?: readonly SignedPayload[] },
) {
  const endpoint = await hostileEndpoint(from.identity);
  try {
    const peer = await openLink(endpoint, to);
    const hello = {
      type: 'hello',
      grove_id: to.held().payload.grove_id,
      our_seq: seq,
      our_payload_hash: 'ab'.repeat(32),
      our_role: 'follower',
      our_fingerprint: from.identity.fingerprint,
      protocol_version: 2,
      large: true,
      nonce: 77,
    };
    for (const line of [JSON.stringify(hello), ...offers.map(versionLine)]) peer.send(line);
    const first = await Promise.race([peer.lines.next().then((line) => [line]), peer.closed.then(() => [])]);
    if (!stays) peer.send('no message');
    const closed = await peer.closed;
    const lines: readonly Line[] = [...first, ...peer.lines.waitingValues];
    return { lines, closed };
  } finally {
    await endpoint.close();
  }
}
