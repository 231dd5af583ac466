/** Takes back what one version changed, as `seedling-ctl undo` does, after showing what that changes. */
import { useEffect, useState } from 'preact/hooks';
import type { ResultOf } from '../../contract.ts';
import { status } from '../data/node.ts';
import { type Answer, request } from '../data/request.ts';
import { closeDialog, type UndoTarget } from '../grove/dialog-state.ts';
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
import { Sentence } from '../parts/sentence.tsx';
import { ChangeList } from './change-list.tsx';

// w[impl view.strip]
export function UndoDialog({ target }: { readonly target: UndoTarget }) {
  const [options, setOptions] = useState(plainPublish);
  const [answer, setAnswer] = useState<Answer<ResultOf<'/grove/undo'>> | null>(null);
  const current = status.value?.is_member === true ? status.value.current_seq : 0;
  const preview = answer?.ok === true ? answer.value : null;
  useEffect(() => {
    let isWanted = true;
    void request('/grove/undo', { ...target, dry_run: true }).then((previewed) => {
      if (isWanted) setAnswer(previewed);
    });
    return () => {
      isWanted = false;
    };
  }, [current]);
  const isEmpty = preview === null || preview.changes.length === 0;
  return (
    <Dialog title={`Undo version ${target.seq}`} close={closeDialog}>
      <ActionForm
        method="/grove/undo"
        params={() => ({ ...target, ...optionParams(options) })}
        basis={{ seq: preview?.seq ?? current, changed: () => 'the list of changes was made anew' }}
        submit={submitText(options, 'Revert')}
        disabled={isEmpty || isIncomplete(options)}
        cancel={closeDialog}
        done={(undone) => {
          announce(undone);
          closeDialog();
        }}
      >
        <p>A new version takes back what that version changed. Later changes stay.</p>
        <div class="preview" role="status">
          {answer === null && <p class="faint">Comparing…</p>}
          {answer?.ok === false && <Refusal refusal={answer.refusal} />}
          {preview !== null && <h3>{isEmpty ? 'Nothing would change.' : 'This would change'}</h3>}
          {preview !== null && <ChangeList changes={preview.changes} />}
        </div>
        {preview?.notes?.map((note) => (
          <p key={note} class="warning">
            <Sentence text={note} />
          </p>
        ))}
        <PublishFields options={options} change={setOptions} />
      </ActionForm>
    </Dialog>
  );
}
