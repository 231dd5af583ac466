/** The dialogs that act on the apps of members: restart, diagnosis and retry. */
import '../styles/fleet.css';
import { useState } from 'preact/hooks';
import type { ResultOf } from '../../contract.ts';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import type { DialogOf } from '../grove/dialog-state.ts';
import { ActionForm } from '../parts/action-form.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Paragraph } from '../parts/sentence.tsx';

export function RestartDialog({ app, member }: DialogOf<'restart'>) {
  return (
    <ChangeDialog
      title={`Restart ${app} on ${member.label}`}
      method="/grove/restart"
      params={() => ({ app, on: member.fingerprint })}
      submit="Restart"
      expects={false}
      said={(seq) => `The restart is published as version ${seq}.`}
    >
      <p>
        The app runs its steps and its probation once more, without waiting for a window. A member that is off
        does so when it is back.
      </p>
    </ChangeDialog>
  );
}

export function DiagnoseDialog({ app, member }: DialogOf<'diagnose'>) {
  const [diagnosis, setDiagnosis] = useState<ResultOf<'/grove/diagnose'> | null>(null);
  return (
    <Dialog title={`Diagnose ${app} on ${member.label}`}>
      <ActionForm
        method="/grove/diagnose"
        params={() => ({ app, on: member.fingerprint })}
        submit={diagnosis === null ? 'Diagnose' : 'Diagnose again'}
        done={setDiagnosis}
      >
        <p>
          The member runs the <code>diagnose</code> command of the app's definition. The output is gone when
          you close this dialog.
        </p>
        {diagnosis?.failure != null && <Paragraph class="note" text={diagnosis.failure} />}
        {diagnosis?.is_cut && (
          <p class="note">
            These are the last 16 KiB of the output. Errors displace stack frames and repeated lines.
          </p>
        )}
        {diagnosis !== null && (
          <pre class="app-output diagnosis">{diagnosis.output || 'The command printed nothing.'}</pre>
        )}
      </ActionForm>
    </Dialog>
  );
}

/** Asks members to try again what they undid or failed. */
export function RetryDialog({ app, member }: DialogOf<'retry'>) {
  return (
    <ChangeDialog
      title={`Retry ${app ?? 'all apps'} on ${member?.label ?? 'all members'}`}
      method="/grove/retry"
      params={() => ({ app, on: member?.fingerprint })}
      submit="Retry"
      expects={false}
      said={(seq) => `The retry is published as version ${seq}.`}
    >
      <p>
        Undone and failed changes are tried once more, refused definitions are read again, and an app that is
        still unhealthy runs its steps again. Apps that work are left alone, and an app that is held on site
        stays held.
      </p>
      <p>A retry skips maintenance windows: a change that waits for such an app runs now.</p>
    </ChangeDialog>
  );
}
