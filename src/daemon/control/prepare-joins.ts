/** The steps before an operator's join: the node listens where it can reach the grove, and exchanges a token for an invite. */
import { type GroveCommand, type NodeControl, refuse } from '../../operator/index.ts';
import type { Invite } from '../../protocol/index.ts';
import type { Refusal, Verdict } from '../../protocol/types.ts';
import { type AskingNode, askWithToken } from '../enrol-node.ts';

type Join = Extract<GroveCommand, { type: 'join' }>;

interface JoiningNode extends AskingNode {
  /** Rejects with the reason when the node cannot listen where the invite's members are reached. */
  reach(invite: Invite): Promise<void>;
}

// i[impl grove.join-token]
export function preparingJoins(control: NodeControl, node: JoiningNode): NodeControl {
  /** How to withdraw each join that is being prepared, by request id. */
  const withdrawals = new Map<string | undefined, () => void>();

  async function inviteFor({ invite, secret, instead }: Join): Promise<Verdict<Invite, Refusal>> {
    const status = control.status();
    const isNewcomer = !status.is_member || (instead === true && status.grove_id !== invite.grove_id);
    // The supervisor refuses a member of another grove, which must not open a port or use up the token.
    if (!isNewcomer && status.grove_id !== invite.grove_id) return { ok: true, value: invite };
    try {
      await node.reach(invite);
    } catch (error) {
      return refuse('requirements_invalid', error instanceof Error ? error.message : String(error));
    }
    if (secret === undefined || !isNewcomer) return { ok: true, value: invite };
    const enrolled = await askWithToken({ invite, secret }, node);
    if (enrolled.ok) return { ok: true, value: enrolled.value.invite };
    return refuse(
      enrolled.reason.kind === 'later' ? 'not_found' : 'requirements_invalid',
      enrolled.reason.message,
    );
  }

  function inviteUnlessWithdrawn(join: Join): Promise<Verdict<Invite, Refusal>> {
    return new Promise<Verdict<Invite, Refusal>>((resolve, reject) => {
      withdrawals.set(join.requestId, () =>
        resolve(refuse('requirements_invalid', 'the join was withdrawn', { withdrawn: true })),
      );
      inviteFor(join).then(resolve, reject);
    }).finally(() => withdrawals.delete(join.requestId));
  }

  return {
    ...control,
    execute: (command, actor) => {
      if (command.type === 'join')
        return inviteUnlessWithdrawn(command).then((invite) =>
          invite.ok ? control.execute({ ...command, invite: invite.value }, actor) : invite,
        );
      const withdraw = command.type === 'withdraw' ? withdrawals.get(command.requestId) : undefined;
      if (withdraw === undefined) return control.execute(command, actor);
      withdraw();
      return Promise.resolve({ ok: true, value: { withdrawn: true } });
    },
  };
}
