/**
 * The steps before an operator's join: the node listens where it can reach the grove, and exchanges a token
 * for an invite.
 */

import { type Execute, type GroveCommand, refuse, type ServedNode } from '../../node/operator/index.ts';
import { errorText, type Invite } from '../../node/protocol/index.ts';
import type { Refusal, RequestActor, Result } from '../../node/protocol/types.ts';
import type { DefaultListening } from '../default-listening.ts';
import { type AskingNode, askWithToken } from '../enrol-node.ts';

type Join = Extract<GroveCommand, { type: 'join' }>;

interface JoiningNode extends AskingNode {
  /** Null when an option says where the node listens. */
  readonly listening: DefaultListening | null;
}

// i[impl grove.join-token]
export function preparingJoins(control: Pick<ServedNode, 'status' | 'execute'>, node: JoiningNode): Execute {
  /** How to withdraw each join that is being prepared, by request id. */
  const withdrawals = new Map<string | undefined, () => void>();
  /** Joins that overlap share one move of the listening address, so the last of them settles it. */
  let overlapping: { count: number; succeeded: boolean; readonly groveBefore: string | null } | null = null;

  async function inviteFor({ invite, secret, instead }: Join): Promise<Result<Invite, Refusal>> {
    const status = control.status();
    const isNewcomer = !status.is_member || (instead === true && status.grove_id !== invite.grove_id);
    // The supervisor refuses a member of another grove, which must not open a port or use up the token.
    if (!isNewcomer && status.grove_id !== invite.grove_id) return { ok: true, value: invite };
    try {
      await node.listening?.reach(invite);
    } catch (error) {
      return refuse('requirements_invalid', errorText(error));
    }
    if (secret === undefined || !isNewcomer) return { ok: true, value: invite };
    const enrolled = await askWithToken({ invite, secret }, node);
    if (enrolled.ok) return { ok: true, value: enrolled.value.invite };
    return refuse(
      enrolled.reason.kind === 'later' ? 'not_found' : 'requirements_invalid',
      enrolled.reason.message,
    );
  }

  function inviteUnlessWithdrawn(join: Join): Promise<Result<Invite, Refusal>> {
    return new Promise<Result<Invite, Refusal>>((resolve, reject) => {
      withdrawals.set(join.requestId, () =>
        resolve(refuse('requirements_invalid', 'the join was withdrawn', { withdrawn: true })),
      );
      inviteFor(join).then(resolve, reject);
    }).finally(() => withdrawals.delete(join.requestId));
  }

  function currentGrove(): string | null {
    const status = control.status();
    return status.is_member ? status.grove_id : null;
  }

  async function join(command: Join, actor: RequestActor): ReturnType<Execute> {
    overlapping ??= { count: 0, succeeded: false, groveBefore: currentGrove() };
    const joins = overlapping;
    joins.count += 1;
    try {
      const invite = await inviteUnlessWithdrawn(command);
      const answer = invite.ok ? await control.execute({ ...command, invite: invite.value }, actor) : invite;
      joins.succeeded ||= answer.ok;
      return answer;
    } finally {
      joins.count -= 1;
      if (joins.count === 0) {
        overlapping = null;
        // A node that is in a new grove must not be cut off from it, whatever the join answered.
        await node.listening?.settle(
          () => joins.succeeded || ![null, joins.groveBefore].includes(currentGrove()),
        );
      }
    }
  }

  return (command, actor) => {
    if (command.type === 'join') return join(command, actor);
    const withdraw = command.type === 'withdraw' ? withdrawals.get(command.requestId) : undefined;
    if (withdraw === undefined) return control.execute(command, actor);
    withdraw();
    return Promise.resolve({ ok: true, value: { withdrawn: true } });
  };
}
