/** Setting and unsetting parameters of the grove. */
import { useId, useState } from 'preact/hooks';
import { isName, isParamKind, isSecretKind, kindOfValue, paramKinds } from '../../../protocol/index.ts';
import { notify } from '../app/notices.tsx';
import { useDraft } from '../data/drafts.ts';
import { type Param, params } from '../data/node.ts';
import { ActionForm } from '../parts/action-form.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { DraftNote } from '../parts/draft-note.tsx';
import { Field } from '../parts/field.tsx';
import { SecretEditor, ValueEditor } from '../parts/value-editor.tsx';
import { useBasis } from './basis.ts';
import { closeDialog } from './dialog-state.ts';
import { SecretReaders } from './secret-readers.tsx';

export const namePattern = '[a-zA-Z][a-zA-Z0-9\\-]{1,61}[a-zA-Z0-9]';
export const whySecret = 'Every member can read it: set it by itself, as a secret.';

export interface TypedParam {
  readonly name: string;
  readonly kind: string;
  readonly value: string;
  readonly isEmptyMeant: boolean;
}

export function typedOf(param: Param | undefined, name = param?.name ?? ''): TypedParam {
  const value = param?.value ?? '';
  const isPlain = param !== undefined && param.readers === undefined;
  return { name, kind: param?.kind ?? 'text', value, isEmptyMeant: isPlain && value === '' };
}

export function paramNamed(name: string): Param | undefined {
  return params.value.find((param) => param.name === name.trim());
}

/** Another name: the value of that param stands there from now on, unless something was typed already. */
export function renamed(typed: TypedParam, name: string): TypedParam {
  const isUntouched = typed.value === (paramNamed(typed.name)?.value ?? '');
  return isUntouched ? typedOf(paramNamed(name), name) : { ...typed, name };
}

/** A value of several lines needs the kind that keeps them, whatever was chosen for one line. */
export function kindFor({ kind, value }: TypedParam): string {
  return kind === 'text' ? kindOfValue(value) : kind;
}

function isSecret({ kind }: Pick<TypedParam, 'kind'>): boolean {
  return isParamKind(kind) && isSecretKind(kind);
}

/** Null where every member can read the secret. */
function readersOf(param: Param | undefined): readonly string[] | null {
  return param?.for_all === false ? (param.readers ?? []) : null;
}

interface SetDialogProps {
  readonly param: Param | null;
  /** An old value to put back: it stands in the editor, beside the one it replaces. */
  readonly old: {
    readonly name: string;
    readonly kind: string;
    readonly value: string;
    readonly seq: number;
  } | null;
}

