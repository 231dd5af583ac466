/** Takes back what one version changed, as `seedling-ctl undo` does, after showing what that changes. */
import type { UndoTarget } from '../grove/dialog-state.ts';
import { Dialog } from '../parts/dialog.tsx';
import { GoingBack } from './going-back.tsx';

// w[impl view.strip]
export function UndoDialog({ target }: { readonly target: UndoTarget }) {
  return (
    <Dialog title={`Undo version ${target.seq}`}>
      <GoingBack method="/grove/undo" wanted={target} submit="Undo">
        {() => <p>A new version takes back what that version changed. Later changes stay.</p>}
      </GoingBack>
    </Dialog>
  );
}
