/** The fields for one value of the grove: its name, its level, and its text, masked if it is a secret. */
import { useId } from 'preact/hooks';
import { isName } from '../../../protocol/index.ts';
import { naturalOrder } from '../../../text/index.ts';
import { addressOf } from '../app/route.ts';
import { membersQuery } from '../data/node.ts';
import { closeDialog } from '../grove/dialog-state.ts';
import { Choice } from '../parts/choice.tsx';
import { Field } from '../parts/field.tsx';
import { SecretEditor, ValueEditor } from '../parts/value-editor.tsx';
import { isSecret, moved, type TypedValue, withKind } from './typed-value.ts';
import {
  groupsQuery,
  type Level,
  meantName,
  membersText,
  valueOn,
  valuesNamed,
  valuesQuery,
} from './values.ts';

interface FieldProps {
  readonly label: string;
  readonly typed: TypedValue;
  readonly change: (typed: TypedValue) => void;
  readonly isRequired?: boolean;
}

/** A pattern that no text matches, with which the browser refuses the field. */
const refusingPattern = '(?!)';

/** Offers the names the grove has, and takes new ones. */
export function NameField({ label, typed, change, isRequired = true }: FieldProps) {
  const id = useId();
  const meant = meantName(typed.name);
  const names = new Set((valuesQuery.value.value ?? []).map(({ name }) => name));
  return (
    <>
      <Field
        label={label}
        value={typed.name}
        change={(name) => change(moved(typed, name, typed.level))}
        required={isRequired}
        hint={nameHint(typed.name.trim(), meant)}
        pattern={isName(meant) ? '.*' : refusingPattern}
        choicesId={id}
      />
      <datalist id={id}>
        {[...names].map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}

function nameHint(typed: string, meant: string): string {
  const isNew = isName(meant) && valuesNamed(meant).length === 0;
  if (meant !== typed) return `${isNew ? 'A new param' : 'The param'}: ${meant}.`;
  return isNew
    ? 'A new param.'
    : 'Choose one, or type a new name: letters, digits and hyphens, 3 to 63 characters.';
}

export function ValueField({ label, typed, change, isRequired = true }: FieldProps) {
  const present = valueOn(typed.name, typed.level);
  const changeValue = (value: string) => change({ ...typed, value });
  if (isSecret(typed)) {
    const sealed =
      'It is sealed for its readers, and goes only to apps that follow it. Nobody is shown it again.';
    const replaces =
      present === undefined
        ? ''
        : isSecret(present)
          ? ' It replaces the present one.'
          : ' Every member could read the present value, and it stays in the history: use a new one.';
    return <SecretEditor label={label} value={typed.value} change={changeValue} hint={sealed + replaces} />;
  }
  return (
    <ValueEditor
      label={label}
      name={meantName(typed.name)}
      value={typed.value}
      change={changeValue}
      present={present?.value ?? null}
      whySecret="Every member can read it, and it stays in the history."
      makeSecret={() => change(withKind(typed, 'password'))}
      isRequired={isRequired}
      isEmptyMeant={typed.isEmptyMeant}
      meanEmpty={(isEmptyMeant) => change({ ...typed, isEmptyMeant })}
    />
  );
}

interface LevelProps {
  readonly level: Level;
  readonly change: (level: Level) => void;
}

const blankLevels = {
  grove: {},
  group: { group: '' },
  member: { member: { fingerprint: '', label: '' } },
} as const;

// w[impl view.levels]
export function LevelField({ level, change }: LevelProps) {
  const source = level.group !== undefined ? 'group' : level.member !== undefined ? 'member' : 'grove';
  return (
    <>
      <Choice
        legend="Who gets it"
        titles={{ grove: 'For everybody', group: 'For a group', member: 'For a member' }}
        value={source}
        change={(chosen) => change(blankLevels[chosen])}
      />
      {source === 'group' && <GroupField level={level} change={change} />}
      {source === 'member' && <MemberField level={level} change={change} />}
    </>
  );
}

function GroupField({ level, change }: LevelProps) {
  const groups = groupsQuery.value.value;
  const chosen = groups?.find(({ name }) => name === level.group);
  return (
    <>
      <Field
        label="Group"
        kind="choice"
        choices={['', ...(groups ?? []).map(({ name }) => name).toSorted(naturalOrder)]}
        value={level.group ?? ''}
        change={(group) => change({ group })}
        required
        {...(chosen === undefined
          ? {}
          : { hint: `${membersText(chosen.members.length)}. A member's own value comes first.` })}
      />
      {groups?.length === 0 && (
        <p class="hint">
          There is no group yet. Make one in{' '}
          <a href={addressOf('members')} onClick={closeDialog}>
            Members
          </a>
          .
        </p>
      )}
    </>
  );
}

function MemberField({ level, change }: LevelProps) {
  const id = useId();
  const members = membersQuery.value.value ?? [];
  function take(label: string): void {
    // The node refuses a label that it does not know, or that two members have.
    const [only, second] = members.filter((member) => member.label === label);
    change({ member: only !== undefined && second === undefined ? only : { fingerprint: '', label } });
  }
  return (
    <>
      <Field
        label="Member"
        value={level.member?.label ?? ''}
        change={take}
        choicesId={id}
        pattern=".*\S.*"
        required
      />
      <datalist id={id}>
        {members
          .toSorted((a, b) => naturalOrder(a.label, b.label))
          .map(({ fingerprint, label }) => (
            <option key={fingerprint} value={label} />
          ))}
      </datalist>
    </>
  );
}
