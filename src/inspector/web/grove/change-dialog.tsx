/** A dialog that confirms one request, explains its effect, and closes after the answer. */
import type { ComponentChildren } from 'preact';
import type { Json } from '../../contract.ts';
import { notify } from '../app/notices.tsx';
import { ActionForm } from '../parts/action-form.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { useBasis } from './basis.ts';
import { closeDialog } from './dialog-state.ts';

export interface ChangeDialogProps {
  readonly title: string;
  readonly method: string;
  readonly params?: () => { readonly [name: string]: Json };
  readonly submit: string;
  readonly dangerous?: boolean;
  readonly disabled?: boolean;
  /** False for requests that publish nothing, or that have to work whatever was published meanwhile. */
  readonly expects?: boolean;
  /** The notice that the page shows after the request succeeded. `seq`: the version that has the change. */
  readonly said: (seq: number) => string;
  readonly done?: (() => void) | undefined;
  readonly children: ComponentChildren;
}

export function ChangeDialog({ title, said, done, children, expects = true, ...props }: ChangeDialogProps) {
  const basis = useBasis();
  return (
    <Dialog title={title} close={closeDialog}>
      <ActionForm<{ readonly seq: number }>
        {...props}
        {...(expects ? basis : {})}
        params={props.params ?? (() => ({}))}
        cancel={closeDialog}
        done={({ seq }) => {
          notify(said(seq));
          closeDialog();
          done?.();
        }}
      >
        {children}
      </ActionForm>
    </Dialog>
  );
}
