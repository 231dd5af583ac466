/** Gives every param the value that it had at a version. */
import { ChangeDialog } from '../grove/change-dialog.tsx';

export function RevertDialog({ seq }: { readonly seq: number }) {
  return (
    <ChangeDialog
      title={`Revert to version ${seq}`}
      method="/grove/revert"
      params={() => ({ seq })}
      submit="Revert"
      said={(published) => `Published as version ${published}.`}
    >
      <p>Every param gets the value that it had at version {seq}, in a new version.</p>
    </ChangeDialog>
  );
}
