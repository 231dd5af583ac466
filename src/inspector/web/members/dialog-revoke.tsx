/** Revoking a member, with what that does not end. It can sign a recovery, like the dialogs about leaders. */

import { useState } from 'preact/hooks';
import type { MemberName } from '../../contract.ts';
import { status, succession } from '../data/node.ts';
import { namesOf } from '../data/plain-words.ts';
import { notLoaded } from '../data/query.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import { RecoveryKeyField, recoveryParams, recoveryProblem } from '../node/recovery-key.tsx';
import { groupsQuery, valuesQuery } from '../params/values.ts';
import { Tick } from '../parts/tick.tsx';

// g[impl removal.revoke]
export function RevokeDialog({ member: { fingerprint, label } }: { readonly member: MemberName }) {
  const [key, setKey] = useState('');
  const [isDestroyed, setDestroyed] = useState(false);
  const [keepsToken, setKeepsToken] = useState(false);
  const right = succession.value?.can_still_lead?.find((known) => known.fingerprint.startsWith(fingerprint));
  return (
    <ChangeDialog
      title={`Revoke ${label}`}
      method="/grove/revoke"
      params={() => ({
        fingerprint,
        ...recoveryParams(key, status.value?.own_fp ?? ''),
        ...(keepsToken ? { keep_token: true } : {}),
        ...(isDestroyed ? { destroyed: true } : {}),
      })}
      submit={`Revoke ${label}`}
      dangerous
      changes={[{ change: 'member-removed', fingerprint, label }]}
      disabled={recoveryProblem(key) !== null || valuesQuery.value === notLoaded}
      said={(seq) => `${label} is revoked, as of version ${seq}.`}
    >
      <p>
        Every member closes its links with <strong>{label}</strong> and refuses it from then on. It keeps the
        params it has, and gets no new ones. To let it in again it has to be invited again.
      </p>
      <Dropped fingerprint={fingerprint} />
      <p>
        <code class="wrap">{fingerprint}</code>
      </p>
      <Tick text="If it came with a token, keep that token valid" value={keepsToken} change={setKeepsToken} />
      {right !== undefined && (
        <>
          <p class="warning">
            Its key can still take the grove{' '}
            {right.why === 'former-leader' ? 'as a former leader' : 'with the grant of an earlier leader'}.
            Only the recovery key ends that.
          </p>
          <RecoveryKeyField value={key} change={setKey} />
          <Tick text="Its machine is destroyed" value={isDestroyed} change={setDestroyed} />
        </>
      )}
    </ChangeDialog>
  );
}

function Dropped({ fingerprint }: Pick<MemberName, 'fingerprint'>) {
  const isIt = (member?: MemberName) => member?.fingerprint === fingerprint;
  const values = namesOf(valuesQuery.value.value?.filter(({ member }) => isIt(member)));
  const groups = namesOf(groupsQuery.value.value?.filter(({ members }) => members.some(isIt)));
  const parts = [values && `its own values of ${values}`, groups && `its place in ${groups}`].filter(Boolean);
  return parts.length === 0 ? null : <p class="warning">The grove drops {parts.join(', and ')}.</p>;
}
