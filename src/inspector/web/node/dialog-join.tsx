/** The dialog for joining a grove, with an invite or with its separate parts. */
import { useState } from 'preact/hooks';
import { useDraft } from '../data/drafts.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import type { DialogOf } from '../grove/dialog-state.ts';
import { Field } from '../parts/field.tsx';
import { Tick } from '../parts/tick.tsx';

interface Parts {
  readonly address: string;
  readonly inviter: string;
  readonly leader: string;
}

const nothing: Parts = { address: '', inviter: '', leader: '' };

/** `join-instead`: the node is in a grove, and leaves it for the other one. */
export function JoinDialog({ kind }: DialogOf<'join' | 'join-instead'>) {
  const instead = kind === 'join-instead';
  const draft = useDraft('join', { invite: '', parts: nothing });
  const { invite, parts } = draft.typed;
  const [rollback, setRollback] = useState(false);
  // The parts are folded away, so text that was left there must not spoil an invite.
  const hasParts = invite.trim() === '' && Object.values(parts).some((part) => part !== '');
  return (
    <ChangeDialog
      title={instead ? 'Join another grove instead' : 'Join with an invite'}
      method="/grove/join"
      params={() => ({
        ...(hasParts ? paramsOf(parts) : { invite: invite.trim() }),
        ...(rollback ? { accept_rollback: true } : {}),
        ...(instead ? { instead } : {}),
      })}
      submit={instead ? 'Leave the grove, and join' : 'Join'}
      dangerous={instead}
      expects={false}
      close={draft.close}
      said={(seq) => `Joined. This node has version ${seq}.`}
      warnings={({ members_back: back = [] }) => {
        const text = `This grove lists members that were revoked in the grove that this node left: ${back.map(({ label }) => label).join(', ')}. Unless that is meant, revoke them on the leader before you set a secret.`;
        return back.length > 0 ? [text] : [];
      }}
    >
      {instead && (
        <p class="warning">
          This node leaves its present grove for the other one, and gets that one's params. Apps go on
          following the params of the same names. If it cannot join, it returns to its grove. To come back
          later, it needs an invite.
        </p>
      )}
      <Field
        label="Invite"
        kind="lines"
        value={invite}
        change={(text) => draft.change({ invite: text, parts })}
        hint="The line with grove1: in it, from the operator of the leader; what was copied around it does no harm. It says where to connect and whom to trust there."
        required={!hasParts}
        monospaced
      />
      <WithoutInvite parts={parts} change={(changed) => draft.change({ invite, parts: changed })} />
      <details>
        <summary>The leader was restored from a backup</summary>
        <Tick
          text="Accept a grove with a lower version than this node has seen before"
          value={rollback}
          change={setRollback}
        />
      </details>
    </ChangeDialog>
  );
}

interface WithoutInviteProps {
  readonly parts: Parts;
  readonly change: (parts: Parts) => void;
}

/** The form without an invite, for a leader behind a router that does not know its own public address. */
function WithoutInvite({ parts, change }: WithoutInviteProps) {
  return (
    <details>
      <summary>There is no invite, only an address and fingerprints</summary>
      <Field
        label="Address of a member"
        value={parts.address}
        change={(address) => change({ ...parts, address })}
        hint="Where it listens, with its port: 192.0.2.7:7891."
        monospaced
      />
      <Field
        label="Fingerprint of that member"
        value={parts.inviter}
        change={(inviter) => change({ ...parts, inviter })}
        monospaced
      />
      <Field
        label="Fingerprint of the leader"
        value={parts.leader}
        change={(leader) => change({ ...parts, leader })}
        hint="The same, where that member is the leader."
        monospaced
      />
    </details>
  );
}

function paramsOf({ address, inviter, leader }: Parts) {
  return { address: address.trim(), inviter_fp: inviter.trim(), leader_fp: leader.trim() };
}
