/**
 * The dialog for accepting a parked version whose number is far ahead. The operator has to type the number.
 */
import { useState } from 'preact/hooks';
import { ChangeDialog } from '../grove/change-dialog.tsx';
import { Field } from '../parts/field.tsx';

export function AcceptJumpDialog() {
  const [number, setNumber] = useState('');
  return (
    <ChangeDialog
      title="Take a version that is far ahead"
      method="/grove/accept-jump"
      params={() => ({ seq: Number(number) })}
      submit="Take it"
      dangerous
      expects={false}
      said={(seq) => `Version ${seq} is taken.`}
    >
      <p>
        It bears the leader's signature, and its version is more than a million ahead: a mistake, or a stolen
        key. Once this node has it, it takes no lower version any more.
      </p>
      <Field
        label="Version"
        value={number}
        change={setNumber}
        hint="As the operator of the leader confirms it, not as this page says it."
        pattern="[1-9][0-9]{0,15}"
        required
      />
    </ChangeDialog>
  );
}
