/** Makes the params what they were at a version, as `seedling-ctl revert` does, after showing what that changes. */

import { useState } from 'preact/hooks';
import { closeDialog } from '../grove/dialog-state.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Tick } from '../parts/tick.tsx';
import { GoingBack } from './going-back.tsx';

interface RevertDialogProps {
  readonly seq: number;
  /** Of a replaced version, whose number another version has too. */
  readonly hash?: string | undefined;
  /** Only this param. */
  readonly name?: string | undefined;
}

// w[impl view.revert]
export function RevertDialog({ seq, hash, name }: RevertDialogProps) {
  const [secrets, setSecrets] = useState(false);
  const [groups, setGroups] = useState(false);
  const title = `Revert ${name === undefined ? '' : `${name} `}to version ${seq}`;
  const wanted = {
    ...(hash === undefined ? { seq } : { hash }),
    ...(name === undefined ? {} : { names: [name] }),
    ...(secrets ? { secrets } : {}),
    ...(groups ? { groups } : {}),
  };
  return (
    <Dialog title={title} close={closeDialog}>
      <GoingBack method="/grove/revert" wanted={wanted} submit="Revert" message={title}>
        {(preview) => {
          const changedSecrets = namesOf(preview?.secrets_changed);
          const unreadable = namesOf(preview?.secrets_unreadable);
          return (
            <>
              <p>
                A new version gives{' '}
                {name === undefined ? 'params the values that they' : `${name} the values that it`} had at
                version {seq}. Nobody is invited or revoked.
              </p>
              {name === undefined && (
                <Tick text="Put back the lists of the groups too" value={groups} change={setGroups} />
              )}
              {name === undefined && (changedSecrets !== '' || secrets) && (
                <Tick
                  text={`Also revert the secrets that changed since: ${changedSecrets}`}
                  value={secrets}
                  change={setSecrets}
                />
              )}
              {unreadable !== '' && (
                <p class="warning">This leader cannot open the old value of {unreadable}: set it anew.</p>
              )}
            </>
          );
        }}
      </GoingBack>
    </Dialog>
  );
}

function namesOf(secrets: readonly { readonly name: string }[] = []): string {
  return [...new Set(secrets.map(({ name }) => name))].join(', ');
}
