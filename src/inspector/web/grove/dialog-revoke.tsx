/** Removing a member, with what the removal does not end. Loaded with the dialogs about leaders, since it can sign a recovery. */
import { useState } from 'preact/hooks';
import { type Member, rollout, status, succession } from '../data/node.ts';
import { Tick } from '../parts/tick.tsx';
import { ChangeDialog } from './change-dialog.tsx';
import { RecoveryKeyField, recoveryParams, recoveryProblem } from './recovery-key.tsx';

const olderNamedMax = 10;

// g[impl removal.revoke]
export function RevokeDialog({ member: { fingerprint, label } }: { readonly member: Member }) {
  const [key, setKey] = useState('');
  const [isDestroyed, setDestroyed] = useState(false);
  const right = succession.value?.can_still_lead?.find((known) => known.fingerprint === fingerprint);
  const older = (rollout.value?.members ?? [])
    .filter((other) => other.is_older === true && other.fingerprint !== fingerprint)
    .map((other) => other.label);
  return (
    <ChangeDialog
      title={`Remove ${label}`}
      method="/grove/revoke"
      params={() => ({
        fingerprint,
        ...recoveryParams(key, status.value?.own_fp ?? ''),
        ...(isDestroyed ? { destroyed: true } : {}),
      })}
      submit={`Remove ${label}`}
      dangerous
      disabled={recoveryProblem(key) !== null}
      said={(seq) => `${label} is removed, as of version ${seq}.`}
    >
      <p>
        Every member closes its links with <strong>{label}</strong> and refuses it from then on. It keeps the
        parameters it has, and gets no new ones. To let it in again it has to be invited again.
      </p>
      <p>
        <code class="wrap">{fingerprint}</code>
      </p>
      {older.length > 0 && (
        <p class="warning">
          Members with an older program may still send it new parameters until they are upgraded:{' '}
          {older.slice(0, olderNamedMax).join(', ')}
          {older.length > olderNamedMax && ` and ${older.length - olderNamedMax} more`}.
        </p>
      )}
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
