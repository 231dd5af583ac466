/** Founding, leaving, renaming, and a member's address. */

import { useState } from 'preact/hooks';
import { plainLabel } from '../../../support/text/index.ts';
import type { MemberName } from '../../contract.ts';
import { useDraft } from '../data/drafts.ts';
import { about, membership } from '../data/node.ts';
import { changeOfMember } from '../grove/basis.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import { Field } from '../parts/field.tsx';
import { Tick } from '../parts/tick.tsx';
import { LabelField, labelHint, useReplacement } from './label-field.tsx';

export function InitDialog() {
  const draft = useDraft('init', about.value?.hostname ?? '');
  const { typed: label, change: setLabel } = draft;
  return (
    <ChangeDialog
      title="Found a new grove"
      method="/grove/init"
      params={() => ({ label })}
      submit="Found the grove"
      draft={draft}
      expects={false}
      said={() => `The grove is founded. ${label} is its leader and, so far, its only member.`}
    >
      <p>
        This node becomes the leader: its key signs every change. When there are other members, make one of
        them a standby, which can take over if this machine is lost.
      </p>
      <Field label="Label of this node" value={label} change={setLabel} hint={labelHint} required />
    </ChangeDialog>
  );
}

export function LeaveDialog() {
  const [sure, setSure] = useState(false);
  const isLeader = membership.value?.role === 'leader';
  const others = (membership.value?.members_count ?? 1) - 1;
  return (
    <ChangeDialog
      title="Leave the grove"
      method="/grove/leave"
      params={() => (isLeader ? { accept: ['leader-leaves'] } : {})}
      submit="Leave the grove"
      dangerous
      disabled={isLeader && !sure}
      expects={false}
      said={() => 'This node left the grove.'}
    >
      <p>
        This node closes its links and forgets the grove's params. Apps keep the values they have. To come
        back it needs a new invite.
      </p>
      {isLeader && (
        <>
          <p class="warning">
            This node is the leader. When it leaves, nobody can change this grove
            {others > 0 ? `, and its ${others} other members stay with what they have,` : ''} until a standby
            takes over. To change leaders, use “Hand over…” in a member's row.
          </p>
          <Tick text="I know that this leaves the grove without a leader" value={sure} change={setSure} />
        </>
      )}
    </ChangeDialog>
  );
}

export function RenameDialog({ member }: { readonly member: MemberName }) {
  const draft = useDraft(`rename ${member.fingerprint}`, member.label);
  const { typed: label, change: setLabel } = draft;
  const replacement = useReplacement(member.fingerprint, label);
  return (
    <ChangeDialog
      title={`Rename ${member.label}`}
      method="/grove/rename"
      params={() => ({ fingerprint: member.fingerprint, label: label.trim(), ...replacement.params })}
      submit="Rename"
      draft={draft}
      changes={[{ change: 'member-added', fingerprint: member.fingerprint, label: plainLabel(label) }]}
      changed={(since) => changeOfMember(member, since)}
      said={(seq) => `${member.label} is called ${label.trim()}, as of version ${seq}.`}
    >
      <LabelField value={label} change={setLabel} replacement={replacement} />
    </ChangeDialog>
  );
}

export function AddAddressDialog({ member: { fingerprint, label } }: { readonly member: MemberName }) {
  const draft = useDraft(`address ${fingerprint}`, '');
  const { typed: address, change: setAddress } = draft;
  return (
    <ChangeDialog
      title={`Add an address of ${label}`}
      method="/grove/peers/add"
      params={() => ({ fingerprint, address: address.trim() })}
      submit="Add the address"
      draft={draft}
      expects={false}
      said={() => `This node dials ${label} at ${address.trim()} now, and later.`}
    >
      <p>For a member that moved, or that this node does not find. Only this node is told.</p>
      <Field
        label="Address"
        value={address}
        change={setAddress}
        hint="An IP address or a name, with the port: 192.0.2.7:7891 or clinic-7.example.org:7891."
        required
        monospaced
      />
    </ChangeDialog>
  );
}
