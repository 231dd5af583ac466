/** A button that opens a dialog. */
import type { ButtonHTMLAttributes, JSX } from 'preact';
import type { MethodName } from '../../contract.ts';
import { can } from '../data/node.ts';
import { type OpenDialog, openDialog } from '../grove/dialog-state.ts';

interface OpensProps extends ButtonHTMLAttributes {
  /** The dialog itself, or its kind if its code is loaded only when it opens. */
  readonly dialog: JSX.Element | OpenDialog;
  /** A page that may not call this method has no button. */
  readonly needs?: MethodName;
}

export function Opens({ dialog, needs, ...button }: OpensProps) {
  if (needs !== undefined && !can(needs)) return null;
  const open = () => {
    // A copy, so that a form can tell its own dialog from the same one opened again.
    openDialog.value = 'kind' in dialog ? { ...dialog } : { kind: 'given', dialog };
  };
  return <button type="button" {...button} onClick={open} />;
}