export function SetDialog({ param, old }: SetDialogProps) {
  const begin = old === null ? typedOf(param ?? undefined) : { ...old, isEmptyMeant: old.value === '' };
  const draft = useDraft(`set ${begin.name} ${old?.seq ?? ''}`, begin);
  const { typed, change } = draft;
  const name = typed.name.trim();
  const present = paramNamed(name);
  // A secret is in no draft: its text ends with the dialog.
  const [secret, setSecret] = useState('');
  // Until the operator chooses, the request names no readers, and the leader keeps those that the secret has by then.
  const [chosen, setReaders] = useState<readonly string[] | null>();
  const readers = chosen === undefined ? readersOf(present) : chosen;
  const chosenReaders = chosen === undefined ? {} : chosen === null ? { for_all: true } : { for: chosen };
  const changeKind = (kind: string): void => {
    const isTyped = isSecret({ kind }) && !isSecret(typed);
    if (isTyped && typed.value !== present?.value) setSecret(typed.value);
    if (!isSecret({ kind })) setSecret('');
    change({ ...typed, kind, ...(isTyped ? { value: '', isEmptyMeant: false } : {}) });
  };
  const isNamed = param !== null || old !== null;
  const title =
    old !== null ? `Put back ${old.name}` : param === null ? 'Set a parameter' : `Change ${param.name}`;
  return (
    <Dialog title={title} close={closeDialog}>
      <ActionForm<{ seq: number; for_all?: boolean; reader_labels?: readonly string[] }>
        method="/grove/params/set"
        params={() =>
          isSecret(typed)
            ? { name, kind: typed.kind, value: secret, ...chosenReaders }
            : { name, kind: kindFor(typed), value: typed.value }
        }
        disabled={isSecret(typed) && readers?.length === 0}
        {...useBasis([name])}
        submit="Publish"
        cancel={(isWaiting) => {
          if (!isWaiting) draft.forget();
          closeDialog();
        }}
        done={({ seq, for_all, reader_labels }) => {
          const who = for_all === true ? 'every member' : reader_labels?.join(', ');
          notify(
            `${name} is published in version ${seq}.${who === undefined ? '' : ` It can be read by ${who}.`}`,
          );
          draft.forget();
          closeDialog();
        }}
      >
        {!isNamed && (
          <NameField
            label="Name"
            value={typed.name}
            change={(text) => {
              // The name of a secret can be corrected without typing the secret again.
              change(isSecret(typed) ? { ...typed, name: text } : renamed(typed, text));
              if (readersOf(paramNamed(text)) !== null) setReaders(undefined);
            }}
            required
          />
        )}
        {isSecret(typed) ? (
          <SecretEditor label="Value" value={secret} change={setSecret} hint={secretHint(present)} />
        ) : (
          <ValueEditor
            label="Value"
            name={name}
            value={typed.value}
            change={(value) => change({ ...typed, value })}
            present={present?.value ?? null}
            whySecret="Every member can read it, and it stays in the history."
            makeSecret={() => changeKind('password')}
            isEmptyMeant={typed.isEmptyMeant}
            meanEmpty={(isEmptyMeant) => change({ ...typed, isEmptyMeant })}
          />
        )}
        <DraftNote draft={draft} />
        <Field
          label="Kind"
          kind="choice"
          choices={isParamKind(typed.kind) ? paramKinds : [...paramKinds, typed.kind]}
          value={kindFor(typed)}
          change={changeKind}
        />
        {isSecret(typed) && <SecretReaders readers={readers} change={setReaders} />}
        {isSecret(typed) && readers === null && readersOf(present) !== null && (
          <p class="note" role="status">
            Only some members can read {name} now. Every member will be able to read the new value.
          </p>
        )}
      </ActionForm>
    </Dialog>
  );
}

function secretHint(present: Param | undefined): string {
  const sealed =
    'It is sealed for its readers, and goes only to apps that follow it. Nobody is shown it again.';
  if (present === undefined) return sealed;
  return present.readers === undefined
    ? `${sealed} The present value was readable for every member and stays in the history: use a new one.`
    : `${sealed} It replaces the present one.`;
}

interface NameFieldProps {
  readonly label: string;
  readonly value: string;
  readonly change: (name: string) => void;
  readonly required: boolean;
}

/** Offers the names the grove has, and takes new ones. */
export function NameField({ label, value, change, required }: NameFieldProps) {
  const id = useId();
  const isNew = isName(value.trim()) && paramNamed(value) === undefined;
  const hint = isNew
    ? 'A new parameter.'
    : 'Choose one, or type a new name: letters, digits and hyphens, 3 to 63 characters.';
  return (
    <>
      <Field {...{ label, value, change, required, hint }} pattern={namePattern} choicesId={id} />
      <datalist id={id}>
        {params.value.map(({ name }) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}

export function UnsetDialog({ param }: { readonly param: Param }) {
  return (
    <Dialog title={`Unset ${param.name}`} close={closeDialog}>
      <ActionForm<{ seq: number }>
        method="/grove/params/unset"
        params={() => ({ name: param.name })}
        {...useBasis([param.name])}
        submit={`Unset ${param.name}`}
        dangerous
        cancel={closeDialog}
        done={({ seq }) => {
          notify(`${param.name} is unset, as of version ${seq}.`);
          closeDialog();
        }}
      >
        <p>
          The parameter goes from every member. Apps that follow it fall back to their own default.{' '}
          {param.readers === undefined
            ? 'Its value stays in the history, and can be put back from there.'
            : 'It is a secret, which the history cannot put back.'}
        </p>
      </ActionForm>
    </Dialog>
  );
}
