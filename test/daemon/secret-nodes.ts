/** Real nodes in this process, operated through the command line, for the tests about secrets and levels. */
import { expect, onTestFinished, vi } from 'vitest';
import { startNode } from '../../src/daemon/node.ts';
import type { NodeOptions } from '../../src/daemon/node-options.ts';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { wantedVersion } from '../../src/node/operator/grove-view.ts';
import { type Payload, secretsByKey } from '../../src/node/protocol/index.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { withDatabase } from '../support/migrated-database.ts';

export type OperatedNode = Awaited<ReturnType<typeof operatedNode>>;

export async function operatedNode(options: Partial<NodeOptions> = {}) {
  const { path, remove } = temporaryDirectory();
  const { dataDir = withDatabase(path) } = options;
  const node = await startNode({ dataDir, listen: ['127.0.0.1:0'], ...options });
  onTestFinished(async () => {
    await node.close();
    remove();
  });
  const attempt = (...words: readonly string[]) => ctl(['--data-dir', dataDir, ...words]);
  /** All that a successful command prints. */
  const run = async (...words: readonly string[]) => {
    const { exitCode, stdout, stderr } = await attempt(...words);
    expect(exitCode, `${words.join(' ')}: ${stderr}`).toBe(0);
    return stdout + stderr;
  };
  const json = async (...words: readonly string[]) => JSON.parse((await attempt('--json', ...words)).stdout);
  return { ...node, dataDir, attempt, run, json };
}

/**
 * A leader `office`, and members of these labels whose reports it has. Without its report a member gets no
 * secret, and a trial counts it as following every param.
 */
export async function groveOf(...labels: readonly string[]): Promise<OperatedNode[]> {
  const leader = await operatedNode();
  await leader.run('grove', 'init', '--label', 'office');
  const nodes = [leader];
  for (const label of labels) {
    const member = await operatedNode();
    await member.run(
      'grove',
      'join',
      (await leader.json('grove', 'invite', member.fingerprint, label)).invite,
    );
    nodes.push(member);
  }
  const unsettled = () =>
    rolloutOf(leader.served).members.filter(({ is_self, apps }) => !is_self && apps?.waiting !== 0);
  await vi.waitFor(() => expect(unsettled()).toEqual([]), 30_000);
  return nodes;
}

/** The node again, with its data directory and its address. */
export async function restarted(
  { close, dataDir, listening }: OperatedNode,
  options: Partial<NodeOptions> = {},
): Promise<OperatedNode> {
  await close();
  return operatedNode({ ...options, dataDir, listen: listening });
}

export function payloadOf({ served }: OperatedNode): Payload {
  const current = wantedVersion(served);
  if (!current.ok) throw new Error(current.reason.message);
  return current.value;
}

export async function expectToFollow(
  leader: OperatedNode,
  ...members: readonly OperatedNode[]
): Promise<void> {
  await vi.waitFor(() => {
    for (const member of members) expect(payloadOf(member)).toEqual(payloadOf(leader));
  }, 30_000);
}

export function codesOf({ control }: OperatedNode): readonly string[] {
  return control.status().problems.map(({ code }) => code);
}

/** The values that `reader` can open with its key in the payload of `holder`. */
export function openedBy(reader: OperatedNode, holder = reader): readonly string[] {
  const payload = payloadOf(holder);
  return [...secretsByKey(payload).values()]
    .flat()
    .flatMap((secret) => reader.served.system.openSecret(payload, secret) ?? []);
}
