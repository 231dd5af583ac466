/** The recovery key on the page: it is read and used in this browser, and no node ever gets it. */
import {
  recoveryKeyFileRule,
  seedInRecoveryKeyFile,
  signerOfSeed,
  signRecovery,
} from '../../../node/protocol/index.ts';
import { status, succession } from '../data/node.ts';
import { Field, type FieldProps } from '../parts/field.tsx';
import { useFileDrop } from '../parts/file-drop.ts';

/** A key file is a few lines: of anything longer only the beginning is read. */
const fileBytesMax = 4_096;

export function RecoveryKeyField({ value, change }: Pick<FieldProps, 'value' | 'change'>) {
  const take = async (file: File | undefined): Promise<void> => {
    // A folder or a deleted file has no text, and then the field says that there is no key in it.
    if (file !== undefined)
      change(
        keyWordIn(
          await file
            .slice(0, fileBytesMax)
            .text()
            .catch(() => '?'),
        ),
      );
  };
  useFileDrop((file) => void take(file));
  const problem = recoveryProblem(value);
  return (
    <>
      <div class="field">
        <label for="recovery-file">File of the recovery key</label>
        <input
          id="recovery-file"
          type="file"
          onChange={(event) => void take(event.currentTarget.files?.[0])}
        />
      </div>
      <Field
        label="Or the key itself, from paper"
        kind="secret"
        value={value}
        change={change}
        hint="It is used in this browser only: no node gets it."
      />
      {problem !== null && (
        <p class="refusal" role="alert">
          {problem}
        </p>
      )}
    </>
  );
}

/**
 * The key's word alone, which fits a field of one line; text without a key stays as typed, so that the node
 * can refuse it with a reason.
 */
function keyWordIn(text: string): string {
  return (
    text.split(/\s+/).find((word) => seedInRecoveryKeyFile(word) !== null) ??
    (text.trim().slice(0, 80) || '?')
  );
}

/** Null for a key that fits, and for an empty field. */
export function recoveryProblem(text: string): string | null {
  if (text.trim() === '') return null;
  const seed = seedInRecoveryKeyFile(text);
  if (seed === null) return `There is no recovery key in this: ${recoveryKeyFileRule}.`;
  const known = succession.value?.recovery_key ?? null;
  return known === null || known === signerOfSeed(seed).publicKey
    ? null
    : 'This is not the recovery key of this grove.';
}

/** What the recovery key signs, as a param of the request; nothing for an empty field. */
export function recoveryParams(text: string, leaderFingerprint: string) {
  const seed = seedInRecoveryKeyFile(text);
  const known = status.value;
  if (seed === null || known?.is_member !== true) return {};
  const number = succession.value?.next_recovery ?? 0;
  const wanted = { groveId: known.grove_id, recovery: number, leaderFingerprint };
  return { recovery: { number, grant: signRecovery(wanted, signerOfSeed(seed)) } };
}
