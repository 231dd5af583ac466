/** The dialog for several changes in one version, which members receive together. */
import { useDraft } from '../data/drafts.ts';
import { counted } from '../data/plain-words.ts';
import { basisOf } from '../grove/basis.ts';
import { Dialog } from '../parts/dialog.tsx';
import { DraftNote } from '../parts/draft-note.tsx';
import { Icon } from '../parts/icon.tsx';
import { Tick } from '../parts/tick.tsx';
import { SealOthers, sealedOthers } from './other-values.tsx';
import { PublishForm, plainPublish } from './publish-options.tsx';
import {
  inheritedReaders,
  kindField,
  moved,
  type TypedValue,
  typedOf,
  withoutSecret,
} from './typed-value.ts';
import { awaitsMembers, LevelField, NameField, ValueField } from './value-fields.tsx';
import { levelParams, meantName, type ValueLevel, valueOn } from './values.ts';

type Row = TypedValue & { readonly isUnset: boolean };

/** More is the work of a file. */
const rowsMax = 20;

export function SeveralDialog() {
  const blank = (level: ValueLevel): Row => ({ ...typedOf('', level), isUnset: false });
  const begin = { rows: [blank({}), blank({})], options: plainPublish };
  const draft = useDraft('several', begin, (typed) => ({ ...typed, rows: typed.rows.map(withoutSecret) }));
  const { rows, options } = draft.typed;
  const level = rows[0]?.level ?? {};
  const setRows = (next: Row[]) => draft.change({ rows: next, options });
  const filled = rows.filter(isFilled);
  return (
    <Dialog title="Change several params">
      <PublishForm
        method="/grove/params/apply"
        params={() => ({ ...changesOf(filled), dry_run: false })}
        basis={basisOf(
          filled.map((row) => ({ name: meantName(row.name), ...row.level })),
          draft.decidedOn,
        )}
        disabled={awaitsMembers(level)}
        options={options}
        change={(next) => draft.change({ rows, options: next })}
        close={draft.close}
      >
        <p>All of them are published in one version, or none.</p>
        <DraftNote draft={draft} />
        {rows.map((row, place) => (
          <RowFields
            key={place}
            row={row}
            number={place + 1}
            isRequired={place === 0 || isFilled(row)}
            change={(changed) => setRows(rows.with(place, { ...row, ...changed }))}
          />
        ))}
        <div>
          <button
            type="button"
            disabled={rows.length >= rowsMax}
            onClick={() => setRows([...rows, blank(level)])}
          >
            <Icon name="plus" /> Another
          </button>
        </div>
        <LevelField
          level={level}
          change={(next) => setRows(rows.map((row) => ({ ...row, ...moved(row, row.name, next) })))}
        />
      </PublishForm>
    </Dialog>
  );
}

/**
 * Whether a row has any input. The browser requires the other fields of such a row before it submits the
 * form.
 */
function isFilled({ name, value, isUnset, isEmptyMeant }: Row): boolean {
  return name.trim() !== '' || value !== '' || isUnset || isEmptyMeant;
}

interface RowFieldsProps {
  readonly row: Row;
  readonly number: number;
  readonly isRequired: boolean;
  readonly change: (changed: Partial<Row>) => void;
}

function RowFields({ row, number, isRequired, change }: RowFieldsProps) {
  const { name, level, isUnset } = row;
  const readers = inheritedReaders(row);
  return (
    <fieldset class="several" aria-label={`Change ${number}`}>
      <NameField label={`Name ${number}`} typed={row} change={change} isRequired={isRequired} />
      {!isUnset && (
        <ValueField label={`Value ${number}`} typed={row} change={change} isRequired={isRequired} />
      )}
      {readers !== null && (
        <p class="note" role="status">
          Like the secret that you named before, it is for {counted(readers.length, 'member')} only.{' '}
          <button type="button" class="link" onClick={() => change({ inherited: null })}>
            Give it to every member
          </button>
        </p>
      )}
      {!isUnset && <SealOthers typed={row} change={change} />}
      {(valueOn(name, level) !== undefined || isUnset) && (
        <Tick
          text={`Unset ${name || `param ${number}`}`}
          value={isUnset}
          change={(isWanted) => change({ isUnset: isWanted })}
        />
      )}
    </fieldset>
  );
}

function changesOf(rows: readonly Row[]) {
  const placeOf = ({ name, level }: Row) => ({ name: meantName(name), ...levelParams(level) });
  function entryOf(row: Row) {
    const readers = inheritedReaders(row);
    return {
      ...placeOf(row),
      ...kindField(row),
      value: row.value,
      ...(readers !== null && { for: readers }),
    };
  }
  return {
    set: rows.filter(({ isUnset }) => !isUnset).flatMap((row) => [entryOf(row), ...sealedOthers(row)]),
    unset: rows.filter(({ isUnset }) => isUnset).map(placeOf),
  };
}
