/** The fields for one value of the grove: its name, its level, and its text, masked if it is a secret. */

import { useLayoutEffect } from 'preact/hooks';
import { isName } from '../../../node/protocol/index.ts';
import { naturalOrder } from '../../../support/text/index.ts';
import type { MemberName } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { membersQuery } from '../data/node.ts';
import { counted } from '../data/plain-words.ts';
import { closeDialog } from '../grove/dialog-state.ts';
import { Choice } from '../parts/choice.tsx';
import { Field } from '../parts/field.tsx';
import { SecretEditor, ValueEditor } from '../parts/value-editor.tsx';
import { hasSecretKind, moved, type TypedValue, withKind } from './typed-value.ts';
import { groupsQuery, meantName, type ValueLevel, valueOn, valuesNamed, valuesQuery } from './values.ts';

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
  const meant = meantName(typed.name);
  const names = new Set((valuesQuery.value.value ?? []).map(({ name }) => name));
  return (
    <Field
      label={label}
      value={typed.name}
      change={(name) => change(moved(typed, name, typed.level))}
      required={isRequired}
      hint={nameHint(typed.name.trim(), meant)}
      pattern={isName(meant) ? '.*' : refusingPattern}
      suggestions={[...names]}
    />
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
  if (hasSecretKind(typed)) {
    const sealed =
      'It is sealed for its readers, and goes only to apps that follow it. Nobody is shown it again.';
    const replaces =
      present === undefined
        ? ''
        : hasSecretKind(present)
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
  readonly level: ValueLevel;
  readonly change: (level: ValueLevel) => void;
}

const blankLevels = {
  grove: {},
  group: { group: '' },
  member: { member: { fingerprint: '', label: '' } },
} as const;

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
        hint={chosen && `${counted(chosen.members.length, 'member')}. A member's own value comes first.`}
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

/** The typed member cannot be looked up yet. */
export function awaitsMembers({ member }: ValueLevel): boolean {
  return member?.fingerprint === '' && membersQuery.value.value === null;
}

/**
 * Only a fingerprint is sent. The node would take a group's name too, and give a member's secret to that
 * whole group.
 */
function MemberField({ level, change }: LevelProps) {
  const loaded = membersQuery.value.value;
  const members = loaded ?? [];
  const { fingerprint = '', label: typed = '' } = level.member ?? {};
  function take(label: string): void {
    const [only, second] = membersMeant(members, label.trim());
    change({
      member: { fingerprint: only !== undefined && second === undefined ? only.fingerprint : '', label },
    });
  }
  useLayoutEffect(() => {
    if (fingerprint === '' && typed !== '') take(typed);
  }, [loaded === null]);
  const problem =
    membersMeant(members, typed.trim()).length > 1
      ? 'Several members have this label: type the beginning of a fingerprint.'
      : 'There is no such member.';
  return (
    <Field
      label="Member"
      value={typed}
      change={take}
      suggestions={members.map(({ label }) => label).toSorted(naturalOrder)}
      pattern={fingerprint === '' ? refusingPattern : '.*'}
      {...(fingerprint === '' && typed !== '' && loaded !== null && { hint: problem })}
      required
    />
  );
}

/** By the label as it is written, else in any case, else by the beginning of a fingerprint. */
function membersMeant(members: readonly MemberName[], text: string): readonly MemberName[] {
  const lower = text.toLowerCase();
  const ways = [
    members.filter(({ label }) => label === text),
    members.filter(({ label }) => label.toLowerCase() === lower),
    members.filter(({ fingerprint }) => text.length >= 8 && fingerprint.startsWith(lower)),
  ];
  return ways.find((found) => found.length > 0) ?? [];
}
