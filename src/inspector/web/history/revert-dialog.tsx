/** Makes the params what they were at a version, as `seedling-ctl revert` does, after showing what that changes. */

import { useEffect, useState } from 'preact/hooks';
import type { ResultOf } from '../../contract.ts';
import { status } from '../data/node.ts';
import { type Answer, request } from '../data/request.ts';
import { closeDialog } from '../grove/dialog-state.ts';
import {
  announce,
  isIncomplete,
  optionParams,
  PublishFields,
  plainPublish,
  submitText,
} from '../params/publish-options.tsx';
import { ActionForm, Refusal } from '../parts/action-form.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Tick } from '../parts/tick.tsx';
import { ChangeList } from './change-list.tsx';

interface RevertDialogProps {
  readonly seq: number;
  /** Of a replaced version, whose number another version has too. */
  readonly hash?: string | undefined;
  /** Only this param. */
  readonly name?: string | undefined;
}

type Reverted = ResultOf<'/grove/revert'>;

// w[impl view.revert]
export function RevertDialog({ seq, hash, name }: RevertDialogProps) {
  const [options, setOptions] = useState({
    ...plainPublish,
    message: `Revert ${name === undefined ? '' : `${name} `}to version ${seq}`,
  });
  const [secrets, setSecrets] = useState(false);
  const [groups, setGroups] = useState(false);
  const [answer, setAnswer] = useState<Answer<Reverted> | null>(null);
  const wanted = {
    ...(hash === undefined ? { seq } : { hash }),
    ...(name === undefined ? {} : { names: [name] }),
    ...(secrets ? { secrets } : {}),
    ...(groups ? { groups } : {}),
  };
  const current = status.value?.is_member === true ? status.value.current_seq : 0;
  const [previewed, setPreviewed] = useState({ secrets, groups });
  useEffect(() => {
    let isWanted = true;
    void request('/grove/revert', { ...wanted, dry_run: true }).then((preview) => {
      if (!isWanted) return;
      setAnswer(preview);
      setPreviewed({ secrets, groups });
    });
    return () => {
      isWanted = false;
    };
  }, [secrets, groups, current]);
  const preview = answer?.ok === true ? answer.value : null;
  const changedSecrets = namesOf(preview?.secrets_changed);
  const unreadable = namesOf(preview?.secrets_unreadable);
  const isEmpty = preview === null || preview.changes.length === 0;
  return (
    <Dialog title={`Revert ${name === undefined ? '' : `${name} `}to version ${seq}`} close={closeDialog}>
      <ActionForm
        method="/grove/revert"
        params={() => ({ ...wanted, ...optionParams(options) })}
        basis={{ seq: preview?.seq ?? current, changed: () => 'the list of changes was made anew' }}
        submit={submitText(options, 'Revert')}
        disabled={
          isEmpty || previewed.secrets !== secrets || previewed.groups !== groups || isIncomplete(options)
        }
        cancel={closeDialog}
        done={(reverted) => {
          announce(reverted);
          closeDialog();
        }}
      >
        <p>
          A new version gives{' '}
          {name === undefined ? 'params the values that they' : `${name} the values that it`} had at version{' '}
          {seq}. Nobody is invited or revoked.
        </p>
        <div class="preview" role="status">
          {answer === null && <p class="faint">Comparing…</p>}
          {answer?.ok === false && <Refusal refusal={answer.refusal} />}
          {preview !== null && <h3>{isEmpty ? 'Nothing would change.' : 'This would change'}</h3>}
          {preview !== null && <ChangeList changes={preview.changes} />}
          {preview?.notes?.map((note) => (
            <p key={note} class="warning">
              {note}
            </p>
          ))}
        </div>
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
        <PublishFields options={options} change={setOptions} />
      </ActionForm>
    </Dialog>
  );
}

function namesOf(secrets: readonly { readonly name: string }[] = []): string {
  return [...new Set(secrets.map(({ name }) => name))].join(', ');
}
