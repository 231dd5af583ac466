/** The lists of members, peers and params: the node's rows, with what deploying knows about each. */

import {
  type LevelParam,
  type NamedMember,
  ownParams,
  type ParamStatus,
  type PeerStatus,
  paramsParams,
  pauseAfter,
  readLevel,
  readMembers,
  result,
} from '../../../node/operator/index.ts';
import type { Refusal, Result } from '../../../node/protocol/types.ts';
import { type DeployCaller, type DeployView, method } from '../../method.ts';
import type { MemberStatus } from '../contract/rollout-results.ts';
import { withFollowers } from '../fleet/followers.ts';
import { statusesOf } from '../fleet/rollout.ts';

/** A member's state in the lists of members and of peers. */
export interface MemberProgress extends Pick<MemberStatus, 'state' | 'since' | 'text' | 'lost' | 'program'> {
  /** The newest version that the member is known to have. */
  readonly last_seq: number | null;
}

export interface ListedMember extends NamedMember, Partial<MemberProgress>, Pick<MemberStatus, 'machine'> {
  /** Absent for a member without groups. */
  readonly groups?: readonly string[];
  /** The member reports that it allows `run`. Older releases do not report this. */
  readonly allows_run?: true;
}

export interface ListedPeer extends PeerStatus, Partial<MemberProgress> {}

export interface ListedParam extends LevelParam, Pick<ParamStatus, 'followers' | 'followers_unknown'> {}

export const listMethods = {
  /** The members of the version in force. */
  '/grove/members': method({
    role: 'read',
    paged: true,
    result: result<readonly ListedMember[]>(),
    run: (call) => readMembers(call.node),
    describePage: ({ node }, rows) => withProgress(node, rows, { showsMachine: true }),
  }),
  /** The links to the other members, and their addresses. */
  '/grove/peers': method({
    role: 'read',
    paged: true,
    result: result<readonly ListedPeer[]>(),
    run: (call) => call.node.peers(),
    describePage: ({ node }, rows) => withProgress(node, rows, { showsMachine: false }),
  }),
  /**
   * The values of this node, or with `on` those of a member or a group. With `name`, only the value of that
   * param.
   */
  '/grove/params': method({
    role: 'read',
    paged: true,
    params: paramsParams,
    result: result<readonly ListedParam[]>(),
    run: ({ node }: Pick<DeployCaller, 'node'>, { on, name }) =>
      on === undefined ? readOwnParams(node, name) : readLevel(node, on, name),
  }),
};

export function readOwnParams(node: DeployView, name?: string): Result<readonly ParamStatus[], Refusal> {
  const own = ownParams(node, name);
  return own.ok ? { ok: true, value: withFollowers(node, own.value) } : own;
}

// i[impl grove.standing]
async function withProgress<Row extends { readonly fingerprint: string }>(
  node: DeployView,
  rows: readonly Row[],
  { showsMachine }: { readonly showsMachine: boolean },
): Promise<readonly Row[]> {
  const statuses = statusesOf(node, new Set(rows.map(({ fingerprint }) => fingerprint)));
  await pauseAfter(statuses);
  const known = new Map(statuses.map((member) => [member.fingerprint, member]));
  return rows.map((row) => {
    const status = known.get(row.fingerprint);
    if (status === undefined) return row;
    const { state, since, text, seq: last_seq, lost, program, machine, features } = status;
    const run = showsMachine && features?.includes('allow-run') && { allows_run: true };
    const progress: Record<keyof MemberProgress, unknown> = { last_seq, state, since, text, lost, program };
    return { ...row, ...progress, ...(machine && showsMachine && { machine }), ...run };
  });
}
