/** The dialog for inviting a node: first its fingerprint and label, then the invite as text and QR code. */

import { useEffect, useState } from 'preact/hooks';
import type { MemberName, OperatorRefusal, ResultOf } from '../../contract.ts';
import { notify } from '../app/notices.tsx';
import { useDraft } from '../data/drafts.ts';
import { request } from '../data/request.ts';
import { basisOf } from '../grove/basis.ts';
import type { DialogOf } from '../grove/dialog-state.ts';
import { ActionForm, RefusalMessage } from '../parts/action-form.tsx';
import { copyText } from '../parts/copy.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Field } from '../parts/field.tsx';
import { Icon } from '../parts/icon.tsx';
import { LabelField, useReplacement } from './label-field.tsx';

type Invited = ResultOf<'/grove/invite'>;

/** Accepts upper case and separators; the node normalises the fingerprint. */
const fingerprintPattern = '(?:[\\s:.\\-]*[0-9a-fA-F]){64}';

/** `replaced`: the label of the member whose place the new machine is to take. */
export function InviteDialog({ label: replaced = '' }: DialogOf<'invite'>) {
  const draft = useDraft(`invite ${replaced}`, { fingerprint: '', label: replaced });
  const { fingerprint, label } = draft.typed;
  const [invited, setInvited] = useState<Invited | null>(null);
  const replacement = useReplacement(fingerprint, label);
  if (invited !== null) return <Invitation label={label} invited={invited} />;
  return (
    <Dialog title="Invite a node">
      <ActionForm
        method="/grove/invite"
        params={() => ({ fingerprint: fingerprint.trim(), label: label.trim(), ...replacement.params })}
        basis={basisOf()}
        submit="Invite"
        cancel={draft.close}
        done={(answer) => {
          notify(`${label} is invited, as of version ${answer.seq}.`);
          draft.forget();
          setInvited(answer);
        }}
      >
        <Field
          label="Fingerprint of the new node"
          value={fingerprint}
          change={(text) => draft.change({ fingerprint: text, label })}
          hint="64 hex digits: its page shows them, and so does seedling-ctl fingerprint there."
          pattern={`\\s*${fingerprintPattern}\\s*`}
          required
          monospaced
        />
        <LabelField
          value={label}
          change={(text) => draft.change({ fingerprint, label: text })}
          replacement={replacement}
        />
      </ActionForm>
    </Dialog>
  );
}

/** Shows a member's invite again, in case its operator never received the first copy. */
export function InvitationDialog({ member }: { readonly member: MemberName }) {
  const { fingerprint, label } = member;
  const [invited, setInvited] = useState<Invited | null>(null);
  const [refusal, setRefusal] = useState<OperatorRefusal | null>(null);
  useEffect(() => {
    // For a key that is no member any more, this method would publish a new invite. Expecting a version that
    // is long gone prevents that.
    void request('/grove/invite', { fingerprint, expect_seq: 1 }).then((answer) => {
      if (answer.ok) return setInvited(answer.value);
      const { current_seq, field } = answer.refusal.details ?? {};
      const isRevoked = current_seq !== undefined || field === 'label';
      const message = isRevoked ? `${label} was revoked, and is no member any more` : answer.refusal.message;
      setRefusal({ code: answer.refusal.code, message });
    });
  }, [fingerprint, label]);
  if (invited !== null) return <Invitation label={label} invited={invited} />;
  return (
    <Dialog title={`The invite of ${label}`}>
      {refusal === null ? <p>Asking the node…</p> : <RefusalMessage refusal={refusal} />}
    </Dialog>
  );
}

function Invitation({ label, invited }: { readonly label: string; readonly invited: Invited }) {
  const { invite } = invited;
  return (
    <Dialog title={`${label} is invited`}>
      {invite === null ? (
        <p>
          No address of this node can be reached from elsewhere, so there is no invite to copy. Start the node
          with <code>--listen ADDR:PORT</code>, then join with the address and the fingerprints.
        </p>
      ) : (
        <>
          <p>
            Give this line to the operator of {label}: for its page, or for the command line there. It is no
            secret.
          </p>
          <textarea class="invite mono" readOnly rows={5} value={invite} aria-label="Invite" />
          <div class="form-actions">
            <button type="button" onClick={() => copyText(`seedling-ctl join ${invite}`, 'the command')}>
              <Icon name="copy" /> Copy as command
            </button>
            <button type="button" class="primary" onClick={() => copyText(invite, 'the invite')}>
              <Icon name="copy" /> Copy the invite
            </button>
          </div>
          <Code text={invite} />
        </>
      )}
    </Dialog>
  );
}

/** The code to scan. Its library is fetched now, since few pages ever need it. */
function Code({ text }: { readonly text: string }) {
  const [path, setPath] = useState<{ readonly size: number; readonly data: string } | null>(null);
  useEffect(() => {
    void import('uqr').then(({ encode }) => {
      const { size, data } = encode(text, { border: 4 });
      const cells = data.flatMap((row, y) =>
        row.flatMap((isDark, x) => (isDark ? [`M${x} ${y}h1v1h-1z`] : [])),
      );
      setPath({ size, data: cells.join('') });
    });
  }, [text]);
  return (
    <div class="code">
      {path !== null && (
        <svg viewBox={`0 0 ${path.size} ${path.size}`} role="img" aria-label="The invite as a QR code">
          <path d={path.data} />
        </svg>
      )}
    </div>
  );
}
