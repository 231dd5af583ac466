/**
 * The browser's own modal dialog: it keeps the keyboard inside, closes on Escape and gives the focus back.
 * The focus begins in the first input field. Enter would send the form from there, so a dialog that removes
 * something or opens with a preview begins on its first button, Cancel. So does a dialog without fields.
 */
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { closeDialog } from '../grove/dialog-state.ts';
import { InDialog } from './control-words.ts';
import { Icon } from './icon.tsx';
import type { ViewProps } from './view.tsx';

const firstToFill = ['input', 'textarea', 'select']
  .map((element) => `.dialog-content ${element}:not([readonly], [type="checkbox"], details:not([open]) *)`)
  .join(', ');
const firstToPress = '.form-actions button:not(:disabled)';

export function Dialog({ title, children }: Pick<ViewProps, 'title' | 'children'>) {
  const element = useRef<HTMLDialogElement>(null);
  const isGone = useRef(false);
  const id = useId();
  // Before the browser draws: a key that is pressed at once belongs to the dialog.
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    const isToBeRead = dialog?.querySelector('.form-actions .danger, .preview') != null;
    const field = isToBeRead ? null : dialog?.querySelector<HTMLElement>(firstToFill);
    const first = field ?? dialog?.querySelector<HTMLElement>(firstToPress);
    first?.focus();
    if (first instanceof HTMLInputElement) first.select();
    return () => {
      // The browser gives the focus back when a dialog is closed, and not when it is only removed from the
      // page. Its event comes later, when another dialog may be open.
      isGone.current = true;
      dialog?.close();
    };
  }, []);
  return (
    <dialog ref={element} aria-labelledby={id} onClose={() => isGone.current || closeDialog()}>
      <div class="dialog-body">
        <header>
          <h2 id={id}>{title}</h2>
          <button type="button" class="plain" aria-label="Close" onClick={() => element.current?.close()}>
            <Icon name="close" />
          </button>
        </header>
        <div class="dialog-content">
          <InDialog.Provider value>{children}</InDialog.Provider>
        </div>
      </div>
    </dialog>
  );
}
