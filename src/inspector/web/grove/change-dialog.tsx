/** A dialog that confirms one request, explains its effect, and closes after the answer. */

import type { MethodName, RequestOf, ResultOf } from '../../contract.ts';
import { notify } from '../app/notices.tsx';
import type { Basis } from '../data/changes.ts';
import type { Draft } from '../data/drafts.ts';
import { ActionForm, type ActionFormProps } from '../parts/action-form.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { DraftNote } from '../parts/draft-note.tsx';
import { basisOf } from './basis.ts';
import { closeDialog } from './dialog-state.ts';

/** A dialog whose request publishes nothing does not use `seq`. */
type Changed = ResultOf<'/grove/hand-over'>;

export interface ChangeDialogProps<Name extends MethodName>
  extends Pick<ActionFormProps<Name>, 'method' | 'submit' | 'dangerous' | 'disabled' | 'children'> {
  readonly title: string;
  readonly params?: () => RequestOf<Name>;
  /** False for requests that publish nothing, or that have to work whatever was published meanwhile. */
  readonly expects?: boolean;
  /** Describes the changes of others that the request would overwrite. */
  readonly changed?: Basis['changed'];
  /** By these the page recognises the change in the history, if its answer is lost. */
  readonly changes?: Basis['changes'];
  /** Keeps the input after Escape. */
  readonly draft?: Omit<Draft<never>, 'typed' | 'change'>;
  /** The notice that the page shows after the request succeeded. `seq`: the version that has the change. */
  readonly said: (seq: number, result: ResultOf<Name>) => string;
  /** Warnings below that notice. */
  readonly warnings?: (result: ResultOf<Name>) => readonly string[] | undefined;
  readonly close?: (isWaiting?: boolean) => void;
  readonly done?: (() => void) | undefined;
}

export function ChangeDialog<Name extends MethodName>({
  title,
  said,
  warnings,
  draft,
  close = draft?.close ?? closeDialog,
  done,
  children,
  expects = true,
  changed,
  changes = [],
  ...props
}: ChangeDialogProps<Name>) {
  const basis = basisOf(null, draft?.decidedOn);
  return (
    <Dialog title={title}>
      <ActionForm
        {...props}
        {...(expects && { basis: { ...basis, changed: changed ?? basis.changed, changes } })}
        params={props.params ?? (() => ({}) as RequestOf<Name>)}
        cancel={close}
        done={(result) => {
          const notes = warnings?.(result)?.map((text) => ({ text, isWarning: true }));
          notify(said((result as Changed).seq, result), 'done', notes);
          close();
          done?.();
        }}
      >
        {draft && <DraftNote draft={draft} />}
        {children}
      </ActionForm>
    </Dialog>
  );
}
