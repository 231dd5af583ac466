/** The field for the name of a group, which suggests the groups that exist. */
import { useId } from 'preact/hooks';
import { membersPageQuery } from '../data/node.ts';
import { Field } from '../parts/field.tsx';

interface GroupFieldProps {
  readonly value: string;
  readonly change: (value: string) => void;
  readonly hint: string;
  readonly required?: boolean;
}

export function GroupField(props: GroupFieldProps) {
  const id = useId();
  const groups = membersPageQuery({ limit: 0 }).value.value?.groups ?? [];
  return (
    <>
      <Field label="Group" choicesId={id} {...props} />
      <datalist id={id}>
        {groups.map(([name]) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}
