/** The field for the name of a group, which suggests the groups that exist. */
import { membersPageQuery } from '../data/node.ts';
import { Field, type FieldProps } from '../parts/field.tsx';

export function GroupField(props: Pick<FieldProps, 'value' | 'change' | 'hint' | 'required'>) {
  const groups = membersPageQuery({ limit: 0 }).value.value?.groups ?? [];
  return <Field label="Group" suggestions={groups.map(([name]) => name)} {...props} />;
}
