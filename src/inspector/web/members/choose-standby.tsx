/**
 * Finds the member that is to be a standby. Members that are up to date are offered, because one that is off
 * could not take over.
 */

import { useState } from 'preact/hooks';
import { findCharactersMax } from '../../contract.ts';
import { isStandby, membersPageQuery, status } from '../data/node.ts';
import { useDebounced } from '../parts/debounce.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Field } from '../parts/field.tsx';
import { Loaded, useLast } from '../parts/loaded.tsx';
import { Opens } from '../parts/opens.tsx';

const offeredMax = 12;

export function ChooseStandbyDialog() {
  const [typed, setTyped] = useState('');
  const find = useDebounced(typed).slice(0, findCharactersMax);
  const reading = useLast(membersPageQuery({ find, state: 'follows', limit: offeredMax }));
  return (
    <Dialog title="Choose a standby">
      <p>
        A standby can take over if this machine is lost. Choose a member that is always on and that others can
        reach.
      </p>
      <Field label="Find a member" value={typed} change={setTyped} />
      <Loaded of={reading} what="the members">
        {({ rows }) => {
          const offered = rows.filter(
            ({ fingerprint }) => fingerprint !== status.value?.own_fp && !isStandby(fingerprint),
          );
          return (
            <div class="card-actions">
              {offered.length === 0 && <p class="empty">No other member that is up to date matches.</p>}
              {offered.map((member) => (
                <Opens key={member.fingerprint} dialog={{ kind: 'standby', member }}>
                  <bdi>{member.label}</bdi>
                </Opens>
              ))}
            </div>
          );
        }}
      </Loaded>
    </Dialog>
  );
}
