/** Setting and unsetting one value of a param, on one level. */

import { useState } from 'preact/hooks';
import { groveParamKinds, isParamKind } from '../../../node/protocol/index.ts';
import type { ResultOf } from '../../contract.ts';
import { useDraft } from '../data/drafts.ts';
import { counted } from '../data/plain-words.ts';
import { basisOf } from '../grove/basis.ts';
import { Dialog } from '../parts/dialog.tsx';
import { DraftNote } from '../parts/draft-note.tsx';
import { Field } from '../parts/field.tsx';
import { MemberPicker } from './member-picker.tsx';
import { SealOthers, sealedOthers } from './other-values.tsx';
import { PublishForm, plainPublish } from './publish-options.tsx';
import {
  hasSecretKind,
  inheritedReaders,
  kindField,
  kindFor,
  moved,
  presentReadersOf,
  type Readers,
  type TypedValue,
  typedOf,
  withKind,
  withoutSecret,
} from './typed-value.ts';
import { awaitsMembers, LevelField, NameField, ValueField } from './value-fields.tsx';
import {
  forLevel,
  groupsQuery,
  type ListedValue,
  levelKey,
  levelParams,
  meantName,
  valueOn,
  valuesNamed,
} from './values.ts';

/** Without a name the dialog asks for one. */
export function SetDialog({ name: given = '', level = {} }: Partial<Pick<TypedValue, 'name' | 'level'>>) {
  const draft = useDraft(
    `set ${given} ${levelKey(level)}`,
    { ...typedOf(given, level), options: plainPublish, chosen: undefined as Readers | undefined },
    withoutSecret,
  );
  const { typed } = draft;
  const { options, chosen } = typed;
  const change = (changed: Partial<typeof typed>) => draft.change({ ...typed, ...changed });
  const name = meantName(typed.name);
  const present = valueOn(name, {});
  const presentReaders = presentReadersOf(name);
  const isForAll = typed.level.group === undefined && typed.level.member === undefined;
  const hasReaders = hasSecretKind(typed) && isForAll;
  // A choice of readers is a choice of a secret, which another name must not turn into plain text.
  const setReaders = (next: Readers) => change({ chosen: next, isKindChosen: true });
  // Until the operator chooses, the request names no readers, and the leader keeps those that the secret has
  // by then.
  const keepsReaders = present !== undefined && hasSecretKind(present);
  // Otherwise the operator has to choose in a grove with groups, and for a secret that only some levels have.
  const mustChoose = valuesNamed(name).some(hasSecretKind) || (groupsQuery.value.value ?? []).length > 0;
  const offered = keepsReaders ? presentReaders : mustChoose ? [] : inheritedReaders(typed);
  const readers = chosen === undefined ? offered : chosen;
  const namesReaders = hasReaders && (chosen !== undefined || (!keepsReaders && readers !== null));
  const chosenReaders = !namesReaders ? {} : readers === null ? { for_all: true } : { for: readers };
  const place = { name, ...levelParams(typed.level) };
  const own = { ...place, ...kindField(typed), value: typed.value, ...chosenReaders };
  const others = sealedOthers(typed);
  return (
    <Dialog title={given === '' ? 'Set a param' : `Change ${given}`}>
      <PublishForm
        method={others.length === 0 ? '/grove/params/set' : '/grove/params/apply'}
        params={() => (others.length === 0 ? own : { set: [own, ...others], dry_run: false })}
        disabled={(hasReaders && readers?.length === 0) || awaitsMembers(typed.level)}
        basis={basisOf([{ name, ...typed.level }], draft.decidedOn)}
        options={options}
        change={(next) => change({ options: next })}
        close={draft.close}
        afterwards={afterwards}
      >
        <DraftNote draft={draft} />
        {given === '' && (
          <NameField
            label="Name"
            typed={typed}
            change={(next) => {
              // “Every member” was chosen for another name, and must not open an existing secret.
              const wouldOpen = chosen === null && valuesNamed(next.name).some(hasSecretKind);
              change({ ...next, chosen: wouldOpen ? undefined : chosen });
            }}
          />
        )}
        <ValueField label="Value" typed={typed} change={change} />
        {kindFor(typed) === 'app' && (
          <p class="hint">
            Paste the .signed file that <code>apps sign</code> wrote. An empty value exempts from the app.
          </p>
        )}
        <LevelField level={typed.level} change={(next) => change(moved(typed, typed.name, next))} />
        {isForAll && <Overridden name={name} />}
        <SealOthers typed={typed} change={change} />
        <div class="field-row">
          <Field
            label="Kind"
            kind="choice"
            choices={isParamKind(typed.kind) ? groveParamKinds : [...groveParamKinds, typed.kind]}
            value={kindFor(typed)}
            change={(kind) => change(withKind(typed, kind))}
          />
          {hasReaders && (
            <Field
              label="Readable by"
              kind="choice"
              choices={readerChoices}
              value={readerChoices[readers === null ? 0 : 1]}
              change={(choice) => setReaders(choice === readerChoices[0] ? null : [])}
            />
          )}
        </div>
        {hasReaders && readers !== null && (
          <MemberPicker
            legend="Members that can read it, besides the leader and the standbys"
            chosen={readers}
            change={setReaders}
          />
        )}
        {hasReaders && readers === null && presentReaders !== null && (
          <p class="note" role="status">
            Only some members can read {name} now. Every member will be able to read the new value.
          </p>
        )}
      </PublishForm>
    </Dialog>
  );
}

const readerChoices = ['every member', 'some members'] as const;

function afterwards({ for_all, reader_labels }: ResultOf<'/grove/params/set'>): string {
  const who = for_all === true ? 'every member' : reader_labels?.join(', ');
  return who === undefined ? '' : ` It can be read by ${who}.`;
}

function Overridden({ name }: { readonly name: string }) {
  const others = valuesNamed(name).filter((value) => value.tried !== true && levelKey(value) !== '');
  const count = others.reduce((sum, { members_count = 0 }) => sum + members_count, 0);
  if (count === 0) return null;
  return <p class="hint">Except for {counted(count, 'member')} with a group’s or an own value.</p>;
}

export function UnsetDialog({ value }: { readonly value: ListedValue }) {
  const [options, setOptions] = useState(plainPublish);
  const { name } = value;
  return (
    <Dialog title={`Unset ${name}${forLevel(value)}`}>
      <PublishForm
        method="/grove/params/unset"
        params={() => ({ name, ...levelParams(value) })}
        basis={basisOf([value])}
        submit={`Unset ${name}`}
        dangerous
        options={options}
        change={setOptions}
      >
        <p>
          {value.kind === 'app'
            ? 'The app ends on members that have no other value of it. Nothing runs, and its files stay.'
            : value.member !== undefined
              ? 'The member gets its group’s value instead, or else the grove’s. Without either, its apps use their defaults.'
              : value.group !== undefined
                ? 'The group’s members get the grove’s value instead. Without one, their apps use their defaults.'
                : 'Members without a group’s or an own value lose the param, and their apps use their defaults.'}{' '}
          You can revert this in the history.
        </p>
      </PublishForm>
    </Dialog>
  );
}
