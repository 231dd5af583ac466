/** Makes the params what they were at a version, as `seedling-ctl revert` does, after showing what that changes. */

import { useState } from 'preact/hooks';
import { namesOf } from '../data/plain-words.ts';
import { type RevertTarget, revertTitle } from '../grove/dialog-state.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Tick } from '../parts/tick.tsx';
import { GoingBack } from './going-back.tsx';

interface RevertDialogProps extends RevertTarget {
  /** Of a replaced version, whose number another version has too. */
  readonly hash?: string | undefined;
}

export function RevertDialog({ seq, hash, names = [], level }: RevertDialogProps) {
  const [secrets, setSecrets] = useState(false);
  const [groups, setGroups] = useState(false);
  const title = revertTitle({ seq, names });
  const isWhole = names.length === 0;
  const wanted = {
    ...(hash === undefined ? { seq } : { hash }),
    ...(isWhole ? {} : { names }),
    ...level,
    ...(secrets ? { secrets } : {}),
    ...(groups ? { groups } : {}),
  };
  return (
    <Dialog title={title}>
      <GoingBack method="/grove/revert" wanted={wanted} submit="Revert" message={title}>
        {(preview) => {
          const changedSecrets = namesOf(preview?.secrets_changed);
          const unreadable = namesOf(preview?.secrets_unreadable);
          return (
            <>
              <p>
                A new version gives {isWhole ? 'params' : names.join(', ')} the values that{' '}
                {names.length === 1 ? 'it' : 'they'} had at version {seq}. Nobody is invited or revoked.
              </p>
              {isWhole && (
                <Tick text="Put back the lists of the groups too" value={groups} change={setGroups} />
              )}
              {isWhole && (changedSecrets !== '' || secrets) && (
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
